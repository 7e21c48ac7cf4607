import { emptyCell, type Cell } from '../../causality/cell.ts';
import { candidatesOf, withFinalRanks } from '../../causality/provisional.ts';
import type { Deps } from '../deps.ts';
import type { PlacedKey, Plan } from '../plan.ts';
import { replicateCell } from '../read/read-covering.ts';
import { satisfiesGroups } from '../region-quorum.ts';
import { exchangeWithRegions, inEveryRegion } from '../unknown-outcome/every-region.ts';

/** Makes provisional LWW versions final, which releases the versions that they displaced. See causality/provisional. */

const timeoutMs = 4_000;

export function backgroundPlan({ clock }: Deps): Plan {
  const startMs = clock.monotonicMs();
  return { startMs, deadlineMs: startMs + timeoutMs, need: 1, writeBack: true };
}

/**
 * Returns a function that collects the replicas' states after a provisional write. Once a majority in each region has
 * replied, it finalizes the write in the background. If that fails, the next write to become final releases its rivals.
 */
export function finalizerOf(
  deps: Deps,
  key: PlacedKey,
  writeId: string,
): (replica: string, cell: Cell) => void {
  const replies = new Map<string, Cell>();
  let hasStarted = false;
  return (replica, reply) => {
    replies.set(replica, reply);
    if (hasStarted || !satisfiesGroups(key.regions?.each, (id) => replies.has(id))) return;
    hasStarted = true;
    const joined = [...replies.values()].reduce(key.convergence.join);
    const cell = withFinalRanks(joined, [writeId]);
    if (cell === joined) return;
    const work = replicateCell(deps, key, { plan: inEveryRegion(key, backgroundPlan(deps)), cell });
    deps.hints.track(
      work.catch((error: unknown) => deps.log.debug({ error }, 'could not finalize a write')),
    );
  };
}

/**
 * Finalizes the versions of `cell`, and returns its join with a majority in each region. Rejects with
 * QUORUM_UNAVAILABLE or READ_TIMEOUT.
 */
export async function finalizeAll(
  deps: Deps,
  key: PlacedKey,
  { plan, cell }: { plan: Plan; cell: Cell },
): Promise<Cell> {
  const cells = await exchangeWithRegions(deps, key, { plan, cell });
  const joined = cells.reduce(key.convergence.join, emptyCell);
  const final = withFinalRanks(
    joined,
    candidatesOf(cell).map(({ writeId }) => writeId),
  );
  if (final !== joined)
    await replicateCell(deps, key, { plan: inEveryRegion(key, plan), cell: final });
  return final;
}
