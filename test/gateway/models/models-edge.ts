import { compile } from '../../graphql/models/support.ts';
import { bearer } from '../../support/edge-users.ts';
import { send, startMemoryEdge } from '../../support/edge.ts';
import { connectSocket } from '../../support/socket.ts';

/** Accepts `tenant` or `tenant:ROLE` as a bearer token. */
const authenticator = {
  async authenticate(authorization = 'Bearer a') {
    const [tenant, role = 'ADMIN'] = authorization.replace('Bearer ', '').split(':');
    return { tenant, role, credential: authorization };
  },
  authenticateCached: () => undefined,
  lastTenantOf: () => undefined,
  recheck: async () => undefined,
  isValidCached: () => true,
};

const compiledByText = new Map();

export function pushedSchema(sdl, version = 1) {
  if (!compiledByText.has(sdl)) compiledByText.set(sdl, compile(sdl));
  return { version, sdl, compiled: compiledByText.get(sdl) };
}

/** Schema records with a gateway's cache of them, which changes only when it is told to. */
export function fakeSchemas() {
  const stored = new Map();
  const cached = new Map();
  const read = async (method, tenant) => {
    schemas.calls.push(method);
    await schemas.gate;
    if (schemas.failure) throw schemas.failure;
    cached.set(tenant, stored.get(tenant) ?? null);
    return cached.get(tenant);
  };
  const schemas = {
    calls: [],
    failure: undefined,
    /** Reads wait for this promise. */
    gate: undefined,
    getFresh: (tenant) => cached.get(tenant),
    cachedVersion: (tenant) => cached.get(tenant)?.version,
    find: (tenant) => read('find', tenant),
    reload: (tenant) => read('reload', tenant),
    expire: (tenant) => cached.delete(tenant),
    pushElsewhere(tenant, sdl) {
      stored.set(tenant, pushedSchema(sdl, (stored.get(tenant)?.version ?? 0) + 1));
    },
    push(tenant, sdl) {
      schemas.pushElsewhere(tenant, sdl);
      cached.set(tenant, stored.get(tenant));
    },
  };
  return schemas;
}

/** Starts a gateway over memory at which each tenant of `sdls` has pushed its schema. */
export async function openModels(sdls, changes = {}) {
  const schemas = fakeSchemas();
  const edge = await startMemoryEdge({ schemas, authenticator, ...changes });
  const ask = (as, query, variables) => send(edge, query, { variables, headers: bearer(as) });
  for (const [tenant, sdl] of Object.entries(sdls)) {
    schemas.pushElsewhere(tenant, sdl);
    for (const { name } of pushedSchema(sdl).compiled.models)
      await edge.memory.store.createKeyspace({ tenant }, name, {});
  }
  return {
    edge,
    schemas,
    ask,
    async put(tenant, keyspace, key, value) {
      const { store } = edge.memory;
      const context = store.contextOf((await store.get({ tenant }, { keyspace, key }, {})).entry);
      await store.put({ tenant }, { keyspace, key, value: JSON.stringify(value), context }, {});
    },
    /** `ask` sends an operation and returns its first message. */
    async connect(as) {
      const socket = await connectSocket(edge, bearer(as));
      let count = 0;
      const next = async () => {
        const message = await socket.next();
        return message.type === 'complete' ? next() : message;
      };
      const askSocket = (query, more = {}) => {
        socket.send({ type: 'subscribe', id: String(++count), payload: { query, ...more } });
        return next();
      };
      return { ...socket, next, ask: askSocket };
    },
  };
}
