import { ballotOf } from '../../causality/cell.ts';
import { digestOf } from '../../causality/cell-codec.ts';
import { stateOf } from '../../paxos/proposer.ts';
import { holdsReservation } from '../../paxos/reservation.ts';
import { joinInto } from '../../repair/join-into.ts';
import { SharedCells, type StoredCell } from '../../replica/replica.ts';
import { sortByHealth } from '../health-order.ts';
import type { Target } from '../plan.ts';
import type { Attempt } from '../attempt.ts';
import { scatter } from '../scatter.ts';
import { hasStaleTopology } from '../topology-retry.ts';
import type { CachedCell } from '../write/cell-cache.ts';
import { planOf, type Run, type RunDeps } from './run.ts';

/** A cell that a majority holds. */
export interface ChosenState {
  readonly stored: CachedCell;
  /** True if that majority still holds the cell's reservation. */
  readonly isReserved: boolean;
  /** The replicas' promises at the time of the read. */
  readonly promised: readonly number[];
  readonly attempts: readonly Attempt<unknown>[];
}

/**
 * Reads a majority and sends lagging replicas the latest version under its existing ballot. This completes another
 * gateway's write without preempting its promises.
 *
 * Returns `overtaken` if a later ballot intervened, and `failed` if a prepare or a new placement is needed.
 */
export async function findChosen(
  deps: RunDeps,
  run: Run,
): Promise<ChosenState | 'overtaken' | 'failed'> {
  const { clock, hedging, rules } = deps;
  const { ref, lead, targets } = run.key;
  const plan = rules.catchUp ? planOf(run) : { ...planOf(run), need: 1 };
  const options = { deadlineMs: plan.deadlineMs, shared: new SharedCells() };
  const { verdict, attempts, replies } = await scatter(sortByHealth(lead?.leaderFirst ?? targets), {
    clock,
    plan,
    initialCalls: plan.need,
    hedge: hedging.forCall('read'),
    call: ({ replica }) => replica.read(ref, options),
  });
  if (verdict !== 'met') {
    run.isStale = hasStaleTopology(attempts);
    return 'failed';
  }
  const rows = new Map<Target, StoredCell>();
  for (const { target, reply } of replies) if (reply) rows.set(target, reply);
  const replicaRows = [...rows.values()];
  const cell = stateOf(replicaRows.map((row) => row.cell));
  const stored = replicaRows.find((row) => row.cell === cell) ?? { cell, digest: digestOf(cell) };
  const isReserved = replicaRows.every(({ digest }) => digest === stored.digest)
    ? replicaRows.every(holdsReservation)
    : await catchUp(deps, run, { stored, rows });
  if (typeof isReserved === 'string') return isReserved;
  return { stored, isReserved, promised: replicaRows.map(({ promised }) => promised), attempts };
}

/** Sends the cell to a majority as an accept. On success, returns whether that majority holds its reservation. */
async function catchUp(
  { clock, hedging }: RunDeps,
  run: Run,
  { stored, rows }: { stored: CachedCell; rows: ReadonlyMap<Target, StoredCell> },
): Promise<boolean | 'overtaken' | 'failed'> {
  const { ref, convergence, targets } = run.key;
  const { cell, digest } = stored;
  const plan = planOf(run);
  const others = targets.filter((target) => !rows.has(target) && target.replica.votes);
  const { verdict, attempts, replies } = await scatter([...rows.keys(), ...others], {
    clock,
    plan,
    initialCalls: rows.size,
    hedge: hedging.forCall('write'),
    rejectionGraceMs: 0,
    call: async (target) => {
      const { replica } = target;
      const guess = rows.get(target);
      if (guess?.digest === digest) return { holds: true, reserved: holdsReservation(guess) };
      const accept = { ballot: ballotOf(cell), by: replica.incarnation ?? '' };
      const request = { ref, convergence, cell, accept, guess };
      const outcome = await joinInto(replica, request, plan);
      const holds = outcome.status === 'joined';
      return { holds, reserved: holds && holdsReservation(outcome) };
    },
    accepts: ({ holds }) => holds,
  });
  if (verdict === 'met') return replies.every(({ reply }) => reply?.reserved);
  run.isStale = hasStaleTopology(attempts);
  const hasHigherPromise = [...rows.values()].some(
    (row) => row.digest !== digest && row.promised > ballotOf(cell),
  );
  return hasHigherPromise || attempts.some(({ error }) => error) ? 'failed' : 'overtaken';
}
