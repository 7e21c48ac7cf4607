import { StoreError } from '../../../base/errors.ts';
import { discardReads } from '../../../replication/replica/read-meter.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { checkCount, checkPage, maxBatchSize } from '../request/validation.ts';
import { keyspaceNotFound } from '../../metadata/keyspaces/keyspace-errors.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { levels, type LevelName } from '../../metadata/levels.ts';
import { requestTimes, type TimeoutRules } from '../request/request-plan.ts';
import { withOptions, withTimeLeft } from '../call.ts';
import type { Handler } from '../store-layer.ts';
import type {
  BatchItemResult,
  Call,
  ConsistencyOptions,
  DeleteManyResult,
  DeleteRangeArguments,
  DeleteRangeResult,
  Entry,
  KeysArguments,
  RangeResult,
  Request,
  Store,
} from '../store.ts';
import { isDecidedByOverlap, localOverlap } from './local-overlap.ts';
import { mapWithPauses } from '../../../base/runtime/pauses.ts';

export interface DeletionStore extends Pick<Store, 'keyspace' | 'contextOf'> {
  readonly read: Handler<Request<'getMany'>>;
  readonly scan: Handler<Request<'range'>>;
  readonly write: Handler<Request<'putMany'>>;
}

interface TimingDeps {
  readonly coordinator: { readonly clock: Clock };
  readonly timeouts: TimeoutRules;
  /** Lets `deleteMany` at QUORUM read within the gateway's region. */
  readonly cluster?: Cluster;
}

const initialBatchSize = 100;
/** A batch grows only as far as it fits in this fraction of the remaining time, at the previous batch's speed. */
const batchTimeFraction = 0.25;
/** No batch starts after this fraction of the timeout, which leaves time to finish the last one. */
const timeBudgetFraction = 0.5;

/**
 * Reads the keys at the write's level and deletes the versions found, like `delete` without a context. Absent keys are
 * skipped. Throws the errors of `getMany` and `putMany`.
 */
export async function deleteMany(
  store: DeletionStore,
  timing: TimingDeps,
  call: Call,
  args: KeysArguments,
): Promise<DeleteManyResult> {
  checkCount(args.keys.length, 'keys');
  const { keyspace, nextCall } = await startRequest(store, timing, call, args.keyspace);
  const keys = [...new Set(args.keys)];
  const level = readLevelFor(keyspace, call.options);
  const read = (overrides?: ConsistencyOptions) =>
    store.read(nextCall({ ...level, ...overrides }), {
      kind: 'getMany',
      keyspace: args.keyspace,
      keys,
    });
  const replicas =
    level.level === 'QUORUM' && timing.cluster ? localOverlap(keyspace, timing.cluster) : undefined;
  const nearby = replicas === undefined ? undefined : await read({ level: undefined, replicas });
  const found = nearby?.entries.every(isDecidedByOverlap) ? nearby : await read();
  return deleteEntries(store, timing, nextCall({ session: found.session }), {
    keyspace: args.keyspace,
    entries: found.entries.filter(({ live }) => live.length > 0),
  });
}

/**
 * Deletes up to `first` keys of a range, or as many as the timeout allows. The returned cursor points just before the
 * first key that was not deleted. Throws only if no key was deleted.
 *
 * Unlike `deleteMany`, it does not read within the region at QUORUM: a local range would skip keys that are deleted
 * only there.
 */
export async function deleteRange(
  store: DeletionStore,
  timing: TimingDeps,
  call: Call,
  args: DeleteRangeArguments,
): Promise<DeleteRangeResult> {
  const { first = 500, ...bounds } = args;
  checkPage(first, undefined);
  const { keyspace, nextCall, totalMs, elapsedMs } = await startRequest(
    store,
    timing,
    call,
    args.keyspace,
  );
  const level = readLevelFor(keyspace, call.options, 'range');
  let after = args.after;
  let { session } = call.options;
  let deleted = 0;
  for (let batchSize = initialBatchSize; ;) {
    const batchStartMs = elapsedMs();
    const page = { ...bounds, after, first: Math.min(batchSize, first - deleted) };
    const found = await store
      .scan(nextCall({ ...level, session }), { ...page, kind: 'range' })
      .catch(ignoreAfterProgress(deleted));
    const batch =
      found &&
      (await deleteEntries(store, timing, nextCall({ session: found.session }), {
        keyspace: args.keyspace,
        entries: found.edges.map(({ entry }) => entry),
      }).catch(ignoreAfterProgress(deleted)));
    if (!batch)
      return { deleted, failed: [], session: session ?? '', hasNextPage: true, endCursor: after };
    discardReads();
    deleted += batch.deleted;
    session = batch.session;
    const error = deleted === 0 ? batchError(batch.failed) : undefined;
    if (error) throw error;
    const hasFailures = batch.failed.length > 0;
    after = resumeCursor(found, batch.failed) ?? after;
    const hasNextPage = hasFailures || found.hasNextPage;
    const isLate = elapsedMs() >= totalMs * timeBudgetFraction;
    if (!hasNextPage || hasFailures || deleted >= first || isLate)
      return { deleted, failed: batch.failed, session, hasNextPage, endCursor: after };
    const perKeyMs = (elapsedMs() - batchStartMs) / Math.max(1, batch.deleted);
    const affordable = Math.floor(((totalMs - elapsedMs()) * batchTimeFraction) / perKeyMs);
    batchSize = Math.min(maxBatchSize, Math.max(initialBatchSize, affordable));
  }
}

