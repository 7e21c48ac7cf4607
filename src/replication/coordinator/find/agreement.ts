import { emptyCell, join, ordinaryPart, type Cell } from '../../causality/cell.ts';
import { digestOf } from '../../causality/cell-codec.ts';
import type { JoinOutcome } from '../../repair/join-into.ts';
import { joinInTurn } from '../../repair/join-queue.ts';
import { IndexNotReadyError } from '../../replica/replica.ts';
import { isJoined, joinedCellsOf } from '../attempt.ts';
import type { Deps } from '../deps.ts';
import { readError } from '../errors.ts';
import { sortByHealth } from '../health-order.ts';
import {
  majorityOf,
  majorityPlan,
  planForKey,
  targetsFor,
  type PlacedKey,
  type Plan,
  type Target,
} from '../plan.ts';
import { satisfiesGroups, type GroupQuorum } from '../region-quorum.ts';
import { replicateCell } from '../read/read-covering.ts';
import { groupByReplicas } from '../read/read-many.ts';
import { queryReadQuorum, read } from '../read/read.ts';
import { scatter } from '../scatter.ts';
import { withKeyPlacement } from '../topology-retry.ts';

/** The cells that a key's primaries held once they had a write. */
export interface HeldStates {
  readonly cells: readonly Cell[];
  /** The size of a majority when the cells were collected. */
  readonly majority: number;
  /** Set for a regional quorum: its conditions, and the replica of each cell. */
  readonly regional?: {
    readonly groups: readonly GroupQuorum[];
    readonly replicas: readonly string[];
  };
}

/** Returns the states that `holders` had in a round. `plan` must come from `planForKey`. */
export function heldStatesOf(
  key: PlacedKey,
  { scope, groups, staysLocal, need }: Plan,
  { cells, holders }: { cells: readonly Cell[]; holders: readonly { readonly target: Target }[] },
): HeldStates {
  if (!scope || !groups) return { cells, majority: majorityOf(key) };
  const replicas = holders.map(({ target }) => target.replica.id);
  return { cells, majority: staysLocal ? need : majorityOf(key), regional: { groups, replicas } };
}

export interface AgreementRequest {
  /** With a scope, the agreement covers the same regional majorities. */
  readonly plan: Pick<Plan, 'startMs' | 'deadlineMs' | 'scope' | 'staysLocal'>;
  /** A state that includes the write. */
  readonly cell: Cell;
  /** The responses to the write itself, which usually make further calls unnecessary. */
  readonly held?: HeldStates | undefined;
}

/**
 * Makes a write to a MERGE document visible to quorum queries of an index.
 *
 * Each replica indexes its own copy. If one holds a new assignee and another a new status, the merged document has a
 * term that neither lists. This function prevents that: once it has resolved for a set of writes, one state that
 * includes them all is on a majority.
 *
 * If a majority held the same state, nothing more is needed. Otherwise the join of their states goes to a majority,
 * followed by a read with write-back. That always suffices, however many writes overlap (docs/internals/indexes.md).
 *
 * Rejects with QUORUM_UNAVAILABLE, READ_TIMEOUT or OVERLOADED.
 */
export async function agreeOnDocument(
  deps: Deps,
  key: PlacedKey,
  request: AgreementRequest,
): Promise<void> {
  const plan = planOf(key, request.plan);
  const isSameScope = !plan.scope || !key.regions || request.held?.regional !== undefined;
  const held =
    request.held && isSameScope && isFromQuorum(request.held)
      ? request.held
      : await withKeyPlacement(deps, { key, plan }, (current, currentPlan) =>
          collectStates(deps, current, { plan: currentPlan, cell: request.cell }),
        );
  if (hasAgreed(held)) return;
  // A consensus value that was acknowledged is on a majority already, so the read finds it.
  const cell = ordinaryPart(held.cells.reduce(join, emptyCell));
  await replicateCell(deps, key, { plan, cell });
  await read(deps, key, plan);
}

