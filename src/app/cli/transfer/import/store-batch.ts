import { asSentence } from '../../../../base/errors.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import type { Random } from '../../../../base/runtime/random.ts';
import type { Notify } from '../notices.ts';
import { excerpt, withOptionAdvice, type Row } from '../row.ts';
import { readStates, type StoredState } from '../stored-keys.ts';
import type { Write } from '../write/send-writes.ts';
import { writeAll, type Ledger } from '../write/writer.ts';
import { withKeptFields } from './absent-fields.ts';
import type { Destination } from './destination.ts';
import { isStored, latestExpiry, liveVersions, storedVersions, type Version } from './versions.ts';

export interface PlacedRow extends Row {
  readonly destination: Destination;
}

export interface StoreContext {
  readonly allowsOrphans: boolean;
  /** If true, the rows are one transaction. Otherwise they must have the same destination. */
  readonly isAtomic?: boolean;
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

/**
 * Makes the keys of a batch match the file. Each key is read once and, if it differs, written with the context of that
 * read. Never rejects: after an error, the counts cover what has happened so far.
 */
export async function storeBatch(
  rows: readonly PlacedRow[],
  context: StoreContext,
): Promise<{ readonly counts: Counts; readonly errors: readonly Error[] }> {
  const counts = { ...noCounts };
  const writesByRow: (readonly Write[])[] = [];
  try {
    const nowMs = context.clock.nowMs();
    const live = rows.filter((row) => liveVersions(row, row.destination, nowMs).length > 0);
    counts.expired = rows.length - live.length;
    for (const [destination, group] of Map.groupBy(live, (row) => row.destination)) {
      const stateOf = await readStates(
        group.map(({ key }) => key),
        destination,
        context,
      );
      for (const row of group) {
        const state = stateOf(row.key);
        // The kept values come from the read whose context the write carries.
        const whole = withKeptFields(row, storedVersions(state), destination.shape);
        writesByRow.push(
          planWrites(whole, liveVersions(whole, destination, nowMs), state, context),
        );
      }
    }
  } catch (error) {
    return { counts, errors: [error as Error] };
  }
  const ledger = await writeAll(writesByRow.flat(), context);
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

/** Returns the writes for one row: none if the key matches it, otherwise one for each version. */
function planWrites(
  row: PlacedRow,
  versions: readonly Version[],
  read: StoredState,
  context: StoreContext,
): readonly Write[] {
  const { destination } = row;
  const stored = storedVersions(read);
  const storedExpiry = latestExpiry(stored);
  // With a default TTL, a write renews the expiry instead of removing it.
  const wouldRemove =
    Number.isFinite(storedExpiry) &&
    latestExpiry(versions) === Infinity &&
    !destination.hasDefaultTtl;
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
  if (isStored(wanted, stored, destination)) return [];
  return wanted.map((version) => ({
    row,
    version,
    destination,
    read: { context: read.context, stored, siblings: read.siblings.length },
    allowsOrphans: context.allowsOrphans,
    keepsExpiry,
    idempotencyKey: `import-${context.random.uuid()}`,
  }));
}
