import { isTombstone, seenNothing, type Cell, type Seen, type Sibling } from './cell.ts';
import { compareDots, formatDot, PI, type Dot } from './dot.ts';
import { countFences } from './outcomes.ts';
import { protectedAttempts } from './record-retention.ts';
import { covers, withDot } from './version-vector.ts';

/**
 * Returns the counter for the actor's next dot. It is at least the hybrid clock, so a key that is recreated after its
 * tombstone was purged never reuses a dot.
 */
export function nextCounter(
  cell: Cell,
  seen: Seen,
  mint: { actor: string; nowUs: number },
): number {
  const highest = Math.max(cell.context.get(mint.actor) ?? 0, seen.context.get(mint.actor) ?? 0);
  return Math.max(highest + 1, mint.nowUs);
}

/** Gives the version with dot `old` a new dot, if the cell holds it. See coordinator/unknown-outcome/renew. */
export function withRenewedDot(cell: Cell, old: Dot, mint: { actor: string; nowUs: number }): Cell {
  const version = cell.siblings.find(({ dot }) => formatDot(dot) === formatDot(old));
  if (!version) return cell;
  const dot = { actor: mint.actor, counter: nextCounter(cell, seenNothing, mint) };
  const next = { ...version, dot, earlier: [...(version.earlier ?? []), old] };
  const others = cell.siblings.filter((sibling) => sibling !== version);
  const siblings = [...others, next].sort((a, b) => compareDots(a.dot, b.dot));
  return { ...cell, siblings, context: withDot(cell.context, dot) };
}

/**
 * Removes versions that were tombstones by `beforeMs`. The context still covers them, so the versions they replaced
 * cannot return.
 *
 * Consensus versions and tombstones with dependencies are retained. So is a tombstone that may have to hide another
 * version: one that it lists in `replaces`, a duplicate attempt (see `attempts`), or a renewed version that arrives
 * later under a dot that the context lacks. Renewals are covered by retaining recent tombstones, and all tombstones of
 * a key that has a settlement record.
 */
export function withoutOldTombstones(cell: Cell, beforeMs: number): Cell {
  const mayBeRenewed = countFences(cell.outcomes) > 0;
  const hidesAnother = ({ past, writtenAtUs }: Sibling): boolean =>
    past !== undefined &&
    (mayBeRenewed ||
      writtenAtUs > beforeMs * 1_000 ||
      protectedAttempts(cell.outcomes).some((dot) => covers(past, dot)));
  const isRemovable = (sibling: Sibling): boolean =>
    isTombstone(sibling, beforeMs) &&
    sibling.dot.actor !== PI &&
    !sibling.dependencies?.length &&
    !sibling.replaces?.length &&
    !hidesAnother(sibling);
  if (!cell.siblings.some(isRemovable)) return cell;
  return { ...cell, siblings: cell.siblings.filter((sibling) => !isRemovable(sibling)) };
}
