import type { Clock } from '../../../base/runtime/clock.ts';
import type { Cell } from '../../causality/cell.ts';
import { descendsFrom } from '../../paxos/lineage.ts';
import { joinInTurn } from '../../repair/join-queue.ts';
import type { Replica, StoredCell } from '../../replica/replica.ts';
import { atLeast } from '../at-least.ts';
import type { PlacedKey, Plan } from '../plan.ts';
import type { GroupQuorum } from '../region-quorum.ts';
import { unresolvedWriteIds } from '../read/read.ts';

/** A key in a page on which the replicas differ. */
export interface KeyRepair {
  readonly key: PlacedKey;
  readonly plan: Plan;
  /** The join of their responses. */
  readonly cell: Cell;
  readonly behind: readonly { readonly replica: Replica; readonly stored: StoredCell }[];
  /** The conditions that repairs must still meet to reach the quorum. */
  readonly needed: readonly GroupQuorum[];
}

/**
 * Writes one key back to a quorum. Returns the IDs of the repaired replicas, and whether the cell may be shown. It may
 * not if too few replicas accept it, or one of its writes is being resolved.
 */
export async function repairKey(
  clock: Clock,
  { key, plan, cell, behind, needed }: KeyRepair,
): Promise<{ isSettled: boolean; repaired: readonly string[] }> {
  const repaired: string[] = [];
  const repairedCells: Cell[] = [];
  const isBeingResolved = unresolvedWriteIds(cell, []).length > 0;
  const joins = isBeingResolved
    ? []
    : behind.map(async ({ replica, stored }) => {
        const outcome = await joinInTurn(clock, replica, { ...key, cell, guess: stored }, plan);
        const accepts = outcome.status === 'joined' && descendsFrom(outcome.cell, cell);
        if (!accepts) return false;
        repaired.push(replica.id);
        repairedCells.push(outcome.cell);
        return true;
      });
  // A failed repair does not count. Handle it now, because a later group is awaited late or never.
  for (const join of joins) join.catch(() => undefined);
  let isRepaired = true;
  for (const { replicas, need } of needed) {
    const isInGroup = (_: unknown, index: number): boolean =>
      replicas.includes(behind[index]?.replica.id ?? '');
    if (need > 0) isRepaired &&= joins.length > 0 && (await atLeast(joins.filter(isInGroup), need));
  }
  return {
    isSettled: isRepaired && unresolvedWriteIds(cell, repairedCells).length === 0,
    repaired,
  };
}
