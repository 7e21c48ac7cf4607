import type { Cell } from '../../causality/cell.ts';
import { digestOf } from '../../causality/cell-codec.ts';
import type { StoredCell } from '../../replica/replica.ts';
import type { Deps } from '../deps.ts';
import { countsFor, holdersOf, reportedNeed, type PlacedKey, type Plan } from '../plan.ts';
import type { Receipt, ReplicaStatus } from '../receipt.ts';
import { createAttempt, outcomeOf, roundedMs, type Attempt } from '../attempt.ts';
import type { Round } from '../scatter.ts';

/** Includes responses that arrived during the write-back. */
export function readReceipt(
  deps: Deps,
  key: PlacedKey,
  args: {
    plan: Plan;
    round: Round<StoredCell>;
    cell: Cell;
    digest: bigint;
    repaired: ReadonlySet<string>;
  },
): Receipt {
  const { plan, round, cell, digest, repaired } = args;
  const isBehind = (reply: StoredCell): boolean => {
    if (reply.digest === digest) return false;
    const { join } = key.convergence;
    if (!cell.isTrimmed && !reply.cell.isTrimmed)
      return digestOf(join(cell, reply.cell)) === digest;
    // Without the records, a late response can be judged only by its versions.
    const own = digestOfVersions(cell);
    return digestOfVersions(reply.cell) !== own && digestOfVersions(join(cell, reply.cell)) === own;
  };
  const statusOf = ({ target, reply, status }: Attempt<StoredCell>): ReplicaStatus => {
    if (repaired.has(target.replica.id)) return 'REPAIRED';
    return reply && isBehind(reply) ? 'STALE' : status;
  };
  const replicas = round.attempts.map((attempt) => outcomeOf(attempt, statusOf(attempt)));
  if (round.attempts.length < key.targets.length)
    for (const target of key.targets)
      if (!countsFor(plan, target)) replicas.push(outcomeOf(createAttempt(target)));
  return {
    replicationFactor: key.replicationFactor,
    holders: holdersOf(key, plan),
    required: reportedNeed(plan),
    isLocal: plan.staysLocal,
    answered: round.attempts.filter(({ reply }) => reply).length,
    stale: round.attempts.filter(({ reply }) => reply && isBehind(reply)).length,
    repaired: repaired.size,
    hinted: 0,
    replicas,
    epoch: key.epoch,
    elapsedMs: roundedMs(deps.clock.monotonicMs() - plan.startMs),
  };
}

function digestOfVersions({ siblings, context }: Cell): bigint {
  return digestOf({ siblings, context });
}
