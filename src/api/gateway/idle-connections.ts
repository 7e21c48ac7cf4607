import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { Slots } from '../../base/runtime/slots.ts';

/**
 * Closes idle connections at shutdown. Node's `closeIdleConnections` misses those that never sent a request, such as a
 * browser's preconnects, and `server.close` would wait for them.
 */
export class IdleConnections {
  readonly #server: Server;
  readonly #open = new Slots<Socket>();

  constructor(server: Server) {
    this.#server = server;
    server.on('connection', (socket: Socket) => {
      const slot = this.#open.add(socket);
      socket.on('close', () => this.#open.remove(slot));
    });
  }

  close(): void {
    this.#server.closeIdleConnections();
    for (const socket of this.#open) if (socket.bytesRead === 0) socket.destroy();
  }
}
