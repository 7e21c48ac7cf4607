import { StoreError } from '../../../base/errors.ts';
import { withoutBound } from '../../../data/service/call.ts';
import { isInConflict } from '../../../data/service/entry.ts';
import { requestTimes } from '../../../data/service/request/request-plan.ts';
import { toData, type Handler } from '../../../data/service/store-layer.ts';
import type {
  Call,
  Caller,
  Data,
  Entry,
  KeyWrite,
  RangeResult,
  Request,
  StoreLayer,
  Tokens,
} from '../../../data/service/store.ts';
import type { AccessDeps } from '../access-deps.ts';
import { LookupMemory, type Payer } from '../lookups/lookup-memory.ts';
import { quorumLevelOf } from '../lookups/lookup-reader.ts';
import { readableRecords } from '../readable-records.ts';
import { absentEntry, redactKeyspace, redactReceipt } from '../redact.ts';
import { TimeLimit } from '../time-limit.ts';
import { startUserRequest, type UserRequest } from '../user-request.ts';
import { countVisible } from './count-visible.ts';
import { deleteKeys, deleteVisibleRange } from './delete-keys.ts';
import { findEachVisible, findVisible } from './read-index.ts';
import { allowsKeys, checkKeys, getKey, getKeys } from './read-keys.ts';
import { readVisibleRange } from './read-range.ts';
import { Responses } from './responses.ts';
import { snapshotKeys } from './snapshot-keys.ts';
import { transactKeys } from './transact-keys.ts';
import { writeKey, writeKeys } from './write-keys.ts';
import { hasPrivateFields } from '../private-fields.ts';
import { hiddenPathOf } from '../visible-members.ts';

/** The methods that a USER may call. None passes a request through without a decision, and all others are refused. */
export type UserStore = Data & Tokens & Pick<StoreLayer, 'keyspace' | 'readableRecords'>;

type PageRequest = Request<'range' | 'find' | 'conflicts'>;

/** These may start from cached lookups, because they confirm them before they return anything. */
const readKinds = new Set<Request['kind']>([
  ...(['get', 'getEach', 'getMany'] as const),
  ...(['range', 'find', 'findEach', 'count', 'conflicts'] as const),
]);

export function createUserStore(deps: AccessDeps): UserStore {
  const { store, signer } = deps;
  return {
    ...createUserData(deps),
    // Clients need a keyspace's settings to write correctly. The schema hides its rules.
    keyspace: (caller, name, deadlineMs) =>
      respond(deps, { caller }, async () => {
        const keyspace = await store.keyspace(caller, name, deadlineMs);
        return keyspace && redactKeyspace(keyspace);
      }),
    readableRecords: (call, name) => respond(deps, call, () => readableRecords(deps, call, name)),
    joinSessions: (caller, tokens, options) =>
      respond(deps, { caller }, async (responses) =>
        responses.token(await store.joinSessions(caller, tokens, options)),
      ),
    contextOf(entry: Entry, caller: Caller) {
      // An entry that has left the user's view has no versions to replace.
      const visible = entry.cell.siblings.length === 0 ? absentEntry(entry) : entry;
      return signer.encrypt(store.contextOf(visible, caller));
    },
    signQueryCursor: (caller, scope, payload) =>
      signer.encrypt(store.signQueryCursor(caller, scope, payload)),
    openQueryCursor: (caller, scope, cursor) => store.openQueryCursor(caller, scope, cursor),
  };
}

export function notForUsers(): Promise<never> {
  const message = 'This operation is not available to the USER role.';
  return Promise.reject(new StoreError('FORBIDDEN', message));
}

