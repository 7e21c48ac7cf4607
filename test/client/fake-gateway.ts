import { assembleSchemas } from '../../src/app/assembly/schemas.ts';
import { assembleStore } from '../../src/app/assembly/store.ts';
import { derive } from '../../src/api/graphql/derived/derive.ts';
import { createEngine } from '../../src/api/graphql/engine.ts';
import { linkContexts } from '../../src/api/graphql/extensions/host-context.ts';
import { followParts, planParts } from '../../src/api/graphql/parts/follow.ts';
import { StoreError } from '../../src/base/errors.ts';
import { rootSource } from '../../src/base/json/source.ts';
import { stringifyResult } from '../../src/base/json/raw.ts';
import { parseExact } from '../../src/base/json/exact-values.ts';
import { parsePreferences } from '../../src/api/graphql/preferences.ts';
import { createRequestContext } from '../../src/api/graphql/request-context.ts';
import { Admission } from '../../src/security/quotas/admission.ts';
import { defaultBudgetLimits, GatewayBudget } from '../../src/security/quotas/gateway-budget.ts';
import { WorkQueue } from '../../src/security/quotas/work-queue.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';
import { noTracing } from '../../src/base/runtime/tracing.ts';
import { defaultLimits } from '../support/edge.ts';
import { memoryAudit, memoryTenants, memoryTopology } from '../support/memory-records.ts';

/** Follows Jest's fake timers. Background loops never run, so a minute passes quickly. */
const timers = {
  monotonicMs: () => Date.now(),
  after(delayMs, task) {
    const timer = setTimeout(task, delayMs);
    return () => clearTimeout(timer);
  },
  afterBackground: () => () => undefined,
  sleep: (delayMs) => new Promise<void>((resolve) => setTimeout(resolve, delayMs)),
  endOfTick: (task) => void Promise.resolve().then(task),
};

const entryFields = `__typename id key current { __typename revision exists value inConflict context updatedAt expiresAt
  siblings { __typename value dot writtenAt } }`;

