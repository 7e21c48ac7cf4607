import {
  ballotOf,
  emptyCell,
  joinOutcomes,
  latestUs,
  type Cell,
} from '../../../../replication/causality/cell.ts';
import type { Convergence } from '../../../../replication/causality/convergence.ts';
import { deletedAtMs } from '../../../../replication/causality/deleted-at.ts';
import { includes } from '../../../../replication/causality/version-vector.ts';

/** The source of a cell that comes from the base. No replica has this ID. */
export const fromBase = '';

/** A key's cell in the base, a replica's last row of it, or a row that the replica's next one does not include. */
export interface KnownState {
  /** A replica's ID, or `fromBase`. */
  readonly source: string;
  readonly cell: Cell;
  /** When it was logged, or the time of the base. */
  readonly atMs: number;
  readonly isLast: boolean;
}

export interface KeyAtMark {
  readonly convergence: Convergence;
  /** The key's primaries whose logs were read, and since when each has been one without interruption. */
  readonly tenures: ReadonlyMap<string, number>;
}

/** The lowest value of `repair.tombstones.graceMinutes`. */
const minGraceMs = 15 * 60_000;

/** Reports whether `cell` holds or has replaced every version of `other`. */
export function hasSeenAll({ isLww, reflects }: Convergence, cell: Cell, other: Cell): boolean {
  return isLww ? reflects(cell, other.context) : includes(cell.context, other.context);
}

/** Reports whether a tombstone could have been purged between a row's last write and the time that it was logged. */
export function isLate({ cell, atMs }: Pick<KnownState, 'cell' | 'atMs'>): boolean {
  return atMs > latestUs(cell.context) / 1_000 + minGraceMs;
}

/**
 * Returns the cells of a key's primaries at a mark (docs/internals/marks.md#moves).
 *
 * A move copies rows without logging them, so the rows of former primaries and the base count too. Nothing says who
 * held those, so they go to a primary that already has the highest ballot, where they cannot feign a majority.
 */
export function statesAtMark(
  known: readonly KnownState[],
  key: KeyAtMark,
): ReadonlyMap<string, Cell> {
  const { convergence, tenures } = key;
  const kept = withoutPurged(known, key);
  const base = known.find(({ source }) => source === fromBase)?.cell;
  const states = new Map<string, Cell>();
  let holder: { readonly id: string; readonly ballot: number } | undefined;
  for (const id of tenures.keys()) {
    const cell = kept.find(({ source, isLast }) => source === id && isLast)?.cell ?? emptyCell;
    states.set(id, cell);
    if (!holder || ballotOf(cell) > holder.ballot) holder = { id, ballot: ballotOf(cell) };
  }
  if (!holder || kept.length === 0) return states;
  const all = kept.map(({ cell }) => cell).reduce((a, b) => convergence.join(a, b));
  // The log omits most outcome records.
  const outcomes = base?.outcomes && joinOutcomes(all, base, all.context);
  return states.set(holder.id, { ...all, ...outcomes });
}

/**
 * Returns the states to join. Purges are not logged, so it leaves out each tombstone that must have been purged, which
 * would hide a value that was restored later, and with it the values that it had deleted, which would come back.
 */
function withoutPurged(known: readonly KnownState[], key: KeyAtMark): readonly KnownState[] {
  const covers = (a: KnownState, b: KnownState) => hasSeenAll(key.convergence, a.cell, b.cell);
  const bypassed = known.flatMap((tombstone) => {
    const purgeableMs = (deletedAtMs(tombstone.cell) ?? Infinity) + minGraceMs;
    const untilMs = Math.max(purgeableMs, tombstone.atMs);
    const isBypassed = known.some((state) => state.atMs > untilMs && !covers(state, tombstone));
    return isBypassed ? [{ tombstone, untilMs }] : [];
  });
  const isPurged = (state: KnownState): boolean =>
    bypassed.some(({ tombstone, untilMs }) => state.atMs <= untilMs && covers(tombstone, state));
  const kept = known.filter((state) => {
    const status = statusOf(state, known, key);
    // A restore writes to all primaries, so none has followed a tombstone that one of them still shows.
    return status === 'held' || (status === 'moved' && !isPurged(state));
  });
  const cells = kept.map(({ cell }) => cell);
  return kept.filter(({ cell }) => !isForgotten(cell, cells));
}

/**
 * - `held`: a primary has had the key ever since, and has logged nothing later.
 * - `replaced`: each primary that had this state has had the key ever since, and has logged a later one.
 * - `moved`: the state may live on in a copy.
 */
function statusOf(
  { source, atMs, isLast }: KnownState,
  known: readonly KnownState[],
  { tenures }: KeyAtMark,
): 'held' | 'replaced' | 'moved' {
  const hasStayed = (id: string): boolean => (tenures.get(id) ?? Infinity) <= atMs;
  if (source !== fromBase) {
    if (!hasStayed(source)) return 'moved';
    return isLast ? 'held' : 'replaced';
  }
  const primaries = [...tenures.keys()];
  if (primaries.some((id) => hasStayed(id) && known.every((state) => state.source !== id)))
    return 'held';
  return primaries.every(hasStayed) ? 'replaced' : 'moved';
}

/** Reports whether the state is a tombstone that could have been purged before all other known versions were written. */
function isForgotten(state: Cell, states: readonly Cell[]): boolean {
  const deletedMs = deletedAtMs(state);
  if (deletedMs === undefined) return false;
  const others = states.filter((other) => deletedAtMs(other) !== deletedMs);
  const versions = others.flatMap(({ siblings }) => siblings);
  return (
    versions.length > 0 &&
    versions.every(
      ({ writtenAtUs, intent, isPlaceholder }) =>
        (isPlaceholder && intent ? intent.attemptUs : writtenAtUs) / 1_000 > deletedMs + minGraceMs,
    )
  );
}
