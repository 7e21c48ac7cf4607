import {
  ServerResponse,
  type IncomingMessage,
  type OutgoingHttpHeader,
  type OutgoingHttpHeaders,
} from 'node:http';

export interface HeaderSettings {
  /** Whether to send HSTS. Set it only if all clients connect over HTTPS. */
  readonly httpsOnly: boolean;
}

/** One year, the minimum that browser preload lists accept. */
const hstsMaxAgeSeconds = 31_536_000;

/**
 * Headers of every response. They disable MIME sniffing, referrers, framing and cross-origin embedding. The GraphiQL
 * and console pages override the content security policy.
 */
const securityHeaders: readonly (readonly [name: string, value: string])[] = [
  ['x-content-type-options', 'nosniff'],
  ['referrer-policy', 'no-referrer'],
  ['x-frame-options', 'DENY'],
  ['content-security-policy', "default-src 'none'; frame-ancestors 'none'"],
  // Affects only no-CORS loads such as images and scripts; `fetch` follows the CORS headers.
  ['cross-origin-resource-policy', 'same-origin'],
];

export function securityHeadersFor({ httpsOnly }: HeaderSettings): typeof securityHeaders {
  // HSTS is opt-in because it can lock browsers out of a host without TLS.
  const hstsHeader = ['strict-transport-security', `max-age=${hstsMaxAgeSeconds}`] as const;
  return httpsOnly ? [...securityHeaders, hstsHeader] : securityHeaders;
}

/** A response of the gateway's own server, which notes when the request arrived, in monotonic time. */
export type TimedResponse = ServerResponse & { arrivedMs?: number };

type Headers = OutgoingHttpHeaders | OutgoingHttpHeader[];

/**
 * Returns a `ServerResponse` subclass that adds the security headers to every response, including those that Node
 * generates.
 *
 * Fast path: a flat header array is written directly if no header was set before. It must not contain any of the
 * security headers.
 */
export function createResponseClass(settings: HeaderSettings): typeof ServerResponse {
  const fixedHeaders = securityHeadersFor(settings);
  const flatHeaders = fixedHeaders.flat();

  return class GatewayResponse<R extends IncomingMessage> extends ServerResponse<R> {
    override writeHead(status: number, reason?: string | Headers, extraHeaders?: Headers): this {
      const headers = typeof reason === 'string' ? extraHeaders : reason;
      if (Array.isArray(headers) && this.getHeaderNames().length === 0) {
        const allHeaders = [...flatHeaders, ...headers];
        return typeof reason === 'string'
          ? super.writeHead(status, reason, allHeaders)
          : super.writeHead(status, allHeaders);
      }
      for (const [name, value] of fixedHeaders)
        if (!this.hasHeader(name)) this.setHeader(name, value);
      return typeof reason === 'string'
        ? super.writeHead(status, reason, extraHeaders)
        : super.writeHead(status, reason);
    }
  };
}
