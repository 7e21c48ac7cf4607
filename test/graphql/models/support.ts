import { execute, getOperationAST, parse, subscribe, validate } from 'graphql';
import { assembleAccess } from '../../../src/app/assembly/access.ts';
import { rootSource } from '../../../src/base/json/source.ts';
import { compile as compileOperation } from '../../../src/api/graphql/execution/compiled-document.ts';
import { runCompiled } from '../../../src/api/graphql/execution/run-compiled.ts';
import { withRawJson } from '../../../src/api/graphql/execution/json-variables.ts';
import { stringifyResult } from '../../../src/base/json/raw.ts';
import { publicError } from '../../../src/api/graphql/mask-errors.ts';
import { compileSchema } from '../../../src/api/compiler/compile-schema.ts';
import { createModelSchema } from '../../../src/api/graphql/models/model-schema.ts';
import { createRequestContext } from '../../../src/api/graphql/request-context.ts';
import { createExecutableSchema } from '../../../src/api/graphql/schema.ts';
import { keyspaceFor } from '../../../src/data/models/model-keyspace.ts';
import { fixedFieldsOf } from '../../../src/data/models/protected-fields.ts';
import { Admission } from '../../../src/security/quotas/admission.ts';
import { silentLog } from '../../../src/base/runtime/log.ts';
import { createMetrics } from '../../../src/base/runtime/metrics.ts';
import { systemRandom } from '../../../src/base/runtime/random.ts';
import { noTracing } from '../../../src/base/runtime/tracing.ts';
import { signSessionForEntry } from '../../../src/data/service/sessions/session-token.ts';
import { withSignedWriteIds } from '../../../src/data/service/signing/signed-write-ids.ts';
import { simulated } from '../../feed/simulated.ts';
import { memoryAudit } from '../../support/memory-records.ts';
import { throughShorthands } from '../../support/through-shorthands.ts';

export const baseSchema = createExecutableSchema();

export const admin = { tenant: 't', role: 'ADMIN', credential: 'admin' };
export const user = (sub) => ({ tenant: 't', role: 'USER', credential: 'token', claims: { sub } });

export function compile(sdl, base = baseSchema) {
  const { compiled, problems } = compileSchema(sdl, base);
  if (problems) throw new Error(JSON.stringify(problems));
  return compiled;
}

/**
 * Runs the body against the models of `sdl`, on a simulated cluster with the real store, feed and access rules. With
 * `validatesWrites: false`, `put` can store records that do not fit their model. `cluster` has the simulator's options.
 */
export function withModels(
  sdl,
  body,
  { validatesWrites = true, settingsOf = (_model) => ({}), cluster = {}, ...changes } = {},
) {
  const compiled = compile(sdl);
  const schema = createModelSchema(baseSchema, compiled);
  const pushed = { version: 1, sdl, compiled };
  changes.schemas ??= { getFresh: () => pushed, cachedVersion: () => undefined };
  return simulated(async (world) => {
    for (const model of compiled.models) {
      const { settings, rules, indexes } = keyspaceFor(model);
      await world.createKeyspace('t', model.name, {
        ...settings,
        ...settingsOf(model),
        rules,
        model: validatesWrites ? model.shape : undefined,
        fixedFields: model.shape.isGenerated && fixedFieldsOf(model.shape),
      });
      for (const index of indexes)
        await world.gateways[0].assembled.store.createIndex(admin, model.name, index);
    }
    const { services, reads } = servicesOf(world.gateways[0], changes);
    const { store } = services;
    await body({
      ...{ world, schema, compiled, services, store, reads },
      ...clientOf(schema, services),
      there: clientOf(schema, servicesOf(world.gateways[1], changes).services),
      put: (keyspace, key, value, args = {}) => {
        const text = typeof value === 'string' ? value : JSON.stringify(value);
        return store.put(admin, { keyspace, key, value: text, overwrite: true, ...args }, {});
      },
    });
  }, cluster);
}

