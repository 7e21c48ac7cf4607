import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { createEngine, type Api, type Engine } from '../graphql/engine.ts';
import { tracedEngine } from '../graphql/traced-engine.ts';
import { createCredentialWatch } from './credential-watch.ts';
import type { GatewayDeps } from './gateway-deps.ts';
import { createShortcut } from './graphql-http/shortcut.ts';
import { createOriginRule } from './origins.ts';
import { createSocketServer } from './websocket/socket-server.ts';
import { handoverKey } from './yoga/exchange.ts';
import { OpenRequests } from './yoga/open-requests.ts';
import { createTenantSchemas } from './yoga/tenant-schemas.ts';
import { createQuorateYoga, type QuorateYoga } from './yoga/yoga.ts';

/** The GraphQL endpoints, `/graphql` and `/app/graphql`, with all transports. The caller provides the HTTP server. */
export interface Endpoint {
  readonly yoga: QuorateYoga;
  readonly publicError: Engine['publicError'];
  /** Serves a POST to an endpoint, through the shortcut if possible. */
  servePost(request: IncomingMessage, response: ServerResponse, api: Api): Promise<void>;
  /** Serves WebSocket upgrades at the two paths. Other paths are left to the server's other listeners. */
  attach(server: Server): void;
  /** Closes WebSockets and event streams so that their clients reconnect elsewhere. Other requests are still served. */
  endStreams(): Promise<void>;
  /** Rejects new requests, ends streams, waits for the requests in flight, and disposes of the plugins. */
  drain(): Promise<void>;
  /** Closes the remaining sockets and requests. */
  forceClose(): void;
}

/** Yoga's declarations omit the third parameter, which adds to the server context. */
type NodeHandler = (
  request: IncomingMessage,
  response: ServerResponse,
  context?: object,
) => Promise<void> | undefined;

/** Throws a message for the operator if a trusted document or an extension is invalid. */
export function createEndpoint(deps: GatewayDeps): Endpoint {
  const { mode, extensions, httpShortcut = true } = deps;
  const engine = createTracedEngine(deps);
  const isAllowed = createOriginRule(deps.corsOrigins ?? [], { isLocalAllowed: mode === 'dev' });
  const watch = createCredentialWatch(deps);
  const requests = new OpenRequests();
  const tenantSchemas = createTenantSchemas(engine);
  const shared = { ...deps, services: deps, engine, tenantSchemas, isAllowed, watch, requests };
  let yoga: QuorateYoga;
  try {
    yoga = createQuorateYoga(shared);
  } catch (error) {
    watch.stop();
    throw error;
  }
  const sockets = createSocketServer({ ...shared, yoga });
  const serveInYoga = yoga as unknown as NodeHandler;
  const shortcut = createShortcut({
    ...shared,
    // Yoga reports its own errors.
    handOver: ({ request, response }, handover) =>
      void serveInYoga(request, response, { [handoverKey]: handover }),
  });
  const endStreams = async (): Promise<void> => {
    watch.stop();
    requests.endStreams();
    await sockets.drain();
    await engine.endSubscriptions();
  };
  return {
    yoga,
    publicError: (error) => engine.publicError(error),
    servePost:
      httpShortcut && !extensions?.plugins?.length
        ? shortcut
        : (request, response) => Promise.resolve(serveInYoga(request, response)),
    attach: (server) => sockets.attach(checkServer(server)),
    endStreams,
    async drain() {
      await Promise.all([requests.drain(), endStreams()]);
      await yoga.dispose();
    },
    forceClose() {
      sockets.forceClose();
      requests.forceClose();
    },
  };
}

/** An Express application is an event emitter too, but never receives an upgrade. */
function checkServer(server: Server): Server {
  if (typeof (server as Partial<Server> | undefined)?.address === 'function') return server;
  throw new TypeError(
    'attach() needs a Node.js HTTP server. Pass the result of app.listen() in Express, or app.server in Fastify.',
  );
}

function createTracedEngine(deps: GatewayDeps): Engine {
  return tracedEngine(
    createEngine(deps, deps.limits, {
      introspection: deps.mode === 'dev' ? 'everything' : 'by role',
      policy: deps.documents ?? { trusted: 'off' },
      compiled: deps.fastLane ?? true,
      warnsOfScans: deps.mode === 'dev',
      extensions: deps.extensions,
    }),
  );
}
