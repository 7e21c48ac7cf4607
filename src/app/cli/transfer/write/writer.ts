/** Writes the keys of an import, a seed or a revert, and finds out what became of each write. */
import type { Clock } from '../../../../base/runtime/clock.ts';
import { isStored, storedVersions, ttlOf, type Version } from '../import/versions.ts';
import type { Notify } from '../notices.ts';
import { excerpt } from '../row.ts';
import { readStates } from '../stored-keys.ts';
import { retryDelay, retryTimeoutMs } from '../transient-errors.ts';
import {
  isDeletion,
  sendTogether,
  sendWrites,
  type Failure,
  type Outcome,
  type Write,
} from './send-writes.ts';

export interface WriterContext {
  readonly clock: Clock;
  readonly notify?: Notify;
  /** Called when a request fails and will be retried. */
  readonly onRejected?: () => void;
  /** If true, the writes are one transaction. Otherwise they must have the same destination. */
  readonly isAtomic?: boolean | undefined;
  /** If true, the keys were read long ago, so a write that cannot be conditional reads its key again first. */
  readonly hasOldReads?: boolean;
}

/** `kept` and `conflicts` mean that another client has changed the key, to the wanted value or to another. */
export type WriteResult = 'written' | 'kept' | 'conflicts' | 'unknown';

export interface Ledger {
  /** The latest result of each write. One that certainly was not applied has none. */
  readonly results: Map<Version, WriteResult>;
  readonly errors: Error[];
}

/** An unfinished write. `isUncertain` is true if an earlier attempt may have been applied. */
interface Pending extends Write {
  readonly isUncertain?: boolean;
}

/** Attempts to make even if the gateway's `retryAfterMs` exceeds the retry timeout. */
const minAttempts = 3;

/**
 * Retries until every write has an outcome, or a minute has passed without progress. A retry reuses the context and the
 * idempotency key, so it is applied once and never replaces another client's write. Never rejects.
 */
export async function writeAll(writes: readonly Write[], context: WriterContext): Promise<Ledger> {
  const { clock, hasOldReads, onRejected } = context;
  const ledger: Ledger = { results: new Map(), errors: [] };
  try {
    let pending = hasOldReads ? await withoutChanged(writes, ledger, context) : writes;
    let [deadlineMs, attempts] = [clock.monotonicMs() + retryTimeoutMs, 0];
    while (pending.length > 0) {
      const { remaining, failure } = await attemptAll(pending, ledger, context);
      if (remaining.length < pending.length)
        [deadlineMs, attempts] = [clock.monotonicMs() + retryTimeoutMs, 0];
      if (!failure || remaining.length === 0) break;
      if (++attempts >= minAttempts && clock.monotonicMs() > deadlineMs) throw failure.reason;
      onRejected?.();
      await clock.sleep(retryDelay(failure.reason));
      pending = await withoutChanged(remaining, ledger, context);
    }
  } catch (error) {
    ledger.errors.push(error as Error);
  }
  return ledger;
}

async function attemptAll(
  pending: readonly Pending[],
  ledger: Ledger,
  context: WriterContext,
): Promise<{ readonly remaining: readonly Pending[]; readonly failure: Failure | undefined }> {
  const nowMs = context.clock.nowMs();
  const writes = pending.map((write) =>
    write.isUncertain ? write : { ...write, ttlSeconds: ttlOf(write.version, nowMs) },
  );
  const outcomes = await (context.isAtomic ? sendTogether(writes) : sendWrites(writes));
  const remaining = writes.slice(outcomes.length);
  const rejected: Pending[] = [];
  let failure: Failure | undefined;
  for (const [index, write] of writes.entries()) {
    const outcome = outcomes[index];
    if (!outcome) break;
    record(write, outcome, ledger);
    if (outcome.status === 'failed') {
      failure ??= outcome;
      remaining.push(prepareRetry(write, outcome, context));
    } else if (outcome.status === 'changed') rejected.push(write);
    else if (outcome.status === 'written' && outcome.metConcurrent)
      context.notify?.(
        'keys in conflict',
        write.row.line,
        `another client wrote key ${excerpt(write.row.key)} during the import. Both versions are in its siblings.`,
      );
  }
  for (const [write, current] of await readAgain(rejected, context))
    countChanged(write, current, ledger, context);
  // After a refusal, a write is retried only to learn its outcome.
  const isStopping = ledger.errors.length > 0;
  return { remaining: remaining.filter((write) => !isStopping || write.isUncertain), failure };
}

/** An unknown outcome stays in the ledger until a later attempt settles it. */
function record({ version }: Write, outcome: Outcome, { results, errors }: Ledger): void {
  if (outcome.status === 'written') results.set(version, 'written');
  else if (outcome.status !== 'changed' && outcome.isUncertain) results.set(version, 'unknown');
  if (outcome.status === 'refused' && !errors.includes(outcome.reason)) errors.push(outcome.reason);
}

function prepareRetry(write: Pending, failure: Failure, { isAtomic }: WriterContext): Pending {
  const isUncertain = write.isUncertain === true || failure.isUncertain;
  // An idempotency key needs a majority, but level ONE does not. The context alone still protects other writes.
  const lacksMajority =
    write.destination.needsOneReplica &&
    !isAtomic &&
    !isUncertain &&
    failure.code === 'QUORUM_UNAVAILABLE';
  return {
    ...write,
    isUncertain,
    idempotencyKey: lacksMajority ? undefined : write.idempotencyKey,
  };
}

async function readAgain(
  writes: readonly Pending[],
  context: WriterContext,
): Promise<ReadonlyMap<Pending, readonly Version[]>> {
  const current = new Map<Pending, readonly Version[]>();
  for (const [destination, group] of Map.groupBy(writes, (write) => write.destination)) {
    const stateOf = await readStates(
      group.map(({ row }) => row.key),
      destination,
      context,
    );
    for (const write of group) current.set(write, storedVersions(stateOf(write.row.key)));
  }
  return current;
}

/** Drops last-write-wins writes whose key another client has changed, because their later timestamp would replace it. */
async function withoutChanged(
  writes: readonly Pending[],
  ledger: Ledger,
  context: WriterContext,
): Promise<readonly Pending[]> {
  if (writes[0]?.destination.mode !== 'last-write-wins') return writes;
  return [...(await readAgain(writes, context))].flatMap(([write, current]) => {
    const isOwn = write.isUncertain === true && current[0]?.json === write.version.json;
    if (isOwn || JSON.stringify(current) === JSON.stringify(write.read.stored)) return write;
    countChanged(write, current, ledger, context);
    return [];
  });
}

function countChanged(
  write: Write,
  current: readonly Version[],
  { results }: Ledger,
  { notify, isAtomic }: WriterContext,
): void {
  const { row, version, destination } = write;
  const isKept = isStored(isDeletion(write) ? [] : [version], current, destination);
  results.set(version, isKept ? 'kept' : 'conflicts');
  if (isKept) return;
  const others = isAtomic ? ', or one that must be written with it,' : '';
  notify?.(
    'keys that another client changed',
    row.line,
    `not written, because another client changed key ${excerpt(row.key)}${others} during the import.`,
  );
}
