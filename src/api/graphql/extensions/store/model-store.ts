import { badInput } from '../../../../base/errors.ts';
import type { Model } from '../../../../data/models/model.ts';
import type { ClientReceipt, Entry } from '../../../../data/service/store.ts';
import type { FieldArguments } from '../../consistency-options.ts';
import { pageInfoOf } from '../../resolvers/entries.ts';
import { checkOptions, integer, level, listOf, objectOf, optional, string } from './checks.ts';
import type { Check } from './checks.ts';
import { sendBatch, sendTransaction, sendWrite } from './model-writes.ts';
import type { ModelBatch, ModelWrite } from './model-writes.ts';
import type { AnyModels, BatchResult, ModelStore, QuorateModels } from './models-api.ts';
import { toPlainRecord } from './plain-records.ts';
import { findModel, sendQuery, sendSummary } from './queries.ts';
import type { Completed } from './results.ts';
import type { StoreScope, Target } from './scope.ts';
import type { Method } from './shapes.ts';

type Shape = Parameters<typeof checkOptions>[0];

const [text, count] = [optional(string), optional(integer)];
/** Its check needs the model. */
const unchecked: Check<unknown> = (value) => value;
const call = { consistency: optional(level), session: text, timeoutMs: count };
const read = { ...call, maxStalenessMs: count };
const write = { ...call, idempotencyKey: text };
const page = { first: count, after: text, last: count, before: text, offset: count };
const selection = objectOf({ ids: optional(listOf(string)), where: unchecked });
const defaultPageSize = 100;

/** The methods do not use `this`. A model's name is looked up by each call, so a push takes effect immediately. */
export function createModels(scope: StoreScope): QuorateModels {
  const transaction: QuorateModels['transaction'] = async (collect, options) => {
    const { consistency: _level, ...shape } = write;
    const { idempotencyKey, ...args } = checkOptions(shape, options ?? {});
    const writes: ModelWrite[] = [];
    await collect(byModel((name) => writesOf(name, {}, (one) => void writes.push(one))));
    if (writes.length === 0) return [];
    const { result, view } = await run(scope, {
      ...{
        method: 'transact',
        args: { ...args, consistency: 'LINEARIZABLE' },
        size: writes.length,
      },
      send: (to) => sendTransaction(to, [...writes], idempotencyKey),
    });
    const { models, entries, receipt } = result;
    return models.map(
      (model, at) => entries[at] && toPlainRecord(model, entries[at], { view, receipt }),
    );
  };
  return byModel((name) => createModelStore(scope, name), { transaction }) as QuorateModels;
}

/** Only a model's name starts with a capital letter. */
function byModel<Value>(create: (name: string) => Value, others: object = {}) {
  const get = (target: object, name: string | symbol): unknown =>
    typeof name === 'string' && /^[A-Z]/.test(name) ? create(name) : Reflect.get(target, name);
  return new Proxy(others, { get }) as Record<keyof AnyModels, Value>;
}

interface Request<Result> {
  /** The method of the store that needs the same role. */
  readonly method: Method;
  readonly args: FieldArguments;
  readonly size?: number;
  readonly send: (to: Target) => Promise<Result>;
}

/** `findModel` authorizes the keyspace, whose name can differ from the model's. */
function run<Result>(scope: StoreScope, { method, args, size = 0, send }: Request<Result>) {
  return scope.run({ method, args: { ...args, keys: [] }, size }, send);
}

/** Checks the arguments of the four single writes, and passes each to `send`. `shared` has their common options. */
function writesOf<Result>(name: string, shared: Shape, send: (write: ModelWrite) => Result) {
  const expiry = (options: unknown) =>
    checkOptions({ ...shared, ttlSeconds: count }, options ?? {}) as Partial<ModelWrite>;
  const target = (id: unknown, options: unknown) => ({
    id: string(id, 'id'),
    ...(checkOptions({ ...shared, context: text }, options ?? {}) as Partial<ModelWrite>),
  });
  return {
    create: (input: unknown, options?: unknown) =>
      send({ ...expiry(options), name, action: 'create', input }),
    update: (id: unknown, input: unknown, options?: unknown) =>
      send({ ...target(id, options), name, action: 'update', input }),
    upsert(...args: readonly unknown[]) {
      const [id, input, options] = typeof args[0] === 'object' ? [undefined, ...args] : args;
      const key = typeof args[0] === 'object' ? {} : { id: string(id, 'id') };
      return send({ ...expiry(options), ...key, name, action: 'upsert', input });
    },
    delete: (id: unknown, options?: unknown) =>
      send({ ...target(id, options), name, action: 'delete' }),
  };
}

