import {
  ballotOf,
  intentOf,
  registerOf,
  unreplacedVersions,
  type Cell,
  type Sibling,
} from '../causality/cell.ts';
import { digestOf } from '../causality/cell-codec.ts';
import { compareDots, PI } from '../causality/dot.ts';
import { withoutRecordsUpTo } from '../causality/record-retention.ts';
import { includes, withoutActor } from '../causality/version-vector.ts';

/** Reports whether two states hold the same writes. Ballots, intents and placeholders do not count. */
export function hasSameVersions(a: Cell, b: Cell): boolean {
  const [inA, inB] = [unreplacedVersions(a), unreplacedVersions(b)];
  return (
    inA.length === inB.length &&
    inA.every((version, index) => isSameVersion(version, inB[index])) &&
    includes(a.context, withoutActor(b.context, PI)) &&
    includes(b.context, withoutActor(a.context, PI))
  );
}

/** Reports whether the states differ only by consensus rounds that wrote nothing, such as a prepare or an abort. */
export function isRetag(a: Cell, b: Cell): boolean {
  return ballotOf(a) !== ballotOf(b) && hasSameVersions(a, b);
}

/**
 * Reports whether a replica's step from `before` to `after` only changes a lock, marks a version as chosen, or adds
 * idempotency records that hide nothing, as a repair does that races with their trimming.
 */
export function isLockChange(before: Cell, after: Cell): boolean {
  const mark = intentOf(before) ?? intentOf(after) ?? registerOf(after)?.isChosen;
  return (mark !== undefined && isRetag(before, after)) || addsOnlyRecords(before, after);
}

function addsOnlyRecords(before: Cell, after: Cell): boolean {
  return (
    (after.outcomes?.size ?? 0) > (before.outcomes?.size ?? 0) &&
    includes(before.context, after.context) &&
    digestOf(withoutRecordsUpTo(before, Infinity)) === digestOf(withoutRecordsUpTo(after, Infinity))
  );
}

/** Returns the cell without its lock. The result must never be written to a replica. */
export function withoutIntent(cell: Cell): Cell {
  if (!intentOf(cell)) return cell;
  return { ...cell, siblings: cell.siblings.map(({ intent: _intent, ...version }) => version) };
}

function isSameVersion(a: Sibling, b: Sibling | undefined): boolean {
  if (a.writeId !== b?.writeId || a.writtenAtUs !== b.writtenAtUs) return false;
  return (a.dot.actor === PI && b.dot.actor === PI) || compareDots(a.dot, b.dot) === 0;
}