/**
 * Does the same for the writes that were acknowledged before the keyspace had an index. `fenced` has the IDs of the
 * replicas that no longer accept such writes; a majority of them in each region includes every one.
 */
export async function agreeOnStoredDocuments(
  deps: Deps,
  keys: readonly PlacedKey[],
  { plan, fenced }: { plan: AgreementRequest['plan']; fenced: ReadonlySet<string> },
): Promise<void> {
  const groups = groupByReplicas(keys).map(async (group) => {
    const [first] = group;
    const refs = group.map(({ ref }) => ref);
    const scoped = first.regions ? ({ ...plan, scope: 'each' } as const) : plan;
    const groupPlan = planOf(first, scoped);
    const { replies } = await queryReadQuorum(deps, first, {
      plan: groupPlan,
      keys: group.length,
      call: ({ replica }) =>
        fenced.has(replica.id)
          ? replica.readMany(refs, { deadlineMs: plan.deadlineMs })
          : Promise.reject(new IndexNotReadyError()),
    });
    const agreements = group.map(async (key, index) => {
      const cells = replies.map(({ reply }) => reply?.[index]?.cell ?? emptyCell);
      if (hasAgreed(heldStatesOf(key, groupPlan, { cells, holders: replies }))) return;
      await agreeOnDocument(deps, key, { plan: scoped, cell: cells.reduce(join, emptyCell) });
    });
    await Promise.all(agreements);
  });
  await Promise.all(groups);
}

function planOf(key: PlacedKey, request: AgreementRequest['plan']): Plan {
  const { startMs, deadlineMs, scope, staysLocal } = request;
  const plan = { startMs, deadlineMs, need: 1, writeBack: true, scope };
  return scope && staysLocal ? planForKey(key, { ...plan, staysLocal }) : majorityPlan(key, plan);
}

/** Reports whether a majority held the same state. */
export function hasAgreed(held: HeldStates): boolean {
  const digests = held.cells.map(digestOf);
  return digests.some((digest) => isFromQuorum(held, (index) => digests[index] === digest));
}

/** Reports whether the replicas of the selected cells form a quorum. */
export function isFromQuorum(
  { cells, majority, regional }: HeldStates,
  isSelected: (index: number) => boolean = () => true,
): boolean {
  if (cells.filter((_, index) => isSelected(index)).length < majority) return false;
  const replicas = regional?.replicas.filter((_, index) => isSelected(index)) ?? [];
  return satisfiesGroups(regional?.groups, (id) => replicas.includes(id));
}

/** Returns the states of a majority, each of which includes `cell`. */
async function collectStates(
  deps: Deps,
  key: PlacedKey,
  { plan, cell }: { plan: Plan; cell: Cell },
): Promise<HeldStates> {
  const options = { deadlineMs: plan.deadlineMs };
  const stateOf = async ({ replica }: Target): Promise<JoinOutcome> => {
    const stored = await replica.read(key.ref, options);
    return digestOf(join(stored.cell, cell)) === stored.digest
      ? { status: 'joined', cell: stored.cell, wrote: false }
      : joinInTurn(deps.clock, replica, { ...key, cell, guess: stored }, options);
  };
  const round = await scatter(sortByHealth(targetsFor(plan, key.targets), 'read'), {
    clock: deps.clock,
    plan,
    initialCalls: plan.need,
    hedge: deps.hedging.forCall('write'),
    call: stateOf,
    accepts: isJoined,
  });
  if (round.verdict === 'met')
    return heldStatesOf(key, plan, { cells: joinedCellsOf(round.replies), holders: round.replies });
  const isPromised = round.attempts.some(({ reply }) => reply?.status === 'refused');
  if (!isPromised || round.verdict === 'late')
    throw readError(round, plan, { verb: 'read', keyspace: key.keyspace });
  // A consensus round blocks the cell's register. A read waits for that round, or finishes it.
  await replicateCell(deps, key, { plan, cell: ordinaryPart(cell) });
  return collectStates(deps, key, { plan, cell: (await read(deps, key, plan)).cell });
}
