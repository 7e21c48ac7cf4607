import { EventEmitter } from 'node:events';
import { createShortcut } from '../../../../src/api/gateway/graphql-http/shortcut.ts';
import { acceptSocket } from '../../../../src/api/gateway/websocket/connection.ts';
import { createEngineServer } from '../../../../src/api/gateway/websocket/engine-server.ts';
import { chooseSubprotocol } from '../../../../src/api/gateway/websocket/subprotocols.ts';
import type { Engine } from '../../../../src/api/graphql/engine.ts';
import type { Services } from '../../../../src/api/graphql/request-context.ts';
import { Turns } from '../../../../src/base/runtime/turns.ts';
import { defaultLimits } from '../../../support/edge.ts';

/** Returns a token that a simulated gateway accepts without a signature. */
export function tokenOf(tenant: string, sub: string): string {
  return `header.${btoa(JSON.stringify({ tenant, sub }))}.signature`;
}

function authenticate(authorization: string) {
  const { tenant, sub } = JSON.parse(atob(authorization.split('.')[1]!));
  return { tenant, role: 'USER', claims: { sub } };
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: ReadonlyMap<string, string>;
  readonly text: string;
}

/** A gateway's own handlers for HTTP and WebSocket, on objects that stand in for Node's connections. */
export class Transports {
  readonly #servePost: ReturnType<typeof createShortcut>;
  readonly #upgrade: object;

  constructor(engine: Engine, services: Services) {
    const deps = {
      ...{ engine, services, limits: defaultLimits, yoga: { graphqlEndpoint: '/graphql' } },
      authenticator: { authenticate, authenticateCached: authenticate, isValidCached: () => true },
      watch: { add: () => () => undefined },
    };
    this.#servePost = createShortcut(deps);
    this.#upgrade = {
      ...{ deps, server: createEngineServer(deps), turns: new Turns(services.clock, 512) },
      subprotocol: chooseSubprotocol(new Set(['graphql-transport-ws'])),
    };
  }

  async post(path: string, headers: object, body: string): Promise<HttpResponse> {
    const bytes = Buffer.from(body);
    const request = {
      ...{ method: 'POST', headers: { ...headers, 'content-length': bytes.length } },
      ...{ complete: true, readableLength: bytes.length, read: () => bytes },
    };
    const result = { status: 0, headers: new Map<string, string>(), text: '' };
    const response = Object.assign(new EventEmitter(), {
      req: request,
      writeHead(status: number, pairs: string[]) {
        result.status = status;
        for (let at = 0; at < pairs.length; at += 2) result.headers.set(pairs[at]!, pairs[at + 1]!);
      },
      end: (text: string) => (result.text = text),
    });
    await this.#servePost(request, response, path === '/graphql' ? 'main' : 'app');
    response.emit('close');
    return result;
  }

  accept(path: string, socket: GatewaySocket): void {
    const request = { url: path, headers: {} };
    acceptSocket(socket, { ...this.#upgrade, request, stream: new EventEmitter() });
  }
}

/** The gateway's end of a WebSocket, as the `ws` library presents it. It emits `sent` for each outgoing message. */
export class GatewaySocket extends EventEmitter {
  readonly OPEN = 1;
  readonly CLOSED = 3;
  readonly bufferedAmount = 0;
  readyState = 1;

  send(text: string, onSent?: () => void): void {
    this.emit('sent', text);
    onSent?.();
  }

  close(code = 1006, reason = ''): void {
    if (this.readyState === this.CLOSED) return;
    this.readyState = this.CLOSED;
    this.emit('close', code, reason);
  }

  terminate(): void {
    this.close();
  }
}
