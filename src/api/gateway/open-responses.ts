import type { ServerResponse } from 'node:http';
import { Slots } from '../../base/runtime/slots.ts';

/**
 * Tracks unfinished responses so that shutdown can close their connections; keep-alive connections would otherwise
 * delay it until they time out.
 */
export class OpenResponses {
  readonly #open = new Slots<ServerResponse>();

  add(response: ServerResponse): void {
    const slot = this.#open.add(response);
    response.on('close', () => this.#open.remove(slot));
  }

  /** Closes the connection after this response, even if its headers have already been sent. */
  closeAfter(response: ServerResponse): void {
    if (!response.headersSent) response.setHeader('connection', 'close');
    else response.once('finish', () => response.socket?.end());
  }

  closeAll(): void {
    for (const response of this.#open) this.closeAfter(response);
  }
}
