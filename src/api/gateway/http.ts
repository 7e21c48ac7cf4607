import {
  createServer,
  type IncomingMessage,
  type ServerOptions,
  type ServerResponse,
} from 'node:http';
import { StoreError } from '../../base/errors.ts';
import type { Api } from '../graphql/engine.ts';
import { ArrivalEstimator } from './arrival-estimator.ts';
import { appPathOf, pathOf } from './api-paths.ts';
import { createConsoleServer } from './console.ts';
import { createEndpoint, type Endpoint } from './endpoint.ts';
import type { GatewayDeps } from './gateway-deps.ts';
import { createResponseClass, type TimedResponse } from './gateway-response.ts';
import { createHealthHandler } from './health.ts';
import { IdleConnections } from './idle-connections.ts';
import { listen } from './listen.ts';
import { OpenResponses } from './open-responses.ts';
import { errorReply } from './rejections.ts';
import { sendReply } from './reply.ts';
import { RequestScheduler } from './request-scheduler.ts';

export type { GatewayDeps };

export interface GatewayServer {
  listen(port: number, host: string): Promise<number>;
  /**
   * Shuts down gracefully: reports not ready, stops accepting connections, closes WebSockets with 1012 so that clients
   * reconnect elsewhere, and waits for in-flight requests.
   */
  drain(): Promise<void>;
  /** Closes all remaining connections, including those with requests in flight. */
  forceClose(): void;
}

const headersTimeoutMs = 10_000;
/**
 * Must exceed the load balancer's idle timeout (usually 60 s; fixed at 600 s in some clouds). Otherwise the balancer
 * may reuse a connection just as the gateway closes it, and return a 502.
 */
const keepAliveTimeoutMs = 620_000;
const defaultRequestTimeoutMs = 30_000;

/**
 * Creates the gateway's HTTP server. It serves GraphQL (HTTP, server-sent events and WebSocket), GraphiQL, the console,
 * health checks and metrics on one port.
 */
export function createGatewayServer(deps: GatewayDeps): GatewayServer {
  const { log, clock, authenticator } = deps;
  const endpoint = createEndpoint(deps);
  let isDraining = false;
  const responses = new OpenResponses();
  const scheduler = new RequestScheduler(clock);
  const arrivals = new ArrivalEstimator(clock);
  deps.admission.budget.queue.schedule = (task) => scheduler.schedule(task);
  const route = createRouter({
    endpoint,
    health: createHealthHandler({ ...deps, isDraining: () => isDraining }),
    hasPlugins: Boolean(deps.extensions?.plugins?.length),
  });
  const server = createServer(
    {
      ...serverTimeouts(deps.requestTimeoutMs ?? defaultRequestTimeoutMs),
      ServerResponse: createResponseClass({ httpsOnly: deps.httpsOnly ?? false }),
    },
    (request, response: TimedResponse) => {
      // Only pipelining can make the backlog longer than the number of connections. Such a response has no socket yet.
      if (scheduler.isFlooded && !response.socket) return void request.socket.destroy();
      response.arrivedMs = arrivals.arrivalOn(request.socket);
      responses.add(response);
      if (isDraining) responses.closeAfter(response);
      const serve = (): void => {
        route(request, response).catch((error: unknown) => {
          if (!(error instanceof StoreError)) log.error({ err: error }, 'request failed');
          if (response.headersSent) response.destroy();
          else sendReply(response, errorReply(endpoint.publicError(error), 500));
        });
      };
      scheduler.schedule(serve, () => authenticator.lastTenantOf(request.headers.authorization));
    },
  ).on('connection', (socket) => {
    scheduler.onConnection();
    arrivals.onConnection(socket);
  });
  const idle = new IdleConnections(server);
  endpoint.attach(server);

  return {
    listen: (port, host) => listen(server, port, host),
    async drain() {
      isDraining = true;
      if (server.listening) await clock.sleep(deps.notReadyMs ?? 0);
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      responses.closeAll();
      idle.close();
      await endpoint.endStreams();
      await closed;
      await endpoint.drain();
    },
    forceClose() {
      endpoint.forceClose();
      server.closeAllConnections();
    },
  };
}

/** The timeouts cover the whole request, so a client cannot extend them by trickling bytes. */
function serverTimeouts(requestTimeoutMs: number): ServerOptions {
  return {
    keepAliveTimeout: keepAliveTimeoutMs,
    headersTimeout: Math.min(headersTimeoutMs, requestTimeoutMs),
    requestTimeout: requestTimeoutMs,
    connectionsCheckingInterval: Math.min(5_000, requestTimeoutMs),
  };
}

const apisByPath = new Map<string, Api>([
  ['/graphql', 'main'],
  [appPathOf('/graphql'), 'app'],
]);

interface Routes {
  readonly endpoint: Endpoint;
  readonly health: ReturnType<typeof createHealthHandler>;
  /** Plugins may serve paths of their own, such as a webhook. */
  readonly hasPlugins: boolean;
}

function createRouter({ endpoint, health, hasPlugins }: Routes) {
  const console = createConsoleServer();

  return (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const path = pathOf(request.url);
    const api = request.method === 'POST' ? apisByPath.get(path) : undefined;
    return api ? endpoint.servePost(request, response, api) : serveOther(path, request, response);
  };

  async function serveOther(
    path: string,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    if (path === '/' && request.method === 'GET') {
      response.writeHead(302, { location: '/graphql' }).end();
      return;
    }
    if (await health(path, request, response)) return;
    if (await console.serve(path, request, response)) return;
    if (apisByPath.has(path) || hasPlugins) await endpoint.yoga(request, response);
    else sendNotFound(response);
  }
}

function sendNotFound(response: ServerResponse): void {
  response.writeHead(404, { 'content-type': 'text/plain; charset=utf-8' }).end('Not found\n');
}