/** Swallows a `StoreError` once keys have been deleted, so that the request can report its progress. */
function ignoreAfterProgress(deleted: number): (error: unknown) => undefined {
  return (error) => {
    if (deleted === 0 || !(error instanceof StoreError)) throw error;
  };
}

/** Returns the cursor just before the first key that still exists. */
function resumeCursor(
  { edges, endCursor }: RangeResult,
  failed: readonly BatchItemResult[],
): string | undefined {
  const firstFailed = edges.findIndex(({ entry }) => failed.some(({ key }) => key === entry.key));
  return firstFailed >= 0 ? edges[firstFailed - 1]?.cursor : (endCursor ?? edges.at(-1)?.cursor);
}

/** Deletes each entry with the context it was read with, so that newer versions survive. */
async function deleteEntries(
  store: DeletionStore,
  { coordinator }: TimingDeps,
  call: Call,
  args: { keyspace: string; entries: readonly Entry[] },
): Promise<DeleteManyResult> {
  const { keyspace, entries } = args;
  const signing = mapWithPauses(coordinator.clock, entries, (entry) => {
    // `overwrite` bypasses `strictContext`, because the caller passed no context to check.
    return {
      key: entry.key,
      value: null,
      context: store.contextOf(entry, call.caller),
      overwrite: true,
    };
  });
  const items = signing instanceof Promise ? await signing : signing;
  const { results, session } = await store.write(call, { kind: 'putMany', keyspace, items });
  const failed = results.filter((item) => 'error' in item);
  return { deleted: results.length - failed.length, failed, session };
}

/** Looks up the keyspace and starts the timeout that all batches share. */
async function startRequest(
  store: DeletionStore,
  { coordinator: { clock }, timeouts }: TimingDeps,
  call: Call,
  name: string,
) {
  const { startMs, deadlineMs } = requestTimes(call, clock, timeouts);
  const keyspace = await store.keyspace(call.caller, name, deadlineMs);
  if (!keyspace) throw keyspaceNotFound(name);
  // The values read here are not part of the response.
  const base: Call = { ...call, responseSize: undefined, bypassesCache: true };
  const elapsedMs = (): number => clock.monotonicMs() - startMs;
  return {
    keyspace,
    nextCall: (changes: ConsistencyOptions) =>
      withTimeLeft(withOptions(base, changes), Math.ceil(deadlineMs - clock.monotonicMs())),
    totalMs: deadlineMs - startMs,
    elapsedMs,
  };
}

/** Returns the level of the read that precedes a deletion: the write's level, raised to the minimum read level. */
export function readLevelFor(
  { defaultWriteLevel, minimumReadLevel }: Keyspace,
  { level, replicas }: ConsistencyOptions,
  path?: 'range',
): Pick<ConsistencyOptions, 'level' | 'replicas' | 'maxStalenessMs'> {
  const writeLevel: LevelName = level ?? (replicas === undefined ? defaultWriteLevel : 'QUORUM');
  const read =
    levels[writeLevel].strength < levels[minimumReadLevel].strength ? minimumReadLevel : writeLevel;
  // Ranges do not support LINEARIZABLE. The individual deletions still use it.
  const needsDowngrade =
    path === 'range' && writeLevel === 'LINEARIZABLE' && minimumReadLevel !== writeLevel;
  return {
    level: needsDowngrade ? 'QUORUM' : read,
    replicas: undefined,
    maxStalenessMs: undefined,
  };
}

/** Returns the error for a batch in which every deletion failed. An unknown outcome takes precedence. */
function batchError(failed: readonly BatchItemResult[]): StoreError | undefined {
  const items = failed.filter((item) => 'error' in item);
  const uncertain = items.find(({ error }) => error.outcome === 'UNKNOWN');
  const { error, cause } = uncertain ?? items[0] ?? {};
  const advice = cause?.details['advice'];
  // Repeating a deletion is harmless, so it is retryable despite the unknown outcome.
  const details = {
    ...(uncertain && { outcome: 'UNKNOWN', retryable: true }),
    ...(advice !== undefined && { advice }),
  };
  return error && new StoreError(error.code as StoreError['code'], error.message, details);
}
