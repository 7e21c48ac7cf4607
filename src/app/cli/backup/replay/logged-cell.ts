import { joinOutcomes, type Cell } from '../../../../replication/causality/cell.ts';
import { deletedAtMs } from '../../../../replication/causality/deleted-at.ts';

/** The states of one key that are known at a mark. */
export interface KnownStates {
  /** The key's cell in the base, joined across replicas. */
  readonly base: Cell | undefined;
  /** The last row up to the mark on each primary that was read, or undefined if it has logged none since the base. */
  readonly logged: readonly (Cell | undefined)[];
}

/** The lowest value of `repair.tombstones.graceMinutes`. */
const minGraceMs = 15 * 60_000;

/**
 * Returns the states to join for a key at a mark, in the order of `logged`.
 *
 * A log row holds the complete cell, so a replica's last row is its state. Joining all rows would be wrong, because
 * purges are not logged: a purged tombstone would hide a value that was restored later.
 *
 * The base stands in for the replicas without a row. It counts as one copy, because it may come from just one.
 */
export function statesAtMark({ base, logged }: KnownStates): readonly (Cell | undefined)[] {
  const baseIndex = logged.indexOf(undefined);
  const states = logged.map((cell, index) => (index === baseIndex ? base : cell));
  const known = states.filter((state) => state !== undefined);
  return states.map((state) => {
    if (!state || isForgotten(state, known)) return undefined;
    // The log omits most outcome records.
    return base?.outcomes ? { ...state, ...joinOutcomes(state, base, state.context) } : state;
  });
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
