import { StoreError } from '../../errors.ts';
import { isInConflict } from '../../service/entry.ts';
import type { Caller, ConsistencyOptions, Store, Transactions } from '../../service/store.ts';
import type { AccessDeps } from '../access-deps.ts';
import { absentEntry, redactKeyspace, redactReceipt } from '../redact.ts';
import { startUserRequest, type UserRequest } from '../user-request.ts';
import { withoutBound } from '../../service/cache/bound.ts';
import { deleteKeys, deleteVisibleRange } from './delete-keys.ts';
import { readableExistingKey } from './existing-key.ts';
import { findVisible } from './read-index.ts';
import { checkKeys, getKey, getKeys } from './read-keys.ts';
import { readVisibleRange } from './read-range.ts';
import { Responses } from './responses.ts';
import { snapshotKeys } from './snapshot-keys.ts';
import { transactKeys } from './transact-keys.ts';
import { compareAndSetKey, writeKey, writeKeys } from './write-keys.ts';
import { requestTimes } from '../../service/request/request-plan.ts';
import { TimeLimit } from '../time-limit.ts';
import { comparesElements } from '../../merging/edit.ts';

/** The methods that take a caller first. A new one does not compile until `createUserStore` says what a USER may do. */
export type CallerMethods = Omit<Store, 'contextOf' | 'cluster'>;

/** Returns the store as the USER role sees it. No method passes a request through without a decision. */
export function createUserStore(deps: AccessDeps): CallerMethods {
  const { store } = deps;
  return {
    ...userReads(deps),
    ...userWrites(deps),
    ...userTransactions(deps),
    // The write ID proves that the write was the caller's own, so it can be resolved even after access has ended.
    resolveWrite: (caller, args, options) =>
      respond(deps, caller, (responses) => {
        const writeId = responses.verifyWriteId(args.writeId);
        return store.resolveWrite(caller, { ...args, writeId }, options);
      }),
    awaitReplication: (caller, args, options) =>
      respond(deps, caller, async (responses) => {
        const writeId = responses.verifyWriteId(args.writeId);
        return redactReceipt(await store.awaitReplication(caller, { ...args, writeId }, options));
      }),
    joinSessions: (caller, tokens, options) =>
      respond(deps, caller, async (responses) =>
        responses.token(await store.joinSessions(caller, tokens, options)),
      ),
    // Clients need a keyspace's settings to write correctly. The schema hides its rules.
    keyspace: (caller, name) =>
      respond(deps, caller, async () => {
        const keyspace = await store.keyspace(caller, name);
        return keyspace && redactKeyspace(keyspace);
      }),
    keyspaces: notForUsers,
    copies: notForUsers,
    createKeyspace: notForUsers,
    updateKeyspace: notForUsers,
    dropKeyspace: notForUsers,
    createIndex: notForUsers,
    dropIndex: notForUsers,
    indexProgress: notForUsers,
    skippedCounts: notForUsers,
    verifyIndex: notForUsers,
    skippedKeys: notForUsers,
  };
}

export function notForUsers(): Promise<never> {
  const message = 'This operation is not available to the USER role.';
  return Promise.reject(new StoreError('FORBIDDEN', message));
}

type ReadMethods = Pick<Store, 'get' | 'getEach' | 'getMany' | 'range' | 'find' | 'conflicts'>;

function userReads(deps: AccessDeps): ReadMethods {
  const get: Store['get'] = withRules(deps, async (request, { key }, { options, responses }) =>
    responses.entry(await getKey(request, key, options)),
  );
  return {
    get,
    getEach: withRules(deps, async (request, args, { options, responses }) => {
      const { caller } = request;
      const canBatch = await areReadable(request, args.keys).catch(() => false);
      if (!canBatch) {
        const reads = args.keys.map((key) =>
          get(caller, { keyspace: args.keyspace, key }, request.remaining(options)),
        );
        return Promise.all(reads.map((read) => read.catch((error: unknown) => error as Error)));
      }
      const results = await deps.store.getEach(caller, args, request.remaining(options));
      return results.map((result) =>
        result instanceof Error ? (responses.error(result) as Error) : responses.entry(result),
      );
    }),
    getMany: withRules(deps, async (request, { keys }, { options, responses }) => {
      const result = await getKeys(request, keys, options);
      return { ...responses.common(result), entries: result.entries };
    }),
    range: withRules(deps, async (request, args, { options, responses }) =>
      responses.range(await readVisibleRange(request, { args, options })),
    ),
    find: withRules(deps, async (request, args, { options, responses }) =>
      responses.range(await findVisible(request, args, options)),
    ),
    conflicts: withRules(deps, async (request, args, { options, responses }) =>
      responses.range(
        await readVisibleRange(request, {
          args,
          options: withoutBound(options),
          filter: isInConflict,
        }),
      ),
    ),
  };
}