/** `reads` lists the reads that reach the store below the access rules, without the rules' own lookups. */
export function servicesOf({ assembled, feed }, changes) {
  const signed = withSignedWriteIds(assembled.store, assembled.signer);
  const reads = [];
  const counted = ['get', 'getEach', 'getMany', 'range', 'find', 'findEach', 'count'].map(
    (method) => [
      method,
      (caller, args, options, scope) => {
        reads.push({ method, ...args, level: options.level });
        return signed[method](caller, args, options, scope);
      },
    ],
  );
  const access = assembleAccess({
    assembled,
    store: throughShorthands({ ...signed, ...Object.fromEntries(counted) }),
  });
  const { clock } = assembled.deps;
  const services = {
    ...{
      store: access.store,
      changes: access.protectFeed(withSessions(feed, assembled.signer)),
      rules: access.rules,
    },
    admission: new Admission({ clock, quotaOf: () => ({}) }),
    ...{ clock, random: systemRandom, log: silentLog, tracing: noTracing },
    ...{ audit: memoryAudit(), metrics: createMetrics() },
    ...changes,
  };
  return { services, reads };
}

/** The simulator's feed leaves the session tokens of its events empty. */
function withSessions(feed, signer) {
  const subscribe = async (caller, args) => {
    const events = await feed.subscribe(caller, args);
    const signed = {
      [Symbol.asyncIterator]: () => signed,
      async next() {
        const step = await events.next();
        if (!step.value?.entry) return step;
        const { __typename, cursor, entry, confirmedBy, transaction } = step.value;
        const session = signSessionForEntry(signer, caller.tenant, entry);
        return { value: { __typename, cursor, entry, confirmedBy, transaction, session } };
      },
      return: () => events.return(),
    };
    return signed;
  };
  return { ...feed, subscribe };
}

function executeCompiled({ schema, document, variableValues, contextValue }, { isAbandoned }) {
  const plan = compileOperation(schema, document, getOperationAST(document));
  return runCompiled(plan, { context: contextValue, variables: variableValues, isAbandoned });
}

export function clientOf(schema, services) {
  const prepare = (query, { as = admin, variables = {}, preferences = {} } = {}) => {
    const document = parse(query);
    const [invalid] = validate(schema, document);
    if (invalid) throw invalid;
    const source = () => rootSource(JSON.stringify(variables));
    const request = { principal: as, transport: 'http', preferences, variablesSource: source };
    const raw = { parsed: variables, source };
    const variableValues = withRawJson(schema, getOperationAST(document), raw);
    return {
      schema,
      document,
      variableValues,
      contextValue: createRequestContext(services, request),
    };
  };
  const toReply = ({ data, errors }) => {
    const text = stringifyResult({
      data,
      errors: errors?.map((one) => publicError(one, services)),
    });
    const reply = JSON.parse(text);
    return { ...reply, text, code: reply.errors?.[0].extensions.code };
  };
  return {
    /** Returns `{ data, errors, code, text, sessions }`. Options: `as`, `variables`, `preferences` and `compiled`. */
    async run(query, options) {
      const args = prepare(query, options);
      const reply = toReply(
        await (options?.compiled ? executeCompiled(args, options) : execute(args)),
      );
      args.contextValue.responseReservation.release();
      const { outgoing, reply: quorate } = args.contextValue;
      return { ...reply, sessions: outgoing.sessions, quorate };
    },
    /** Subscribes. `next()` returns the next reply that has more than `__typename: "FeedBookmark"`. */
    async follow(query, options) {
      const args = prepare(query, options);
      const events = await subscribe(args);
      // The engine does this once a subscription has started.
      args.contextValue.responseReservation.release();
      if (!('next' in events)) return toReply(events);
      const next = async () => {
        const reply = toReply((await events.next()).value);
        const [event] = Object.values(reply.data ?? {});
        return event?.__typename === 'FeedBookmark' ? next() : { ...reply, event };
      };
      return { next, close: () => events.return() };
    },
  };
}
