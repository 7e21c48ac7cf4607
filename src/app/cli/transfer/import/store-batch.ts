import { asSentence } from '../../../../base/errors.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import type { Random } from '../../../../base/runtime/random.ts';
import type { Notify } from '../notices.ts';
import { excerpt, withOptionAdvice, type Row } from '../row.ts';
import { readKeys, type StoredState } from '../stored-keys.ts';
import { retryTimeoutMs, retryTransient, retryDelay } from '../transient-errors.ts';
import { withKeptFields } from './absent-fields.ts';
import type { Batch } from './batches.ts';
import type { Destination } from './destination.ts';
import { sendWrites, type Failure, type Outcome, type Write } from './send-writes.ts';
import {
  isStored,
  latestExpiry,
  liveVersions,
  storedVersions,
  ttlOf,
  type Version,
} from './versions.ts';

export interface StoreContext extends Destination {
  /** From `--clear-expiry`: a row without an expiry removes the key's expiry instead of keeping it. */
  readonly clearsExpiry: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly notify: Notify;
  /** Called when a request fails and will be retried. */
  readonly onRejected: () => void;
}

/** The number of rows with each result. A row that certainly was not written has none of them. */
export interface Counts {
  readonly written: number;
  /** Rows that matched the stored key, so nothing was written. */
  readonly kept: number;
  readonly expired: number;
  /** Rows that were not written because another client changed the key after the import had read it. */
  readonly conflicts: number;
  /** Rows that may have been written, or of whose siblings only some were. */
  readonly unknown: number;
}

export const noCounts: Counts = { written: 0, kept: 0, expired: 0, conflicts: 0, unknown: 0 };

/** The latest result of each write, and the errors that stop the import. */
interface Ledger {
  readonly results: Map<Version, Exclude<keyof Counts, 'expired'>>;
  readonly errors: Error[];
}

/** An unfinished write. `isUncertain` is true if an earlier attempt may have been applied. */
interface Pending extends Write {
  readonly isUncertain: boolean;
}

/** Attempts to make even if the gateway's `retryAfterMs` exceeds the retry timeout. */
const minAttempts = 3;

/**
 * Makes the keys of a batch match the file. Each key is read once and, if it differs, written with the context of that
 * read. A retry reuses the context and the idempotency key, so it is applied once and never replaces another client's
 * write. Never rejects: after an error, the counts cover what has happened so far.
 */
export async function storeBatch(
  batch: Batch,
  context: StoreContext,
): Promise<{ readonly counts: Counts; readonly errors: readonly Error[] }> {
  const ledger: Ledger = { results: new Map(), errors: [] };
  const counts = { ...noCounts };
  let writesByRow: (readonly Pending[])[] = [];
  try {
    const nowMs = context.clock.nowMs();
    const live = batch.rows.filter((row) => liveVersions(row, context, nowMs).length > 0);
    counts.expired = batch.rows.length - live.length;
    const stateOf = await read(
      live.map(({ key }) => key),
      context,
    );
    writesByRow = live.map((row) => {
      const state = stateOf(row.key);
      // The kept values come from the read whose context the write carries.
      const whole = withKeptFields(row, storedVersions(state), context.shape);
      return planWrites(whole, liveVersions(whole, context, nowMs), state, context);
    });
    await writeAll(writesByRow.flat(), ledger, context);
  } catch (error) {
    ledger.errors.push(error as Error);
  }
  for (const writes of writesByRow) {
    const result = resultOfRow(writes, ledger);
    if (result) counts[result] += 1;
  }
  return { counts, errors: ledger.errors };
}

function resultOfRow(writes: readonly Write[], ledger: Ledger): keyof Counts | undefined {
  const results = writes.map(({ version }) => ledger.results.get(version));
  if (results.includes(undefined)) return results.some(Boolean) ? 'unknown' : undefined;
  return (
    (['unknown', 'conflicts', 'written'] as const).find((one) => results.includes(one)) ?? 'kept'
  );
}

async function read(
  keys: readonly string[],
  context: StoreContext,
): Promise<(key: string) => StoredState> {
  const attempt = () =>
    readKeys(keys, context).catch((error: unknown) => {
      context.onRejected();
      throw error;
    });
  const entries = keys.length === 0 ? [] : await retryTransient(context.clock, attempt);
  const states = new Map(entries.map(({ key, current }) => [key, current]));
  return (key) => {
    const state = states.get(key);
    if (!state) throw new Error(`The gateway returned no entry for the key ${excerpt(key)}.`);
    return state;
  };
}

