import { ballotTimeUs } from '../../../replication/causality/ballot.ts';
import { registerOf, type Cell } from '../../../replication/causality/cell.ts';
import { PI, type Dot } from '../../../replication/causality/dot.ts';

/** Added to write-time bounds to allow for clock skew between gateways. */
export const clockSlackUs = 1_000_000;

export function newestDotOf(cell: Cell): Dot {
  let newest: Dot = { actor: PI, counter: cell.context.get(PI) ?? 0 };
  let newestUs = 0;
  for (const { dot, writtenAtUs, isPlaceholder } of cell.siblings)
    if (dot.actor === PI && !isPlaceholder) newestUs = writtenAtUs;
  for (const [actor, counter] of cell.context) {
    if (actor === PI || counter <= newestUs) continue;
    [newest, newestUs] = [{ actor, counter }, counter];
  }
  return newest;
}

/**
 * Returns the time (µs since 1970) of the newest write that the cell has seen. Ballots are not timestamps, so consensus
 * versions use `writtenAtUs`.
 */
export function newestTimeUs(cell: Cell): number {
  let newestUs = 0;
  for (const [actor, counter] of cell.context)
    if (actor !== PI) newestUs = Math.max(newestUs, counter);
  for (const { dot, writtenAtUs, isPlaceholder } of cell.siblings)
    if (dot.actor === PI && !isPlaceholder) newestUs = Math.max(newestUs, writtenAtUs);
  return newestUs;
}

/**
 * Like `newestTimeUs`, but counts a consensus version from the last round that stored it. A transaction's write has the
 * time of its prepare, and an outage can delay its finish by any amount.
 */
export function storedAtUs(cell: Cell): number {
  const register = registerOf(cell);
  if (!register) return newestTimeUs(cell);
  // With a leader, the round's own ballot has the time of the previous round, which reserved it.
  const ballot = Math.max(register.dot.counter, register.reserves?.ballot ?? 0);
  return Math.max(newestTimeUs(cell), ballotTimeUs(ballot));
}
