import { emptyCell, ordinaryPart, type Cell } from '../../causality/cell.ts';
import { joinInTurn } from '../../repair/join-queue.ts';
import { isJoined, joinedCellsOf } from '../attempt.ts';
import type { Deps } from '../deps.ts';
import { readError } from '../errors.ts';
import { planForKey, type PlacedKey, type Plan } from '../plan.ts';
import { replicateCell } from '../read/read-covering.ts';
import { scatter } from '../scatter.ts';

/** Reports whether a region can acknowledge a write to the key that a global majority lacks. */
export function hasLocalWrites(key: PlacedKey): boolean {
  return key.regions !== undefined && !key.isConsensusOnly;
}

export function inEveryRegion(key: PlacedKey, plan: Plan): Plan {
  return planForKey(key, { ...plan, scope: 'each' });
}

/**
 * Stores `cell` on a majority in each region, and brings the ordinary writes of those replicas to a global majority.
 * Every write that a region acknowledges is then either in the returned cells, or meets `cell` on its way.
 *
 * Rejects with QUORUM_UNAVAILABLE or READ_TIMEOUT.
 */
export async function exchangeWithRegions(
  deps: Deps,
  key: PlacedKey,
  { plan, cell }: { plan: Plan; cell: Cell },
): Promise<readonly Cell[]> {
  const regional = inEveryRegion(key, plan);
  const round = await scatter(key.targets, {
    clock: deps.clock,
    plan: regional,
    initialCalls: key.targets.length,
    call: ({ replica }) => joinInTurn(deps.clock, replica, { ...key, cell }, plan),
    accepts: isJoined,
  });
  if (round.verdict !== 'met')
    throw readError(round, regional, { verb: 'read', keyspace: key.keyspace });
  const cells = joinedCellsOf(round.replies);
  const joined = ordinaryPart(cells.reduce(key.convergence.join, emptyCell));
  await replicateCell(deps, key, { plan, cell: joined });
  return cells;
}
