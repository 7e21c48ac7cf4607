import type { Cell } from '../../causality/cell.ts';
import { isRetryableId, parseRetryableId, type WriteName } from '../../causality/write-id.ts';
import { majority } from '../../placement/quorum.ts';
import { joinInto } from '../../repair/join-into.ts';
import { ReplicaError } from '../../replica/replica.ts';
import type { LoggedWrites } from '../../replica/write-history.ts';
import { isJoined, joinedCellsOf } from '../attempt.ts';
import type { Deps } from '../deps.ts';
import { readError } from '../errors.ts';
import type { PlacedKey, Plan } from '../plan.ts';
import { satisfiesGroups } from '../region-quorum.ts';
import { scatter } from '../scatter.ts';
import { inEveryRegion } from './every-region.ts';
import { callAll, uncertainError, type UncertainWrite } from './resolve.ts';
import { retryPeriodUs } from '../../causality/record-retention.ts';

const missingLogs =
  'too few change logs can be read. Call resolveWrite again when more replicas are reachable';

/** The outcome of a write that is not the key's current value. */
export type LwwVerdict = 'SUPERSEDED' | 'NEVER';

interface FenceRequest {
  readonly plan: Plan;
  readonly name: WriteName & UncertainWrite;
  readonly fencedCell: Cell;
}

/** Fences every reachable replica, then counts the logs that contain the write. */
export async function fenceAndCountLogs(
  deps: Deps,
  key: PlacedKey,
  { plan, name, fencedCell }: FenceRequest,
): Promise<LwwVerdict> {
  const { writeId, sinceUs } = name;
  // After a topology change the key may have moved, so its current replicas' logs are not enough.
  const targets = key.epoch > 1 ? name.witnesses : key.targets;
  const minority = key.replicationFactor - majority(key.replicationFactor);
  const count = (logs: readonly LoggedWrites[]) => {
    const loggedCount = logs.filter((log) => hasLogged(log, writeId)).length;
    const notLoggedCount = logs.filter((log) => log.complete && !hasLogged(log, writeId)).length;
    if (targets.length - notLoggedCount <= minority) return 'NEVER';
    return loggedCount > minority ? 'SUPERSEDED' : undefined;
  };
  const nowMs = deps.clock.monotonicMs();
  const deadlineMs = nowMs + (plan.deadlineMs - nowMs) / 2;
  const { replies } = await callAll(deps, targets, {
    deadlineMs,
    call: async ({ replica }) => {
      if (key.targets.some((target) => target.replica === replica)) {
        const { status } = await joinInto(replica, { ...key, cell: fencedCell }, { deadlineMs });
        if (status !== 'joined')
          throw new ReplicaError('REFUSED', 'could not store the fence', false);
      }
      return replica.history(key.ref, { writeId, sinceUs, ballots: [] }, { deadlineMs });
    },
    enough: (logs) => count(logs) !== undefined,
  });
  const verdict = count(replies.flatMap(({ reply }) => reply ?? []));
  if (verdict) return verdict;
  throw uncertainError(key, name, missingLogs);
}

/** Like `fenceAndCountLogs`, for a key with regions. Returns undefined if a retry has become the current version. */
export async function fenceEveryRegion(
  deps: Deps,
  key: PlacedKey,
  { plan, name, fencedCell }: FenceRequest,
): Promise<LwwVerdict | undefined> {
  const { writeId, sinceUs } = name;
  const { id, fingerprint } = parseRetryableId(writeId);
  const regional = inEveryRegion(key, plan);
  const round = await scatter(key.targets, {
    clock: deps.clock,
    plan: regional,
    initialCalls: key.targets.length,
    call: ({ replica }) => joinInto(replica, { ...key, cell: fencedCell }, plan),
    accepts: isJoined,
  });
  if (round.verdict !== 'met')
    throw readError(round, regional, { verb: 'read', keyspace: key.keyspace });
  const cell = joinedCellsOf(round.replies).reduce(key.convergence.join);
  if (cell.siblings[0]?.writeId === writeId) return undefined;
  // An attempt that lost on arrival is in no log, but leaves its idempotency record.
  if (cell.outcomes?.get(id)?.fingerprint === fingerprint) return 'SUPERSEDED';
  if (mayHaveLostWithoutTrace(cell, name, deps.clock.nowMs())) return 'SUPERSEDED';
  const deadlineMs = (deps.clock.monotonicMs() + plan.deadlineMs) / 2;
  const logs = await callAll(deps, key.epoch > 1 ? name.witnesses : key.targets, {
    deadlineMs,
    call: ({ replica }) =>
      replica.history(key.ref, { writeId, sinceUs, ballots: [] }, { deadlineMs }),
  });
  if (logs.replies.some(({ reply }) => reply && hasLogged(reply, writeId))) return 'SUPERSEDED';
  const complete = logs.replies.flatMap(({ target, reply }) =>
    reply?.complete ? target.replica.id : [],
  );
  const isCleared = (replica: string): boolean =>
    complete.includes(replica) && round.replies.some(({ target }) => target.replica.id === replica);
  // After a topology change, the replicas that acknowledged the write may no longer be primaries.
  const hasAllLogs = key.epoch <= 1 || complete.length === logs.attempts.length;
  if (hasAllLogs && satisfiesGroups(regional.groups, isCleared)) return 'NEVER';
  throw uncertainError(key, name, missingLogs);
}

/** Reports whether a later write exists, and the record of an attempt that lost to it may have expired. */
function mayHaveLostWithoutTrace(
  { siblings: [version] }: Cell,
  { writeId, stamp }: WriteName,
  nowMs: number,
): boolean {
  if (!stamp || !version || !isRetryableId(writeId)) return false;
  return version.writtenAtUs > stamp.counter && nowMs * 1_000 > stamp.counter + retryPeriodUs;
}

function hasLogged({ versions }: LoggedWrites, writeId: string): boolean {
  return versions.some((version) => version.writeId === writeId);
}