function createUserData(deps: AccessDeps): Data {
  const { store } = deps;
  const get = withRules(deps, async (request, read: Request<'get'>, call, responses) => {
    const result = await getKey(request, read, call);
    if (hasPrivateFields(request))
      await responses.reveal(request, [result.entry], call.responseSize);
    return responses.entry(result);
  });
  const scan = withRules(deps, async (request, page: PageRequest, call, responses) => {
    const result = await scanVisible(request, page, call);
    if (!hasPrivateFields(request)) return responses.range(result);
    const options = { meter: call.responseSize, queries: [page] };
    return responses.range(result, (await responses.revealPages(request, [result], options))[0]);
  });
  const write = withRules(deps, async (request, intended: KeyWrite, call, responses) => {
    const result = await writeKey(request, intended, call);
    if (hasPrivateFields(request)) await responses.revealWritten(request, [result.entry]);
    return responses.write(result);
  });
  return toData({
    get,
    getEach: createGetEach(deps, get),
    getMany: withRules(deps, async (request, read, call, responses) => {
      const result = await getKeys(request, read, call);
      if (hasPrivateFields(request))
        await responses.reveal(request, result.entries, call.responseSize);
      return responses.entries(result);
    }),
    snapshot: (call, read) =>
      respond(deps, call, async (responses, memory) =>
        responses.snapshot(await snapshotKeys({ call, deps, memory, responses }, read)),
      ),
    range: scan,
    find: scan,
    findEach: withRules(deps, async (request, args, call, responses) => {
      const result = await findEachVisible(request, args, call);
      if (!hasPrivateFields(request)) return responses.pages(result);
      const options = { meter: call.responseSize, queries: args.queries };
      const pages = await responses.revealPages(request, result.pages, options);
      return responses.pages({ pages, session: result.session });
    }),
    count: withRules(deps, async (request, args, call, responses) => {
      const result = await countVisible(request, args, call);
      return result && Object.assign(responses.common(result), { counted: result.counted });
    }),
    conflicts: scan,
    put: write,
    update: write,
    delete: write,
    compareAndSet: write,
    putMany: withRules(deps, async (request, batch, call, responses) => {
      const result = await writeKeys(request, batch, call);
      if (hasPrivateFields(request))
        await responses.revealWritten(
          request,
          result.results.flatMap((item) => ('result' in item ? item.result.entry : [])),
        );
      return responses.batch(result);
    }),
    deleteMany: withRules(deps, async (request, args, call, responses) =>
      responses.deletion(await deleteKeys(request, args, call)),
    ),
    deleteRange: withRules(deps, async (request, args, call, responses) => {
      const result = await deleteVisibleRange(request, args, call);
      const endCursor = result.endCursor && responses.token(result.endCursor);
      return { ...responses.deletion(result), hasNextPage: result.hasNextPage, endCursor };
    }),
    transact: (call, args) =>
      respond(deps, call, async (responses, memory) =>
        responses.transaction(await transactKeys({ call, deps, memory, responses }, args)),
      ),
    // The write ID proves that the write was the caller's own, so it can be resolved even after access has ended.
    resolveWrite: (call, ref) =>
      respond(deps, call, (responses) => store.resolve(call, responses.verify(ref))),
    awaitReplication: (call, ref) =>
      respond(deps, call, async (responses) =>
        redactReceipt(await store.resolve(call, responses.verify(ref))),
      ),
  });
}

function createGetEach(
  deps: AccessDeps,
  get: Handler<Request<'get'>>,
): Handler<Request<'getEach'>> {
  return withRules(deps, async (request, read, call, responses) => {
    const { keys } = read;
    const readApart = () => {
      const { keyspace, omitValues, isUnlisted, prefersUnlisted } = read;
      const each = { kind: 'get', keyspace, omitValues, isUnlisted, prefersUnlisted } as const;
      const reads = keys.map((key) => get(request.remaining(call), { ...each, key }));
      return Promise.all(reads.map((one) => one.catch((error: unknown) => error as Error)));
    };
    request.sharePolls(call);
    if (!(await areReadable(request, keys).catch(() => false))) return readApart();
    const reading = deps.store.read(request.remaining(call), read).then(async (results) => {
      if (hasPrivateFields(request)) {
        const entries = results.flatMap((result) => (result instanceof Error ? [] : result.entry));
        await responses.reveal(request, entries, call.responseSize);
      }
      return results.map((result) =>
        result instanceof Error ? (responses.error(result) as Error) : responses.entry(result),
      );
    });
    return request.confirmRead(reading, () => allowsKeys(request, keys), readApart);
  });
}

