import type { Clock } from '../../../base/runtime/clock.ts';
import { countsFor, holdersOf, reportedNeed, type PlacedKey, type Plan } from '../plan.ts';
import type { Receipt } from '../receipt.ts';
import { regionDetail } from '../errors.ts';
import { unmetGroup } from '../region-quorum.ts';
import { outcomeOf, roundedMs, type Attempt } from '../attempt.ts';

/** Returns the counts for WRITE_UNCERTAIN. They are those of one region if it lacks its majority. */
export function shortageOf(
  plan: Plan,
  acknowledgments: readonly Attempt<unknown>[],
): { required: number; acknowledged: number; region?: string } {
  const ids = acknowledgments.map(({ target }) => target.replica.id);
  const group = unmetGroup(plan.groups, (id) => ids.includes(id));
  if (!group) return { required: plan.need, acknowledged: ids.length };
  const acknowledged = ids.filter((id) => group.replicas.includes(id)).length;
  return { required: group.need, acknowledged, ...regionDetail(group.region) };
}

export function writeReceipt(
  clock: Clock,
  key: PlacedKey,
  { plan, attempts }: { plan: Plan; attempts: readonly Attempt<unknown>[] },
): Receipt {
  return {
    replicationFactor: key.replicationFactor,
    holders: holdersOf(key, plan),
    required: reportedNeed(plan),
    isLocal: plan.staysLocal,
    answered: attempts.filter(({ status, target }) => status === 'OK' && countsFor(plan, target))
      .length,
    stale: 0,
    repaired: 0,
    hinted: attempts.filter(
      ({ target, status }) => target.role === 'primary' && status === 'HINTED',
    ).length,
    replicas: attempts.map((attempt) => outcomeOf(attempt)),
    epoch: key.epoch,
    leader: key.lead?.leader.replica.id,
    term: key.lead?.term,
    elapsedMs: roundedMs(clock.monotonicMs() - plan.startMs),
  };
}
