import type { ServerResponse } from 'node:http';
import { discardBody } from './body.ts';

/** A complete HTTP response, independent of whether Node or Yoga sends it. */
export interface Reply {
  readonly status: number;
  /** Alternating names and values, which Node writes fastest. Excludes `content-length`. */
  readonly headers: readonly string[];
  readonly text: string;
}

export function sendReply(response: ServerResponse, { status, headers, text }: Reply): void {
  const length = Buffer.byteLength(text);
  response.writeHead(status, [...headers, 'content-length', String(length)]);
  if (needsLingeringClose(response)) {
    response.write(text);
    void discardBody(response.req).then(() => response.end());
    return;
  }
  // A string body is sent in the same write as the headers. Equal lengths mean ASCII, which needs no transcoding.
  response.end(text, length === text.length ? 'latin1' : 'utf8');
}

/**
 * Returns true if the connection is about to close while the client is still sending. Many clients read the response
 * only after sending the whole body, and would get a connection reset instead of the error.
 *
 * Source: "lingering close" in Apache and nginx; RFC 9112, section 9.6.
 */
export function needsLingeringClose(response: ServerResponse): boolean {
  return !response.req.complete && response.getHeader('connection') === 'close';
}