async function areReadable(request: UserRequest, keys: readonly string[]): Promise<boolean> {
  return checkKeys(request, keys);
}

function scanVisible(request: UserRequest, args: PageRequest, call: Call): Promise<RangeResult> {
  if (args.kind === 'find') return findVisible(request, args, call);
  if (args.kind === 'range') return readVisibleRange(request, { args, call });
  return readVisibleRange(request, { args, call: withoutBound(call), filter: isInConflict });
}

/** Returns the number of items that extend a request's default timeout. */
function itemsOf(args: Request): number {
  if (args.kind === 'findEach' || args.kind === 'count') return args.queries.length - 1;
  return args.kind === 'putMany' ? args.items.length : 0;
}

/** Returns a handler that runs `handle` with the rules of the request's keyspace, and starts the request's timeout. */
function withRules<Args extends Extract<Request, { keyspace: string }>, Result>(
  deps: AccessDeps,
  handle: (request: UserRequest, args: Args, call: Call, responses: Responses) => Promise<Result>,
): (call: Call, args: Args) => Promise<Result> {
  return (call, args) =>
    respond(deps, call, (responses, memory) => {
      const { clock } = deps.coordinator;
      const limit = new TimeLimit(clock, requestTimes(call, clock, deps.timeouts, itemsOf(args)), {
        isForEachRead: args.kind === 'count' && call.options.timeoutMs === undefined,
      });
      const { caller, refusesStale } = call;
      const request = startUserRequest(deps, caller, args.keyspace, {
        limit,
        memory,
        refusesStale,
        writeStartMs: readKinds.has(args.kind) ? undefined : clock.monotonicMs(),
      });
      const run = (started: UserRequest) => handle(started, args, call, responses);
      return request instanceof Promise ? request.then(run) : run(request);
    });
}

async function respond<Result>(
  deps: AccessDeps,
  payer: Payer,
  work: (responses: Responses, memory: LookupMemory) => Promise<Result>,
): Promise<Result> {
  const { caller } = payer;
  const responses = new Responses(deps.signer, caller);
  const memory = new LookupMemory(deps.openWorkspace, payer);
  try {
    return await work(responses, memory);
  } catch (error) {
    const isViolation = error instanceof StoreError && error.code === 'UNIQUE_VIOLATION';
    if (!isViolation) throw responses.error(error);
    throw responses.error(error, await readableExistingKey(deps, caller, error.details));
  } finally {
    memory.release();
  }
}

/** Returns the `existingKey` of a UNIQUE_VIOLATION's details, or undefined unless the user may read that key and its index now. */
async function readableExistingKey(
  deps: AccessDeps,
  caller: Caller,
  { keyspace, index, existingKey: key }: StoreError['details'],
): Promise<string | undefined> {
  if (typeof keyspace !== 'string' || typeof key !== 'string') return undefined;
  try {
    const request = await startUserRequest(deps, caller, keyspace);
    if (hiddenPathOf(request.keyspace, index) !== undefined) return undefined;
    if (await checkKeys(request, [key])) return key;
    const level = quorumLevelOf(request.keyspace);
    const { entry } = await deps.unlimitedStore.get(caller, { keyspace, key }, { level });
    const [isVisible] = await request.checkEach([entry], () => request.allows('READ', entry));
    return isVisible ? key : undefined;
  } catch (error) {
    // A denial or a failed read must not replace the violation, because it would describe the other key.
    if (error instanceof StoreError) return undefined;
    throw error;
  }
}