function createModelStore(scope: StoreScope, name: string): ModelStore<AnyModels['A']> {
  const single = writesOf(name, write, (given) =>
    run(scope, {
      method: 'put',
      args: given as FieldArguments,
      send: (to) => sendWrite(to, given),
    }),
  );
  const batch = async (given: Omit<ModelBatch, 'name'> & FieldArguments) => {
    const listed: unknown = given.inputs ?? given.ids;
    const size = Array.isArray(listed) ? listed.length : 0;
    const send = (to: Target) => sendBatch(to, { ...given, name });
    return toBatchResult(await run(scope, { method: 'putMany', args: given, size, send }));
  };
  const batchOptions = (options: unknown, more: Shape = {}) =>
    checkOptions({ ...write, atMost: count, ...more }, options ?? {}) as FieldArguments;
  return {
    ...readsOf(scope, name),
    create: async (...args) => toRecord(await single.create(...args)),
    update: async (...args) => toRecord(await single.update(...args)),
    upsert: async (...args) => toRecord(await single.upsert(...args)),
    async delete(...args) {
      const { result, view } = await single.delete(...args);
      return view.receiptOf(result.receipt);
    },
    createMany: async (inputs, options) =>
      batch({ ...batchOptions(options, { ttlSeconds: count }), action: 'create', inputs }),
    updateMany: async (selected, input: unknown, options) =>
      batch({ ...batchOptions(options), ...toSelection(selected), action: 'update', input }),
    deleteMany: async (selected, options) =>
      batch({ ...batchOptions(options), ...toSelection(selected), action: 'delete' }),
  };
}

function readsOf(scope: StoreScope, name: string) {
  return {
    async get(id: unknown, options?: unknown) {
      const [key, args] = [string(id, 'id'), checkOptions(read, options ?? {})];
      const send = async (to: Target) => {
        const { model } = await findModel(to, name);
        return { model, ...(await to.get({ keyspace: model.name, key, call: to.call })) };
      };
      return toRecord(await run(scope, { method: 'get', args, send }));
    },
    async list(options?: unknown) {
      const shape = { ...read, ...page, where: unchecked, orderBy: unchecked };
      const args = checkOptions(shape, options ?? {});
      const { where, orderBy, first, after, last, before, offset } = args;
      const query = { model: name, where, orderBy, first, after, last, before, offset };
      const { result, view } = await run(scope, {
        ...{ method: 'query', args, size: first ?? last ?? defaultPageSize },
        send: (to) => sendQuery(to, query),
      });
      const { model, edges, receipt } = result;
      const nodes = edges.map(({ entry }) => toPlainRecord(model, entry, { view, receipt }));
      return { nodes, pageInfo: pageInfoOf(result), receipt: view.receiptOf(receipt) };
    },
    async count(options?: unknown) {
      const args = checkOptions({ ...read, where: unchecked }, options ?? {});
      const send = (to: Target) => sendSummary(to, { model: name, where: args.where });
      return (await run(scope, { method: 'summarize', args, send })).result.totalCount;
    },
  };
}

function toSelection(selected: unknown): Pick<ModelBatch, 'ids' | 'where'> {
  const { ids = null, where } = selection(selected, 'selection');
  if (ids || where) return { ids, where };
  throw badInput('Pass { ids } or { where }. To select every record, pass { where: {} }.', 'where');
}

type Found = { readonly model: Model; readonly entry: Entry; readonly receipt: ClientReceipt };

function toRecord({ result: { model, entry, receipt }, view }: Completed<Found>) {
  return toPlainRecord(model, entry, { view, receipt });
}

function toBatchResult({
  result: { model, records },
  view,
}: Completed<Awaited<ReturnType<typeof sendBatch>>>): BatchResult<never> {
  const results = records.map(({ id = null, outcome }) => {
    if ('cause' in outcome) return { id, record: null, error: view.errorOf(outcome.cause) };
    const { entry, receipt } = outcome.result;
    return { id, record: toPlainRecord(model, entry, { view, receipt }) as never, error: null };
  });
  const written = new Set(results.flatMap(({ id, error }) => (error ? [] : id)));
  return { count: written.size, errorCount: results.filter(({ error }) => error).length, results };
}
