import { seenNothing, visibleVersions, type Cell } from '../../causality/cell.ts';
import { PI, type Dot } from '../../causality/dot.ts';
import { joinInto } from '../../repair/join-into.ts';
import { isJoined, joinedCellsOf } from '../attempt.ts';
import type { Deps } from '../deps.ts';
import { quorumUnavailable, readError } from '../errors.ts';
import { sortByHealth } from '../health-order.ts';
import type { Minted } from '../write/minted.ts';
import { replicaTimeoutMs } from '../timeouts.ts';
import type { PlacedKey, Plan, Target } from '../plan.ts';
import { scatter } from '../scatter.ts';

/**
 * Gives the key's visible versions new dots on a majority, before a write that may have replaced them is fenced.
 *
 * A replica that stored the write dropped the versions its writer had seen, and its context covers their dots. Joining
 * that state later would remove them everywhere while the fence hides the write, which would lose data. The new dots
 * are outside that context. Consensus versions need no renewal, because ordinary writes never remove them.
 *
 * Returns every cell it encountered, since one may contain the write. Rejects with QUORUM_UNAVAILABLE or READ_TIMEOUT;
 * a partial renewal is invisible to readers.
 */
export async function renew(
  deps: Deps,
  key: PlacedKey,
  { plan, cell }: { plan: Plan; cell: Cell },
): Promise<readonly Cell[]> {
  const dots = visibleVersions(cell).flatMap(({ dot }) => (dot.actor === PI ? [] : [dot]));
  if (dots.length === 0) return [];
  const { minted, site } = await mintRenewed(deps, key, { plan, cell, dots });
  const others = key.targets.filter((target) => target !== site);
  const round = await scatter(others, {
    clock: deps.clock,
    plan: { need: plan.need - 1, deadlineMs: plan.deadlineMs },
    initialCalls: others.length,
    call: ({ replica }) => minted.forward(replica, key.ref, plan.deadlineMs),
    accepts: isJoined,
  });
  if (round.verdict !== 'met')
    throw readError(round, plan, { verb: 'write', keyspace: key.keyspace });
  const joined = joinedCellsOf(round.replies);
  return [minted.cell, ...joined];
}

/** Renews the dots on the first replica that succeeds. A duplicate renewal on another replica is harmless. */
async function mintRenewed(
  deps: Deps,
  key: PlacedKey,
  args: { plan: Plan; cell: Cell; dots: readonly Dot[] },
): Promise<{ minted: Minted; site: Target }> {
  const { plan, cell, dots } = args;
  for (const site of sortByHealth(key.targets, 'write')) {
    const timeoutMs = replicaTimeoutMs(deps, site, plan);
    const deadlineMs = Math.min(deps.clock.monotonicMs() + timeoutMs, plan.deadlineMs);
    try {
      // A lagging replica must have the versions before it can renew them.
      const joined = await joinInto(site.replica, { ...key, cell }, { deadlineMs });
      if (joined.status !== 'joined') continue;
      // Calls made in one tick are batched.
      const renewals = dots.map((renews) =>
        deps.minter.mint(
          { replica: site.replica, ref: key.ref },
          { writeId: '', value: null, seen: seenNothing, maxSiblings: Infinity, renews },
          { applyByMs: deadlineMs, deadlineMs },
        ),
      );
      const results = await Promise.all(renewals);
      const minted = results.at(-1);
      if (minted) return { minted, site };
    } catch (error) {
      // Try the next replica, even if this one may have applied the renewal.
      deps.log.debug({ error }, 'could not renew dots on replica');
    }
  }
  throw quorumUnavailable(
    { verb: 'write', keyspace: key.keyspace },
    { required: plan.need, alive: 0, perReplica: [] },
  );
}
