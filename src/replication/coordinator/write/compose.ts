import { join, visibleVersions, write, type Cell } from '../../causality/cell.ts';
import { actorOf } from '../../causality/dot.ts';
import { nextCounter, withRenewedDot, withoutOldTombstones } from '../../causality/minting.ts';
import { isFenced, isResolvedAsNever } from '../../causality/outcomes.ts';
import { charsOf } from '../../replica/guard/traffic.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { HybridClock } from '../../../base/runtime/hybrid-clock.ts';
import type { CachedCell } from './cell-cache.ts';
import { documentOrError, mergesDocuments } from './compose-document.ts';
import { isDisputed, withIdempotencyRecord, versionOf, type Change } from './change.ts';
import { wasAlwaysAbsent } from './empty-deletions.ts';
import type { Steps } from '../../../base/runtime/time-slices.ts';

/**
 * The limit on the total size of a key's concurrent values. Every write stores all of them again, and a client must be
 * able to read them within a normal timeout.
 */
export const maxSiblingChars = 16_000_000;

/** The key has reached the limit on the number or size of its siblings. Nothing was written. */
export class SiblingLimitError extends Error {
  readonly versions: number;
  readonly chars: number;

  constructor(cell: Cell) {
    super('The key has too many siblings.');
    this.versions = visibleVersions(cell).length;
    this.chars = charsOf(cell);
  }
}

export class FencedWriteError extends Error {}

/** The idempotency key was already used with different arguments. Nothing was written. */
export class IdempotencyMismatchError extends Error {}

interface QueuedChange {
  readonly change: Change;
}

/** An expired version is dropped after this delay, which exceeds any clock skew. */
const tombstoneGraceMs = 60_000;

/**
 * Applies a batch of changes to a cell, each with the replica's next dot.
 *
 * Changes that fail against this cell are returned in `rejected`, because the cell may be a stale guess.
 */
export function* compose<T extends QueuedChange>(
  { cell: start, emptied }: CachedCell,
  group: readonly T[],
  args: { incarnation: string | undefined; clock: Clock; hybridClock: HybridClock },
): Steps<{ cell: Cell; applied: T[]; rejected: [T, Error][] }> {
  const { clock, hybridClock } = args;
  const actor = actorOf(args.incarnation ?? '', emptied);
  const applied: T[] = [];
  const rejected: [T, Error][] = [];
  let cell = start;
  for (const queued of group) {
    const { change } = queued;
    if (change.renews) {
      cell = withRenewedDot(cell, change.renews, { actor, nowUs: hybridClock.tick() });
      applied.push(queued);
      continue;
    }
    if (isResolvedAsNever(cell, change.writeId)) {
      rejected.push([queued, new FencedWriteError()]);
      continue;
    }
    if (isDisputed(cell, change)) {
      rejected.push([queued, new IdempotencyMismatchError()]);
      continue;
    }
    if (hasOrdinaryRecord(cell, change)) {
      applied.push(queued);
      continue;
    }
    if (isFenced(cell, change.writeId)) {
      rejected.push([queued, new FencedWriteError()]);
      continue;
    }
    const nowUs = hybridClock.tick();
    const mint = { start, actor, nowUs, nowMs: clock.nowMs() };
    const next =
      findRefusal(cell, change) ??
      (mergesDocuments(change)
        ? yield* documentOrError(cell, change, mint)
        : versionOrLimit(cell, change, mint));
    if (next instanceof Error) rejected.push([queued, next]);
    else {
      applied.push(queued);
      const marked = markEmptyDeletion(cell, next, change);
      cell = withIdempotencyRecord(marked, change, nowUs, [actor, next.context.get(actor) ?? 0]);
    }
  }
  return { cell, applied, rejected };
}

function markEmptyDeletion(before: Cell, after: Cell, change: Change): Cell {
  const { parentState, merging, seen, writeId } = change;
  if (!parentState) return after;
  const known = join(join(before, parentState), merging?.found ?? before);
  if (!wasAlwaysAbsent(known, seen)) return after;
  const siblings = after.siblings.map((version) =>
    version.writeId === writeId ? { ...version, deletesNothing: true as const } : version,
  );
  return { ...after, siblings };
}

function findRefusal(cell: Cell, { checkCell, merging }: Change): Error | undefined {
  return checkCell?.(cell) ?? (merging?.found && checkCell?.(merging.found));
}

/** A record with a ballot does not count, because joins also retain the records of proposals that lost. */
function hasOrdinaryRecord({ outcomes }: Cell, { retryable }: Change): boolean {
  const record = retryable && outcomes?.get(retryable.id);
  return record !== undefined && record.ballot === undefined;
}

function versionOrLimit(
  cell: Cell,
  change: Change,
  { actor, nowUs, nowMs }: { actor: string; nowUs: number; nowMs: number },
): Cell | SiblingLimitError {
  const counter = nextCounter(cell, change.seen, { actor, nowUs });
  // Stops tombstones from accumulating on a key that is repeatedly deleted or expires.
  const before =
    change.value === null ? cell : withoutOldTombstones(cell, nowMs - tombstoneGraceMs);
  const next = write(before, change.seen, versionOf(change, { dot: { actor, counter }, nowUs }));
  // A full key must still accept deletions.
  const isFull = change.value !== null && exceedsLimits(cell, next, change);
  return isFull ? new SiblingLimitError(cell) : next;
}

/** The size limit applies only to a write that grows the cell, so a full key can always shrink. */
function exceedsLimits(before: Cell, next: Cell, { maxSiblings }: Change): boolean {
  if (visibleVersions(next).length > maxSiblings) return true;
  const chars = charsOf(next);
  return next.siblings.length > 1 && chars > maxSiblingChars && chars > charsOf(before);
}
