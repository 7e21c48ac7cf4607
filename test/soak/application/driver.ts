import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { pushSchema } from '../../simulation/workloads/application/documents.ts';
import {
  connectionLost,
  type Driver,
  type Request,
  type Response,
} from '../../simulation/workloads/application/driver.ts';
import { pause, type RoundContext } from '../client.ts';
import { ConnectionLost, GatewayDown, NoResponse } from '../graphql-client.ts';

/** Requests can fail immediately, so clients would spin without this delay. */
const afterFailureMs = 50;

/** Sends the application's requests over HTTP, and its subscriptions over WebSocket. */
export class HttpDriver implements Driver {
  readonly gateways: number;
  /** By user. The server has none, because an anonymous client is an ADMIN here. */
  readonly tokens = new Map<string, string>();
  readonly #arena: RoundContext;

  constructor(arena: RoundContext) {
    this.gateways = arena.gateways.length;
    this.#arena = arena;
  }

  async send({ user, gateway, document, variables }: Request): Promise<Response> {
    const { http, gateways } = this.#arena;
    try {
      return await http.respond(
        gateways[gateway]!.port,
        document,
        variables,
        this.tokens.get(user),
      );
    } catch (error) {
      // A push has no timeout, so it may outlast that of the client.
      const isSlowPush = error instanceof NoResponse && document === pushSchema;
      if (!(error instanceof ConnectionLost || error instanceof GatewayDown || isSlowPush))
        this.report(`no fault explains this failure of the application: ${String(error)}`);
      await pause(afterFailureMs);
      return connectionLost;
    }
  }

  subscribe(request: Request, onEvent: (event: Response) => void): () => void {
    const { user, gateway, document: query, variables } = request;
    const client = createClient({
      url: `ws://127.0.0.1:${this.#arena.gateways[gateway]!.port}/graphql`,
      webSocketImpl: WebSocket,
      connectionParams: { authorization: `Bearer ${this.tokens.get(user)}` },
      retryAttempts: 0,
    });
    const unsubscribe = client.subscribe(
      { query, variables },
      {
        next: onEvent,
        // Anything but a list of GraphQL errors is a lost connection.
        error: (errors) => onEvent(Array.isArray(errors) ? { errors } : connectionLost),
        complete: () => undefined,
      },
    );
    return () => {
      unsubscribe();
      // Disposing rejects if the connection failed.
      void Promise.resolve(client.dispose()).catch(() => undefined);
    };
  }

  tick(): number {
    return this.#arena.history.tick();
  }

  sleep(delayMs: number): Promise<void> {
    return pause(delayMs);
  }

  admit(): boolean {
    return !this.#arena.isOver();
  }

  newId(): number {
    return this.#arena.newValue();
  }

  report(problem: string): void {
    this.#arena.problems.push(problem);
  }
}