const modelOf = (mutation) => /\b(?:create|update|delete|upsert)([A-Z]\w*)\(/.exec(mutation)[1];

/** `of` can fail a record of a batch as INVALID, with the outcome NONE, or with UNKNOWN after it has been written. */
function addBatchFaults(store) {
  const faults = { of: undefined };
  const write = store.write.bind(store);
  store.write = async (call, request) => {
    if (request.kind !== 'putMany' || !faults.of) return write(call, request);
    const outcomes = new Map(request.items.map(({ key }) => [key, faults.of(key)]));
    const items = request.items.filter(
      ({ key }) => !['NONE', 'INVALID'].includes(outcomes.get(key)),
    );
    const written = await write(call, { ...request, items });
    const results = [...outcomes].map(([key, outcome]) => {
      const code = {
        NONE: 'QUORUM_UNAVAILABLE',
        UNKNOWN: 'WRITE_UNCERTAIN',
        INVALID: 'BAD_USER_INPUT',
      }[outcome];
      return outcome
        ? { key, cause: new StoreError(code, code) }
        : written.results.find((one) => one.key === key);
    });
    return { ...written, results };
  };
  return faults;
}

/** Runs the real schema and store over in-memory replicas. Only the change feed is faked, as a single log of states. */
export function createFakeGateway(serverCode?) {
  /** A test sets `aheadMs` to make the client's clock differ. */
  const clock = { ...timers, aheadMs: 0, nowMs: () => Date.now() + clock.aheadMs };
  const shared = { clock, random: systemRandom, log: silentLog, metrics: createMetrics() };
  const assembled = assembleStore({
    ...shared,
    replicas: ['r1', 'r2', 'r3'].map(
      (id) => new MemoryReplica({ id, incarnation: `of-${id}`, clock }),
    ),
    partitions: 1,
    signingKeys: ['a signing key for tests, long enough'],
    timeouts: { requestMs: 2_000, mintMs: 500 },
  });
  const { store } = assembled;
  const faults = addBatchFaults(store);
  const budget = new GatewayBudget(defaultBudgetLimits, new WorkQueue({ clock }));
  const services = {
    ...shared,
    store,
    clusterClock: clock,
    tombstoneGraceMs: 2 * 3_600_000,
    schemas: assembleSchemas(assembled),
    tracing: noTracing,
    tenants: memoryTenants(store, clock),
    topology: memoryTopology,
    audit: memoryAudit(),
    admission: new Admission({ clock, budget, quotaOf: () => ({}) }),
  };
  const engine = createEngine(services, defaultLimits, {
    introspection: 'everything',
    policy: { trusted: 'off' },
    compiled: false,
    extensions: serverCode && { ...serverCode, source: 'server.ts' },
  });
  const documents = new Map();
  const log = [];
  /** The models of each tenant that has pushed a schema. */
  const catalogs = new Map();
  const followers = new Set<() => void>();

  async function execute(tenant, { query, variables = {}, extensions = {} }, level?, claims?) {
    const context = createRequestContext(services, {
      principal: claims ? { tenant, role: 'USER', claims } : { tenant, role: 'ADMIN' },
      transport: 'http',
      preferences: {
        ...parsePreferences(() => undefined, {
          noCache: extensions.noCache,
          quorate: extensions.quorate,
        }),
        ...(typeof level === 'object' ? level : { read: level, write: level }),
      },
      variablesSource: () => rootSource(JSON.stringify(variables)),
    });
    if (serverCode) linkContexts({}, context);
    if (!documents.has(query))
      documents.set(query, engine.parse(await engine.admit({ query }, context.principal)));
    const document = documents.get(query);
    const models = catalogs.has(tenant)
      ? await engine.selectSchema(document, context.principal)
      : undefined;
    const errors = models ? engine.validate(document, context.principal, { models }) : [];
    // As in a real request, only the variables of type JSON keep every digit.
    const parsed = JSON.parse(JSON.stringify(variables));
    const result =
      errors.length > 0
        ? { errors }
        : await engine.execute(derive({ document, variables: parsed, context, models }));
    const plain = parseExact(stringifyResult(result));
    const { keyspace, key } = variables;
    if (query.startsWith('mutation') && key !== undefined && !plain.errors)
      publish({ tenant, keyspace, entry: await entry(tenant, keyspace, key) });
    if (models && query.startsWith('mutation'))
      for (const payload of Object.values(plain.data ?? {}))
        for (const { id, error } of payload.quorate_outcomes ?? [payload]) {
          const model = payload.__typename?.replace(/(Batch)?Payload$/, '');
          if (id && error?.outcome !== 'NONE')
            await publishRecord(tenant, model ?? modelOf(query), id, error);
        }
    return plain;
  }

  /** Follows the parts of a query. `subscribe` stands in for the typed subscriptions that it needs. */
  async function follow(
    tenant,
    { query, variables = {}, extensions },
    { subscribe, errors: refusal, afterRead },
  ) {
    const context = createRequestContext(services, {
      principal: { tenant, role: 'ADMIN' },
      preferences: parsePreferences(() => undefined, { quorate: extensions.quorate }),
      variablesSource: () => rootSource(JSON.stringify(variables)),
    });
    const document = engine.parse(query);
    const models = await engine.selectSchema(document, context.principal);
    const errors = engine.validate(document, context.principal, { models });
    if (errors.length > 0) return [{ errors }].values();
    const { records, meta } = extensions.quorate;
    const own = { noCache: true, quorate: { records, meta } };
    const operation = { document, variables, context, models };
    return followParts(planParts(operation, context.preferences.quorate.follow), {
      subscribe,
      execute: async (request) =>
        refusal
          ? { errors: refusal }
          : execute(tenant, { ...request, extensions: own }).finally(afterRead),
      publicError: engine.publicError,
    });
  }

  async function push(tenant, sdl) {
    await run(
      tenant,
      'mutation ($sdl: String!) { pushSchema(sdl: $sdl, force: true) { version } }',
      { sdl },
    );
    catalogs.set(tenant, (await run(tenant, '{ models { models } }')).models.models);
  }

  /** Appends a record's state to the feed. It is null after a deletion. */
  async function publishRecord(tenant, name, id, error?) {
    const model = catalogs.get(tenant).find((one) => one.name === name);
    const select = (fields) =>
      fields.map(({ name: field, type }) => {
        const members = model.shape.objects[(type.item ?? type).name];
        return members ? `${field} { __typename ${select(members)} }` : field;
      });
    const fields = `__typename id ${select(model.shape.fields)} _meta { __typename revision }`;
    const query = `query ($id: ID!) { record: ${model.names.one}(id: $id) { ${fields} } }`;
    const { record } = await run(tenant, query, { id });
    const last = error && log.findLast((one) => one.model === model && one.id === id);
    if (JSON.stringify(last?.record) !== JSON.stringify(record))
      publish({ tenant, model, id, record });
  }

  async function run(tenant, query, variables = {}) {
    const { data, errors } = await execute(tenant, { query, variables });
    if (errors) throw new Error(errors[0].message);
    return data;
  }

  async function entry(tenant, keyspace, key) {
    const query = `query ($keyspace: String!, $key: String!) { get(keyspace: $keyspace, key: $key) { entry { ${entryFields} } } }`;
    return (await run(tenant, query, { keyspace, key })).get.entry;
  }

  /** Appends to the feed: `{ entry }` is a change, `{ isGap }` a gap, `{ isGone }` the end of the keyspace. */
  function publish(event) {
    log.push(event);
    for (const follower of [...followers]) follower();
  }

  return { execute, follow, run, push, catalogs, entry, publish, log, followers, faults, clock };
}
