import { badInput } from '../../../../base/errors.ts';
import type { PageArguments } from '../../../../data/service/indexes/index-api.ts';
import { withOnlyTimeout } from '../../../../data/service/call.ts';
import type { Kind, RequestArguments, Shorthands } from '../../../../data/service/store.ts';
import { transactionLimits } from '../../../../data/service/transactions/transaction-api.ts';
import type { FieldArguments } from '../../consistency-options.ts';
import { ChangeFeed } from './change-feed.ts';
import { checkOptions, type Checked } from './checks.ts';
import { createModels } from './model-store.ts';
import { sendQuery, sendSummary } from './queries.ts';
import { toResponse, withLongContexts, type Completed } from './results.ts';
import type { StoreCall, StoreScope, Target } from './scope.ts';
import { incrementEdit, shapes, type Method } from './shapes.ts';
import type { QuorateStore } from './store-api.ts';

const defaultPageSize = 100;
const defaultDeletionSize = 500;

type ArgumentsOf<M extends Method> = Checked<(typeof shapes)[M]>;
type RequestOf<M extends Method> = Omit<ArgumentsOf<M>, keyof FieldArguments>;

/** Sends a method's request to the store. `args` are all the checked arguments, and `request` omits the call options. */
type Send<M extends Method, Result> = (
  target: Target,
  request: RequestOf<M>,
  args: ArgumentsOf<M>,
) => Promise<Result>;

/** The methods do not use `this`, so callers can destructure them. */
export function createStore(scope: StoreScope): QuorateStore {
  /** `describe` returns what the scope must know besides the arguments. */
  const method =
    <M extends Method, Result, Response>(
      name: M,
      send: Send<M, Result>,
      respond: (completed: Completed<Result>) => Response,
      describe?: (args: ArgumentsOf<M>) => Partial<StoreCall>,
    ) =>
    async (options: unknown): Promise<Response> => {
      const args = checkOptions<(typeof shapes)[M]>(shapes[name], options);
      const call = { method: name, args, ...describe?.(args) } as StoreCall;
      const completed = await scope.run(call, (to) => send(to, withoutCallOptions(args), args));
      return withLongContexts(completed.view, (view) => respond({ ...completed, view }));
    };
  const { entry, entries, page, write, batch, deletion, rangeDeletion } = toResponse;
  return {
    models: createModels(scope),
    get: method('get', (to, request) => to.get({ ...request, call: to.call }), entry),
    getMany: method('getMany', sendAs('getMany'), entries, keyCount),
    snapshot: method('snapshot', sendSnapshot, toResponse.snapshot, (args) => ({
      ...linearizable(args),
      ...keyCount(args),
    })),
    range: method('range', sendAs('range'), page, pageSize),
    find: method('find', sendAs('find'), page, pageSize),
    query: method('query', sendQuery, page, (args) => ({ ...inModel(args), ...pageSize(args) })),
    summarize: method(
      'summarize',
      sendSummary,
      ({ result, session, view }) => ({
        ...result,
        receipt: view.receiptOf(result.receipt),
        session,
      }),
      inModel,
    ),
    put: method('put', sendWrite('put'), write),
    update: method('update', sendWrite('update'), write),
    increment: method('increment', sendIncrement, write),
    delete: method('delete', sendWrite('delete'), write),
    compareAndSet: method(
      'compareAndSet',
      sendAs('compareAndSet'),
      toResponse.comparison,
      linearizable,
    ),
    putMany: method('putMany', sendWrite('putMany'), batch, ({ items }) => ({
      size: items.length,
    })),
    deleteMany: method('deleteMany', sendAs('deleteMany'), deletion, keyCount),
    deleteRange: method('deleteRange', sendAs('deleteRange'), rangeDeletion, describeRangeDeletion),
    transact: method('transact', sendTransaction, toResponse.transaction, describeTransaction),
    resolveWrite: method(
      'resolveWrite',
      ({ store, call }, request) =>
        store.resolve(withOnlyTimeout(call), { ...request, kind: 'resolveWrite' }),
      ({ result }) => result,
    ),
    awaitReplication: method(
      'awaitReplication',
      ({ store, call }, request, { consistency: level }) =>
        store.resolve(withOnlyTimeout(call), { ...request, kind: 'awaitReplication', level }),
      ({ result, view }) => view.receiptOf(result),
    ),
    changes: (options) => new ChangeFeed(scope, checkOptions(shapes.changes, options)),
  };
}

/** Sends the arguments unchanged, as a request of this kind. */
function sendAs<K extends Kind>(kind: K) {
  return ({ store, call }: Target, request: RequestArguments<K>) => {
    const shorthands: Shorthands = store;
    return shorthands[kind](call.caller, request, call.options, call);
  };
}

/** Like `sendAs`, for the writes that may start a session. */
function sendWrite<K extends 'put' | 'update' | 'delete' | 'putMany'>(kind: K) {
  return (to: Target, request: RequestArguments<K>) =>
    sendAs(kind)(to, { ...request, startsSession: to.startsSession });
}

function sendIncrement(to: Target, { path, by, ...request }: RequestOf<'increment'>) {
  const edit = incrementEdit({ path, by, min: undefined, max: undefined });
  return sendWrite('update')(to, { ...request, changes: [edit] });
}

function sendTransaction(to: Target, request: RequestOf<'transact'>) {
  const { checks = [], writes = [], idempotencyKey, ticket } = request;
  return sendAs('transact')(to, { checks, writes, idempotencyKey, ticket });
}

function sendSnapshot(to: Target, { keys, hold, ticket }: RequestOf<'snapshot'>) {
  return sendAs('snapshot')(to, { keys, hold: hold ? keys : [], ticket });
}

function keyCount({ keys }: { readonly keys: readonly unknown[] }): Partial<StoreCall> {
  return { size: keys.length };
}

function pageSize({ first, last }: PageArguments): Partial<StoreCall> {
  return { size: first ?? last ?? defaultPageSize };
}

function inModel(args: FieldArguments & { readonly model: string }): Partial<StoreCall> {
  return { args: { ...args, keyspace: args.model } };
}

function linearizable(args: StoreCall['args']): Partial<StoreCall> {
  return { args: { ...args, consistency: 'LINEARIZABLE' } };
}

function describeRangeDeletion(args: ArgumentsOf<'deleteRange'>): Partial<StoreCall> {
  if ((args.prefix ?? args.from ?? args.to) !== undefined)
    return { size: args.first ?? defaultDeletionSize };
  // Otherwise a variable that is undefined by mistake would delete everything.
  const message =
    'deleteRange needs "prefix", "from" or "to". To delete every key, pass an empty prefix.';
  throw badInput(message, 'prefix');
}

function describeTransaction(args: ArgumentsOf<'transact'>): Partial<StoreCall> {
  const { checks = [], writes = [], session, timeoutMs } = args;
  const keys = [...checks, ...writes];
  const size = Math.min(keys.length, transactionLimits.keys);
  return { ...linearizable({ keys, session, timeoutMs }), size };
}

const callOptions: readonly string[] = [
  'consistency',
  'replicas',
  'session',
  'timeoutMs',
  'maxStalenessMs',
] satisfies (keyof FieldArguments)[];

/** The service layer takes these options separately, after the scope has applied its defaults. */
function withoutCallOptions<Args extends object>(args: Args): Omit<Args, keyof FieldArguments> {
  const others = Object.entries(args).filter(([name]) => !callOptions.includes(name));
  return Object.fromEntries(others) as Omit<Args, keyof FieldArguments>;
}
