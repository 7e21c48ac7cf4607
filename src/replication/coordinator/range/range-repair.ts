import type { Cell } from '../../causality/cell.ts';
import { descendsFrom } from '../../paxos/lineage.ts';
import { joinInto } from '../../repair/join-into.ts';
import type { Replica, StoredCell } from '../../replica/replica.ts';
import type { Deps } from '../deps.ts';
import { atLeast } from '../at-least.ts';
import type { PlacedKey, Plan } from '../plan.ts';
import type { GroupQuorum } from '../region-quorum.ts';
import { unresolvedWriteIds, read } from '../read/read.ts';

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
 * Writes one key back to a quorum. Returns the cell to show and the IDs of the repaired replicas.
 *
 * If too few replicas accept it, falls back to `read`, which can use another replica, finish a consensus round or a
 * write resolution, and name the cause of a failure.
 */
export async function repairKey(
  deps: Deps,
  { key, plan, cell, behind, needed }: KeyRepair,
): Promise<{ cell: Cell; repaired: readonly string[] }> {
  const repaired: string[] = [];
  const repairedCells: Cell[] = [];
  const isBeingResolved = unresolvedWriteIds(cell, []).length > 0;
  const joins = isBeingResolved
    ? []
    : behind.map(async ({ replica, stored }) => {
        const outcome = await joinInto(replica, { ...key, cell, guess: stored }, plan);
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
  if (isRepaired && unresolvedWriteIds(cell, repairedCells).length === 0) return { cell, repaired };
  const result = await read(deps, key, plan);
  return { cell: result.cell, repaired };
}
