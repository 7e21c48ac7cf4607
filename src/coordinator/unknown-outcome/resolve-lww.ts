import type { Cell, Sibling } from '../../causality/cell.ts';
import { settlementOf, type Settlement } from '../../causality/outcomes.ts';
import { parseRetryableId, type WriteName } from '../../causality/write-id.ts';
import { badInput } from '../../errors.ts';
import { majority } from '../../placement/quorum.ts';
import { joinInto } from '../../repair/join-into.ts';
import { ReplicaError } from '../../replica/replica.ts';
import type { LoggedWrites } from '../../replica/write-history.ts';
import { maxClockLeadUs } from '../../runtime/hybrid-clock.ts';
import { cellsOf, isJoined, joinedCellsOf } from '../attempt.ts';
import type { Deps } from '../deps.ts';
import { readError } from '../errors.ts';
import type { PlacedKey, Plan } from '../plan.ts';
import { satisfiesGroups } from '../region-quorum.ts';
import { inEveryRegion } from './every-region.ts';
import { withFence, withVerdict } from './lww-fence.ts';
import { replicateCell } from '../read/read-covering.ts';
import {
  callAll,
  readAfterCommits,
  uncertainError,
  appliedUnlessExpired,
  type UncertainWrite,
  type Resolution,
} from './resolve.ts';
import { scatter } from '../scatter.ts';
import { withKeyPlacement } from '../topology-retry.ts';

const retryDelayMs = 10;
const missingLogs =
  'too few change logs can be read. Call resolveWrite again when more replicas are reachable';

/** The outcome of a write that is not the key's current value. */
export type Verdict = 'SUPERSEDED' | 'NEVER';

interface LwwResolveRequest {
  readonly plan: Plan;
  readonly name: WriteName & UncertainWrite;
  /** Proposes a verdict, and returns the first one that any gateway proposed. */
  readonly agree: (found: Verdict) => Promise<Verdict>;
}

/**
 * Resolves a write in an LWW keyspace by fencing it with a higher stamp.
 *
 * The current version, or a tombstone, is rewritten with the stamp directly after the uncertain write's, so later
 * writes still win. Once a replica has stored this fence, the write is either in its log or never will be. Each log is
 * read only after its replica is fenced, so concurrent resolvers agree whichever replicas they reach:
 *
 * - APPLIED: a majority has the write as its current version.
 * - NEVER: a majority is fenced and has not logged the write.
 * - SUPERSEDED: too many replicas have logged it for such a majority to exist.
 *
 * A region can acknowledge a retry on its own. With regions, NEVER therefore needs such a majority in each of them, and
 * any attempt found means SUPERSEDED.
 *
 * These outcomes are stable and mutually exclusive until the key moves: its new replicas are not fenced, and a hint can
 * deliver the write. Gateways therefore also agree on the first verdict through `agree`.
 *
 * Rejects like a quorum read or `agree`, with WRITE_UNCERTAIN if the readable logs are inconclusive, or with
 * BAD_USER_INPUT if the ID lacks a stamp that is needed.
 */
export function resolveLww(
  deps: Deps,
  key: PlacedKey,
  args: LwwResolveRequest,
): Promise<Resolution> {
  return withKeyPlacement(deps, { key, plan: args.plan }, (current, plan) =>
    retryUntilResolved(deps, current, { ...args, plan }),
  );
}

async function retryUntilResolved(
  deps: Deps,
  key: PlacedKey,
  args: LwwResolveRequest,
): Promise<Resolution> {
  for (;;) {
    const resolution = await tryResolve(deps, key, args);
    if (resolution) return resolution;
    await deps.clock.sleep(retryDelayMs);
  }
}

/** Returns undefined if the write was present but was replaced while it was being replicated. */
async function tryResolve(
  deps: Deps,
  key: PlacedKey,
  { plan, name, agree }: LwwResolveRequest,
): Promise<Resolution | undefined> {
  const { writeId } = name;
  const cell = await readCurrentCell(deps, key, plan);
  const { settlement } = settlementOf(cell, writeId) ?? {};
  if (settlement?.verdict) return settlement.verdict;
  const [currentVersion] = cell.siblings;
  if (currentVersion?.writeId === writeId)
    return (await replicateAndVerify(deps, key, { plan, cell, writeId }))
      ? appliedUnlessExpired(deps, cell, writeId)
      : undefined;
  const fence: Settlement = { stage: 'fenced', ...(key.regions && { hidesNothing: true }) };
  const fencedCell = settlement
    ? cell
    : withFence(cell, { writeId, fence }, checkStamp(deps, name));
  const findVerdict = key.regions ? fenceEveryRegion : fenceAndCountLogs;
  const found = await findVerdict(deps, key, { plan, name, fencedCell });
  if (!found) return undefined;
  const verdict = await agree(found);
  await replicateCell(deps, key, { plan, cell: withVerdict(fencedCell, writeId, verdict) });
  return verdict;
}

async function readCurrentCell(deps: Deps, key: PlacedKey, plan: Plan): Promise<Cell> {
  const readRound = await readAfterCommits(deps, key, plan);
  const cells = cellsOf(readRound.replies);
  if (cells.length < plan.need)
    throw readError(readRound, plan, { verb: 'read', keyspace: key.keyspace });
  return cells.reduce(key.convergence.join);
}

/** Fences every reachable replica, then counts the logs that contain the write. */
async function fenceAndCountLogs(
  deps: Deps,
  key: PlacedKey,
  { plan, name, fencedCell }: Omit<LwwResolveRequest, 'agree'> & { fencedCell: Cell },
): Promise<Verdict> {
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
async function fenceEveryRegion(
  deps: Deps,
  key: PlacedKey,
  { plan, name, fencedCell }: Omit<LwwResolveRequest, 'agree'> & { fencedCell: Cell },
): Promise<Verdict | undefined> {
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

function hasLogged({ versions }: LoggedWrites, writeId: string): boolean {
  return versions.some((version) => version.writeId === writeId);
}

/**
 * Replicates the write to a majority and verifies that each of those replicas has it as its current version.
 *
 * A successful join is not enough: a concurrent resolver may already have fenced the replica, which then neither stores
 * nor logs the write. A replica that has the write has also logged it, so a later resolver finds that it was applied.
 */
async function replicateAndVerify(
  deps: Deps,
  key: PlacedKey,
  { plan, cell, writeId }: { plan: Plan; cell: Cell; writeId: string },
): Promise<boolean> {
  const round = await scatter(key.targets, {
    clock: deps.clock,
    plan,
    initialCalls: key.targets.length,
    call: async ({ replica }) => {
      await joinInto(replica, { ...key, cell }, plan);
      return replica.read(key.ref, plan);
    },
    accepts: (stored) => stored.cell.siblings[0]?.writeId === writeId,
  });
  return round.verdict === 'met';
}

/**
 * Rejects a missing stamp, or one more than ten minutes ahead of this gateway's clock, whose fence would beat all new
 * writes until then.
 */
function checkStamp({ clock }: Deps, { writeId, stamp }: WriteName): Sibling['dot'] {
  if (stamp && stamp.counter <= clock.nowMs() * 1_000 + maxClockLeadUs) return stamp;
  throw badInput(
    'Argument "writeId" has no valid timestamp. Pass the writeId exactly as the WRITE_UNCERTAIN error returned it.',
    'writeId',
    { value: writeId.slice(0, 64) },
  );
}
