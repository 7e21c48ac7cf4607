import { createGatewayServer, type GatewayDeps } from '../../src/api/gateway/http.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { noTracing } from '../../src/base/runtime/tracing.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';
import { protectFeed } from '../../src/security/access/feed/protected-feed.ts';
import { Admission } from '../../src/security/quotas/admission.ts';
import { limitStore } from '../../src/security/quotas/limited-store.ts';
import { StorageUsage } from '../../src/security/quotas/storage-usage.ts';
import { UsageReport } from '../../src/security/quotas/usage.ts';
import { createAuthenticator } from '../../src/security/tenancy/authenticate.ts';
import { memoryAudit, memoryTenants, memoryTopology } from './memory-records.ts';
import { createMemoryStore, type MemoryStore } from './memory-store.ts';

/** The default limits from the configuration, with the body size of a gateway that has little memory. */
export const defaultLimits: GatewayDeps['limits'] = {
  bodyBytes: 1_048_576,
  documentBytes: 65_536,
  tokens: 1_000,
  depth: 15,
  cost: 5_000,
  socketsMax: 10_000,
  subscriptionsPerSocket: 100,
};

const noSchemas = { getFresh: () => null, find: async () => null, reload: async () => null };

/** A running gateway with real HTTP and WebSocket endpoints. */
export interface Edge {
  /** `http://127.0.0.1:port` */
  readonly origin: string;
  /** The GraphQL endpoint. */
  readonly url: string;
  /** The WebSocket endpoint. */
  readonly socketUrl: string;
  close(): Promise<void>;
}

export interface MemoryEdge extends Edge {
  readonly memory: MemoryStore;
  readonly metrics: GatewayDeps['metrics'];
  readonly admission: Admission;
  drain(): Promise<void>;
}

/** Applies the filters of subscriptions, but no access rules. */
function withFilters({ feed }: MemoryStore, metrics: GatewayDeps['metrics']): MemoryStore['feed'] {
  const deps = { coordinator: { clock: systemClock, metrics }, directory: { find: () => {} } };
  const filtered = protectFeed(deps as never, feed);
  const subscribe: typeof feed.subscribe = (caller, args) =>
    'filter' in args
      ? filtered.subscribe({ ...caller, role: 'READER' }, args)
      : feed.subscribe(caller, args);
  return Object.create(feed, { subscribe: { value: subscribe } });
}

/** Starts a real gateway backed by an in-memory store. */
export async function startMemoryEdge(
  changes: Partial<GatewayDeps> = {},
  wanted = 0,
): Promise<MemoryEdge> {
  const memory = createMemoryStore();
  const metrics = createMetrics();
  const tenants = changes.tenants ?? memoryTenants(memory.store);
  const quotaOf = (tenant: string) => tenants.tenants.quotaOf(tenant);
  const admission = changes.admission ?? new Admission({ clock: systemClock, quotaOf });
  const { store } = memory;
  const sizes = new StorageUsage({ clock: systemClock, log: silentLog, store, gossipTables: [] });
  const server = createGatewayServer({
    store: limitStore({ store, admission, sizes }),
    usage: new UsageReport({ clock: systemClock, admission, exchange: undefined, sizes, store }),
    changes: withFilters(memory, metrics),
    // The memory store has no policy layer. See test/gateway/isolation.slow.test.ts for a gateway with one.
    rules: { validate: async () => {}, checkAccess: async () => ({ allowed: false, rules: [] }) },
    authenticator: createAuthenticator({
      clock: systemClock,
      apiKeys: [],
      anonymousTenant: 'demo',
      directory: tenants,
    }),
    tenants,
    schemas: noSchemas,
    jobs: { report: async () => [] },
    topology: memoryTopology,
    audit: memoryAudit(),
    admission,
    log: silentLog,
    metrics,
    tracing: noTracing,
    clock: systemClock,
    random: systemRandom,
    limits: defaultLimits,
    ready: () => true,
    mode: 'dev',
    fastLane: process.env['QUORATE_FAST_LANE'] !== 'off',
    // A plugin turns the shortcut off.
    ...(globalThis.isThroughYoga && { extensions: { plugins: [{}] } }),
    ...changes,
  });
  const port = await server.listen(wanted, '127.0.0.1');
  return {
    memory,
    metrics,
    admission,
    ...addresses(port),
    drain: () => server.drain(),
    close: () => server.drain(),
  };
}

/** Returns the URLs of a local gateway on `port`. */
export function addresses(port: number): Pick<Edge, 'origin' | 'url' | 'socketUrl'> {
  const origin = `http://127.0.0.1:${port}`;
  return { origin, url: `${origin}/graphql`, socketUrl: `ws://127.0.0.1:${port}/graphql` };
}

export interface GraphqlError {
  readonly message: string;
  readonly path?: readonly (string | number)[];
  readonly extensions: Readonly<Record<string, unknown>> & { readonly code: string };
}
export interface Reply {
  readonly status: number;
  readonly headers: Headers;
  /** The raw response body. */
  readonly text: string;
  readonly data: Record<string, never> | null | undefined;
  readonly errors: readonly GraphqlError[] | undefined;
  /** The code of the first error. */
  readonly code: string | undefined;
}

/** POSTs one operation. If `variables` is a string, it is sent verbatim as JSON. */
export async function send(
  edge: Edge,
  query: string,
  { variables, headers }: { variables?: string | object; headers?: Record<string, string> } = {},
): Promise<Reply> {
  const text = typeof variables === 'string' ? variables : JSON.stringify(variables ?? {});
  const body = `{"query":${JSON.stringify(query)},"variables":${text}}`;
  return sendBody(edge, body, headers);
}

/** POSTs a raw body. */
export async function sendBody(
  edge: Edge,
  body: string | Buffer,
  headers: Record<string, string> = {},
): Promise<Reply> {
  const response = await fetch(edge.url, {
    method: 'POST',
    headers: {
      'content-type': 'application/json',
      accept: 'application/graphql-response+json',
      ...headers,
    },
    body: body as string,
  });
  return replyOf(response);
}

export async function replyOf(response: Response): Promise<Reply> {
  const text = await response.text();
  const parsed = text.startsWith('{')
    ? (JSON.parse(text) as Pick<Reply, 'data' | 'errors'>)
    : { data: undefined, errors: undefined };
  return {
    status: response.status,
    headers: response.headers,
    text,
    data: parsed.data,
    errors: parsed.errors,
    code: parsed.errors?.[0]?.extensions.code,
  };
}
