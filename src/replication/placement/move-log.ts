import { isDeepStrictEqual } from 'node:util';
import type { KeyBounds } from './key-bounds.ts';
import { compareKeys } from './key-order.ts';
import { isEmpty, partitionByKeys, type KeyRange } from './key-range.ts';
import type { Topology } from './membership.ts';

/** Keys of one keyspace that changed replicas. */
export interface MovedKeys extends KeyBounds {
  /** The keyspace's key in `Topology.ranges`. */
  readonly id: string;
  /** The last epoch that a step of the move started. */
  readonly epoch: number;
}

/**
 * Says which keys have moved since an epoch. Comparing two topologies cannot tell that, because keys can move away and
 * back between them.
 */
export interface MoveLog {
  /** Any key may have moved up to this epoch. A change of members raises it. */
  readonly since: number;
  /** Every later move, oldest first. A move replaces the earlier ones that it covers. */
  readonly moves: readonly MovedKeys[];
}

/** The log is part of the topology record, which every gateway reads twice a second. */
const maxMoves = 128;

/** Returns the log of the epoch after `before`, given the log of `before`. */
export function nextMoveLog(before: Topology, known: MoveLog | undefined): MoveLog {
  const log = known ?? { since: before.epoch, moves: [] };
  const { move } = before;
  const epoch = before.epoch + 1;
  if (!move || move.stage === 'FILL') return log;
  if (!isDeepStrictEqual(before.members, move.members)) return { since: epoch, moves: [] };
  const ids = Object.keys({ ...before.copies, ...before.ranges, ...move.copies, ...move.ranges });
  const added = ids.flatMap((id) => {
    const hasSameCopies = isDeepStrictEqual(before.copies?.[id], move.copies?.[id]);
    const moved = hasSameCopies ? movedBounds(before.ranges?.[id], move.ranges?.[id]) : [{}];
    return moved.map((bounds): MovedKeys => ({ id, epoch, ...bounds }));
  });
  const moves = [...log.moves.filter((old) => !added.some((one) => covers(one, old))), ...added];
  return { since: moves.at(-maxMoves - 1)?.epoch ?? log.since, moves: moves.slice(-maxMoves) };
}

/** Returns false only if no key within any of the bounds has moved after `epoch`. */
export function mayHaveMoved(
  log: MoveLog | undefined,
  epoch: number,
  { id, bounds }: { readonly id: string; readonly bounds: () => readonly KeyBounds[] },
): boolean {
  if (!log || epoch < log.since) return true;
  return log.moves.some(
    (move) =>
      move.id === id &&
      move.epoch > epoch &&
      bounds().some(({ from, to }) => !isEmpty(from, move.to) && !isEmpty(move.from, to)),
  );
}

/** Returns the keys whose ring point differs. A keyspace without ranges on one side moves as a whole. */
function movedBounds(
  old: readonly KeyRange[] | undefined,
  next: readonly KeyRange[] | undefined,
): readonly KeyBounds[] {
  if (isDeepStrictEqual(old, next)) return [];
  if (!old?.length || !next?.length) return [{}];
  const [oldPoint, nextPoint] = [pointFinder(old), pointFinder(next)];
  const starts = [...new Set([...old, ...next].map(({ from }) => from))].sort(compareKeys);
  return starts.flatMap((from, index) =>
    oldPoint(from) === nextPoint(from) ? [] : [{ from, to: starts[index + 1] }],
  );
}

function pointFinder(ranges: readonly KeyRange[]): (key: string) => number | undefined {
  const { partitionOf } = partitionByKeys(ranges.slice(1).map(({ from }) => from));
  return (key) => ranges[partitionOf(key)]?.point;
}

function covers({ id, from = '', to }: MovedKeys, other: MovedKeys): boolean {
  if (id !== other.id || compareKeys(from, other.from ?? '') > 0) return false;
  return to === undefined || (other.to !== undefined && compareKeys(other.to, to) <= 0);
}