async function areReadable(request: UserRequest, keys: readonly string[]): Promise<boolean> {
  return checkKeys(request, keys);
}

type WriteMethods = Pick<
  Store,
  'put' | 'update' | 'delete' | 'compareAndSet' | 'putMany' | 'deleteMany' | 'deleteRange'
>;

function userWrites(deps: AccessDeps): WriteMethods {
  const { store } = deps;
  return {
    put: withRules(deps, async (request, args, { options, responses }) => {
      const written = await writeKey(request, args, (overrides) =>
        store.put(request.caller, { ...args, ...overrides }, request.remaining(options)),
      );
      return responses.write(written);
    }),
    update: withRules(deps, async (request, args, { options, responses }) => {
      const written = await writeKey(
        request,
        { ...args, value: undefined, isConditional: args.changes.some(comparesElements) },
        (overrides) =>
          store.update(request.caller, { ...args, ...overrides }, request.remaining(options)),
      );
      return responses.write(written);
    }),
    delete: withRules(deps, async (request, args, { options, responses }) => {
      const written = await writeKey(request, { ...args, value: null }, (overrides) =>
        store.delete(request.caller, { ...args, ...overrides }, request.remaining(options)),
      );
      return responses.write(written);
    }),
    compareAndSet: withRules(deps, async (request, args, { options, responses }) =>
      responses.write(await compareAndSetKey(request, args, options)),
    ),
    putMany: withRules(deps, async (request, { items }, { options, responses }) => {
      const { results, session } = await writeKeys(request, items, options);
      return {
        results: results.map((item) => responses.item(item)),
        session: responses.token(session),
      };
    }),
    deleteMany: withRules(deps, async (request, args, { options, responses }) =>
      responses.deletion(await deleteKeys(request, args, options)),
    ),
    deleteRange: withRules(deps, async (request, args, { options, responses }) => {
      const result = await deleteVisibleRange(request, args, options);
      const endCursor = result.endCursor && responses.token(result.endCursor);
      return { ...responses.deletion(result), hasNextPage: result.hasNextPage, endCursor };
    }),
  };
}

function userTransactions(deps: AccessDeps): Transactions {
  return {
    transact: (caller, args, options) =>
      respond(deps, caller, async (responses) => {
        const call = { deps, caller, options };
        return responses.transaction(await transactKeys(call, args));
      }),
    snapshot: (caller, { keys }, options) =>
      respond(deps, caller, async (responses) => {
        const result = await snapshotKeys({ deps, caller, options }, keys);
        return { ...responses.common(result), entries: result.entries };
      }),
  };
}

/** Returns the context of an entry that the user was given. One that has left their view has no versions to replace. */
export function userContextOf(
  { store, signer }: AccessDeps,
  ...[entry, caller]: Parameters<Store['contextOf']>
): string {
  const visible = entry.cell.siblings.length === 0 ? absentEntry(entry) : entry;
  return signer.encrypt(store.contextOf(visible, caller));
}

interface KeyspaceArguments {
  readonly keyspace: string;
  /** The items of a batch write, which extend the default timeout. */
  readonly items?: readonly unknown[];
}

/** Creates a store method that runs `handle` with the rules of the request's keyspace. */
function withRules<Args extends KeyspaceArguments, Result>(
  deps: AccessDeps,
  handle: (
    request: UserRequest,
    args: Args,
    call: { options: ConsistencyOptions; responses: Responses },
  ) => Promise<Result>,
): (caller: Caller, args: Args, options: ConsistencyOptions) => Promise<Result> {
  return (caller, args, options) =>
    respond(deps, caller, (responses) => {
      const { clock } = deps.coordinator;
      const times = requestTimes(options, clock, deps.timeouts, args.items?.length);
      const request = startUserRequest(deps, caller, args.keyspace, new TimeLimit(clock, times));
      const run = (started: UserRequest) => handle(started, args, { options, responses });
      return request instanceof Promise ? request.then(run) : run(request);
    });
}

async function respond<Result>(
  deps: AccessDeps,
  caller: Caller,
  work: (responses: Responses) => Promise<Result>,
): Promise<Result> {
  const responses = new Responses(deps.signer, caller);
  try {
    return await work(responses);
  } catch (error) {
    const isViolation = error instanceof StoreError && error.code === 'UNIQUE_VIOLATION';
    if (!isViolation) throw responses.error(error);
    throw responses.error(error, await readableExistingKey(deps, caller, error.details));
  }
}