/** Returns the writes for one row: none if the key matches it, otherwise one for each version. */
function planWrites(
  row: Row,
  versions: readonly Version[],
  read: StoredState,
  context: StoreContext,
): readonly Pending[] {
  const stored = storedVersions(read);
  const storedExpiry = latestExpiry(stored);
  // With a default TTL, a write renews the expiry instead of removing it.
  const wouldRemove =
    Number.isFinite(storedExpiry) && latestExpiry(versions) === Infinity && !context.hasDefaultTtl;
  const keepsExpiry =
    wouldRemove && !row.isPermanent && row.versions.length === 1 && !context.clearsExpiry;
  if (wouldRemove) {
    const expiry = `key ${excerpt(row.key)} (${new Date(storedExpiry).toISOString()})`;
    if (keepsExpiry)
      context.notify(
        'kept expiry times',
        row.line,
        asSentence(
          withOptionAdvice(`keeping the expiry of ${expiry}`, 'Pass --clear-expiry to remove it'),
        ),
      );
    else
      context.notify(
        'removed expiry times',
        row.line,
        `removing the expiry of ${expiry}, because the row has none.`,
      );
  }
  const wanted = keepsExpiry
    ? versions.map(({ json }) => ({ json, expiresAtMs: storedExpiry }))
    : versions;
  if (isStored(wanted, stored, context)) return [];
  return wanted.map((version) => ({
    row,
    version,
    read,
    keepsExpiry,
    ttlSeconds: undefined,
    idempotencyKey: `import-${context.random.uuid()}`,
    isUncertain: false,
  }));
}

/** Retries until every write has an outcome. Throws after a minute without progress. */
async function writeAll(
  writes: readonly Pending[],
  ledger: Ledger,
  context: StoreContext,
): Promise<void> {
  const { clock } = context;
  let pending = writes;
  let [deadlineMs, attempts] = [clock.monotonicMs() + retryTimeoutMs, 0];
  while (pending.length > 0) {
    const { remaining, failure } = await attemptAll(pending, ledger, context);
    if (remaining.length < pending.length)
      [deadlineMs, attempts] = [clock.monotonicMs() + retryTimeoutMs, 0];
    if (!failure || remaining.length === 0) break;
    if (++attempts >= minAttempts && clock.monotonicMs() > deadlineMs) throw failure.reason;
    context.onRejected();
    await clock.sleep(retryDelay(failure.reason));
    pending =
      context.mode === 'last-write-wins'
        ? await withoutChanged(remaining, ledger, context)
        : remaining;
  }
}

async function attemptAll(
  pending: readonly Pending[],
  ledger: Ledger,
  context: StoreContext,
): Promise<{ readonly remaining: readonly Pending[]; readonly failure: Failure | undefined }> {
  const nowMs = context.clock.nowMs();
  const writes = pending.map((write) =>
    write.isUncertain ? write : { ...write, ttlSeconds: ttlOf(write.version, nowMs) },
  );
  const outcomes = await sendWrites(writes, context);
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
      context.notify(
        'keys in conflict',
        write.row.line,
        `another client wrote key ${excerpt(write.row.key)} during the import. Both versions are in its siblings.`,
      );
  }
  const stateOf = await read(
    rejected.map(({ row }) => row.key),
    context,
  );
  for (const write of rejected) countChanged(write, stateOf(write.row.key), ledger, context);
  // After a refusal, a write is retried only to learn its outcome.
  const isStopping = ledger.errors.length > 0;
  return { remaining: remaining.filter((write) => write.isUncertain || !isStopping), failure };
}

/** An unknown outcome stays in the ledger until a later attempt settles it. */
function record({ version }: Write, outcome: Outcome, { results, errors }: Ledger): void {
  if (outcome.status === 'written') results.set(version, 'written');
  else if (outcome.status !== 'changed' && outcome.isUncertain) results.set(version, 'unknown');
  if (outcome.status === 'refused') errors.push(outcome.reason);
}

function prepareRetry(
  write: Pending,
  failure: Failure,
  { needsOneReplica }: StoreContext,
): Pending {
  const isUncertain = write.isUncertain || failure.isUncertain;
  // An idempotency key needs a majority, but level ONE does not. The context alone still protects other writes.
  const lacksMajority = needsOneReplica && !isUncertain && failure.code === 'QUORUM_UNAVAILABLE';
  return {
    ...write,
    isUncertain,
    idempotencyKey: lacksMajority ? undefined : write.idempotencyKey,
  };
}

/** Drops writes whose key another client has changed, because a retry's later LWW timestamp would replace it. */
async function withoutChanged(
  writes: readonly Pending[],
  ledger: Ledger,
  context: StoreContext,
): Promise<readonly Pending[]> {
  const stateOf = await read(
    writes.map(({ row }) => row.key),
    context,
  );
  return writes.filter((write) => {
    const current = stateOf(write.row.key);
    const isOwn = write.isUncertain && current.value?.text === write.version.json;
    const isUnchanged =
      current.value?.text === write.read.value?.text && current.expiresAt === write.read.expiresAt;
    if (!isOwn && !isUnchanged) countChanged(write, current, ledger, context);
    return isOwn || isUnchanged;
  });
}

function countChanged(
  { row, version }: Write,
  current: StoredState,
  ledger: Ledger,
  context: StoreContext,
): void {
  if (isStored([version], storedVersions(current), context)) {
    ledger.results.set(version, 'kept');
    return;
  }
  ledger.results.set(version, 'conflicts');
  context.notify(
    'keys that another client changed',
    row.line,
    `not written, because another client changed key ${excerpt(row.key)} during the import.`,
  );
}
