import type { Cell } from '../../causality/cell.ts';
import { descendsFrom } from '../../paxos/lineage.ts';
import type { JoinOutcome } from '../../repair/join-into.ts';
import { joinInTurn } from '../../repair/join-queue.ts';
import type { ReplicaCopy } from '../../repair/read-repair.ts';
import type { StoredCell } from '../../replica/replica.ts';
import { joinedCellsOf } from '../attempt.ts';
import type { Deps } from '../deps.ts';
import { readError, type ErrorSubject } from '../errors.ts';
import { sortByHealth } from '../health-order.ts';
import { targetsFor, type PlacedKey, type Plan } from '../plan.ts';
import { remainingGroups } from '../region-quorum.ts';
import { scatter, type Round } from '../scatter.ts';

/** The delay before retrying a read that a consensus round has blocked. */
export const roundWaitMs = 5;

export interface WriteBackRequest {
  readonly key: PlacedKey;
  readonly plan: Plan;
  readonly cell: Cell;
  readonly behind: readonly ReplicaCopy[];
  readonly round: Round<StoredCell>;
}

export interface WriteBackResult {
  /** The IDs of the replicas that were updated. */
  readonly repaired: ReadonlySet<string>;
  /** Their cells after the write-back, which may be newer than the result. */
  readonly repairedCells: readonly Cell[];
}

export const nothingWritten: WriteBackResult = { repaired: new Set(), repairedCells: [] };

/**
 * Writes a read's result to lagging replicas until a quorum holds it.
 *
 * Returns undefined if a consensus round intervened and there is time to read again. That is the case when a replica
 * has promised a higher ballot (rule A), or has accepted a value that does not descend from the result.
 */
export async function writeBack(
  deps: Deps,
  args: WriteBackRequest,
): Promise<WriteBackResult | undefined> {
  const { key, plan, cell, behind, round } = args;
  const holders = round.replies.length - behind.length;
  const staleById = new Map(behind.map(({ store, stored }) => [store.id, stored]));
  const upToDate = new Set(
    round.replies
      .filter(({ target }) => !staleById.has(target.replica.id))
      .map(({ target }) => target),
  );
  const candidates = key.regions ? sortByHealth(targetsFor(plan, key.targets)) : key.targets;
  const others = candidates.filter((target) => !upToDate.has(target));
  const holderIds = Array.from(upToDate, ({ replica }) => replica.id);
  const groups = remainingGroups(plan.groups, holderIds);
  // Try the known lagging replicas first. Those that have not responded are substitutes.
  const targets = [...others].sort(
    (a, b) => Number(staleById.has(b.replica.id)) - Number(staleById.has(a.replica.id)),
  );
  // A replica whose register has diverged does not confirm the result.
  const accepts = (reply: JoinOutcome): boolean =>
    reply.status === 'joined' && descendsFrom(reply.cell, cell);
  const repair = await scatter(targets, {
    clock: deps.clock,
    plan: { need: plan.need - holders, groups, deadlineMs: plan.deadlineMs },
    initialCalls: behind.length,
    // A replica can serve reads but hang on writes.
    hedge: deps.hedging.forCall('write'),
    call: async ({ replica }) => {
      const guess = staleById.get(replica.id);
      return joinInTurn(deps.clock, replica, { ...key, cell, ...(guess ? { guess } : {}) }, plan);
    },
    accepts,
  });
  deps.metrics.repairs.inc({ kind: 'write_back', result: repair.verdict }, behind.length);
  const isOvertaken = repair.attempts.some(({ reply }) => reply && !accepts(reply));
  const leftMs = plan.deadlineMs - deps.clock.monotonicMs();
  if (repair.verdict !== 'met' && isOvertaken && leftMs > roundWaitMs) return undefined;
  if (repair.verdict !== 'met')
    throw readError(withRepair(round, repair), plan, {
      verb: 'read',
      keyspace: key.keyspace,
    } satisfies ErrorSubject);
  // A substitute that already had the result was not repaired.
  const wrote = repair.replies.filter(({ reply }) => reply?.status === 'joined' && reply.wrote);
  return {
    repaired: new Set(wrote.map(({ target }) => target.replica.id)),
    repairedCells: joinedCellsOf(repair.replies),
  };
}

/** Combines a read and its failed write-back, so that the error still counts up-to-date replicas as responses. */
function withRepair(round: Round<unknown>, repair: Round<unknown>): Round<unknown> {
  const repairAttempts = new Map(
    repair.attempts
      .filter(({ status }) => status !== 'NOT_ASKED')
      .map((attempt) => [attempt.target, attempt]),
  );
  const attempts = round.attempts.map((attempt) => repairAttempts.get(attempt.target) ?? attempt);
  return {
    ...repair,
    attempts,
    replies: attempts.filter(({ status }) => status === 'OK'),
    settled: round.settled,
  };
}
