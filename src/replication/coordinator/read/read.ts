import { visibleVersions, type Cell } from '../../causality/cell.ts';
import { isHiddenByFence } from '../../causality/outcomes.ts';
import { uncertainWriteIds, fence, evaluateWrite } from '../../paxos/settlement.ts';
import { converge, type ReplicaCopy } from '../../repair/read-repair.ts';
import { SharedCells, type StoredCell, type Trimming } from '../../replica/replica.ts';
import { differingCells, hasCalledAll, type Comparison } from './comparison.ts';
import { DigestRead } from './digest-read.ts';
import type { Deps } from '../deps.ts';
import { readError, checkEnoughReplicas } from '../errors.ts';
import { sortByHealth } from '../health-order.ts';
import { backgroundDeadline } from '../timeouts.ts';
import { satisfiesGroups } from '../region-quorum.ts';
import { majorityPlan, targetsFor, type PlacedKey, type Plan, type Target } from '../plan.ts';
import { traced } from '../traced.ts';
import { withKeyPlacement } from '../topology-retry.ts';
import { readReceipt } from './read-receipt.ts';
import type { Receipt } from '../receipt.ts';
import { finishRound } from '../finish-round.ts';
import { cellsOf, type Attempt } from '../attempt.ts';
import { scatter, type Round } from '../scatter.ts';
import { nothingWritten, roundWaitMs, writeBack } from './write-back.ts';
import { needFullRead } from '../../causality/trimmed-cell.ts';

export interface ReadResult {
  readonly cell: Cell;
  readonly receipt: Receipt;
  /** Set if read repair compares this result with the other replicas. */
  readonly comparison?: Comparison | undefined;
}

/**
 * Reads one key by joining `plan.need` responses.
 *
 * With `writeBack`, the joined cell is on `need` replicas before it is returned. Otherwise a later read could return an
 * older value (Attiya, Bar-Noy and Dolev, "Sharing Memory Robustly in Message-Passing Systems", 1995).
 *
 * Only `need` replicas are queried, plus a hedged request if one is slow. At every level, read repair checks the others
 * in the background: after each read, or after a sample of reads under load.
 *
 * Rejects with QUORUM_UNAVAILABLE, READ_TIMEOUT or OVERLOADED.
 */
export function read(deps: Deps, key: PlacedKey, plan: Plan): Promise<ReadResult> {
  return readIf(deps, key, { plan });
}

/** With `trims`, the result is only for a reader. Responses that differ are read again in full. */
export interface QuorumReadOptions extends Trimming {
  readonly plan: Plan;
  /** Reports whether the quorum's cells are acceptable. By default, they always are. */
  readonly usable?: ((cells: readonly Cell[]) => boolean) | undefined;
}

type UnconditionalOptions = QuorumReadOptions & { readonly usable?: undefined };

/** Like `read`, but returns undefined if the quorum's cells are not `usable`. */
export function readIf(
  deps: Deps,
  key: PlacedKey,
  readOptions: UnconditionalOptions,
): Promise<ReadResult>;
export function readIf(
  deps: Deps,
  key: PlacedKey,
  readOptions: QuorumReadOptions,
): Promise<ReadResult | undefined>;
export function readIf(
  deps: Deps,
  key: PlacedKey,
  readOptions: QuorumReadOptions,
): Promise<ReadResult | undefined> {
  return traced(deps, { name: 'read', plan: readOptions.plan }, () =>
    withKeyPlacement(deps, { key, plan: readOptions.plan }, (current, plan) =>
      readOnce(deps, current, { ...readOptions, plan }),
    ),
  );
}

async function readOnce(
  deps: Deps,
  key: PlacedKey,
  readOptions: QuorumReadOptions,
  roundWaits = 0,
): Promise<ReadResult | undefined> {
  const { plan, trims } = readOptions;
  const options = { deadlineMs: plan.deadlineMs, shared: new SharedCells(), trims };
  const digestRead = plan.need > 1 ? new DigestRead(deps, [key.ref], options) : undefined;
  const round = await queryReadQuorum(deps, key, {
    plan,
    keys: 1,
    call: (target) =>
      digestRead ? digestRead.readOne(target) : target.replica.read(key.ref, options),
  });
  return completeRead(deps, key, { ...readOptions, round, roundWaits });
}

/** Queries a read quorum for one key, or for several with the same replicas. Rejects if the quorum is not met. */
export async function queryReadQuorum<T>(
  deps: Deps,
  key: PlacedKey,
  args: { plan: Plan; keys: number; call: (target: Target) => Promise<T> },
): Promise<Round<T>> {
  const { plan, keys, call } = args;
  const subject = { verb: 'read', keyspace: key.keyspace } as const;
  checkEnoughReplicas(key, { need: plan.need, groups: plan.groups }, subject);
  const preferred = plan.need === 1 ? key.lead?.nearestFirst : key.lead?.leaderFirst;
  const targets = sortByHealth(targetsFor(plan, preferred ?? key.targets), 'read');
  const round = await scatter(targets, {
    clock: deps.clock,
    plan,
    initialCalls: plan.queriesAll && plan.need > 1 ? targets.length : plan.need,
    hedge: deps.hedging.forCall('read'),
    call,
  });
  deps.metrics.quorums.inc({ kind: 'read', verdict: round.verdict }, keys);
  if (round.verdict !== 'met') throw readError(round, plan, subject);
  return round;
}

/**
 * Joins a quorum's responses, writes back if required, and schedules read repair. Returns undefined if they are not
 * `usable`.
 */
export async function completeRead(
  deps: Deps,
  key: PlacedKey,
  args: QuorumReadOptions & { round: Round<StoredCell>; roundWaits?: number },
): Promise<ReadResult | undefined> {
  const { plan, usable, round, roundWaits = 0 } = args;
  if (usable && !usable(cellsOf(round.replies))) return undefined;
  const copies = copiesOf(round.replies);
  if (needFullRead(copies)) return readOnce(deps, key, { plan, usable }, roundWaits);
  const { cell, digest, behind } = converge(copies, key.convergence);
  if (key.convergence.isLww) observeStamp(deps, cell);
  const isOnQuorum = !plan.writeBack || behind.length === 0 || isHeldByQuorum(plan, round, behind);
  const written = isOnQuorum
    ? nothingWritten
    : await writeBack(deps, { key, plan, cell, behind, round });
  // Never return a version that a running `resolveWrite` may still declare NEVER. Resolve it first.
  const unresolved =
    plan.writeBack && written ? unresolvedWriteIds(cell, written.repairedCells) : [];
  if (!written || unresolved.length > 0) {
    await waitForRound(deps, key, { plan, roundWaits, unresolved });
    return readOnce(deps, key, { plan, usable }, roundWaits + 1);
  }
  const { repaired } = written;
  const comparison = repairInBackground(deps, key, { round, repaired, digest });
  const receipt = readReceipt(deps, key, { plan, round, cell, digest, repaired });
  return { cell, receipt, comparison };
}

function isHeldByQuorum(
  plan: Plan,
  { replies }: Round<StoredCell>,
  behind: readonly ReplicaCopy[],
): boolean {
  const holds = (id: string): boolean =>
    replies.some(({ target }) => target.replica.id === id) &&
    !behind.some(({ store }) => store.id === id);
  return replies.length - behind.length >= plan.need && satisfiesGroups(plan.groups, holds);
}

/** Advances the hybrid clock, so that an LWW write after this read gets a higher stamp. */
export function observeStamp({ hybridClock }: Deps, { siblings }: Cell): void {
  for (const { dot } of siblings) hybridClock.observe(dot.counter);
}

const maxRoundWaits = 4;

/**
 * Waits for a consensus round that blocks the read. After `maxRoundWaits` waits, assumes that its proposer crashed or
 * had nothing to accept, and finishes the round. `unresolved` lists the visible writes that are being resolved.
 */
async function waitForRound(
  deps: Deps,
  key: PlacedKey,
  {
    plan,
    roundWaits,
    unresolved,
  }: { plan: Plan; roundWaits: number; unresolved: readonly string[] },
): Promise<void> {
  const { clock } = deps;
  // Across regions, that many reads could take all the time, and no request would ever finish the round.
  const isLate =
    key.regions !== undefined && clock.monotonicMs() > (plan.startMs + plan.deadlineMs) / 2;
  if (roundWaits < maxRoundWaits && !isLate) return clock.sleep(roundWaitMs);
  // On failure, the next read reports the error.
  const finished =
    unresolved.length === 0
      ? finishRound(deps, key, { plan })
      : Promise.all(unresolved.map((writeId) => finishResolution(deps, key, { plan, writeId })));
  await finished.catch(() => clock.sleep(roundWaitMs));
}

/** Completes a resolution that another gateway started and may have abandoned. */
async function finishResolution(
  { consensus }: Deps,
  key: PlacedKey,
  { plan, writeId }: { plan: Plan; writeId: string },
): Promise<void> {
  const args = { plan: majorityPlan(key, plan), alwaysAccepts: true } as const;
  const { result } = await consensus.run(key, { ...args, operation: evaluateWrite(writeId) });
  if (result.kind === 'fenced')
    await consensus.run(key, { ...args, operation: fence(writeId, undefined) });
}

/** Returns the visible writes that are or may become fenced, according to `cell` or any of `replicaCells`. */
export function unresolvedWriteIds(cell: Cell, replicaCells: readonly Cell[]): readonly string[] {
  if (!cell.outcomes && replicaCells.length === 0) return [];
  const versions = visibleVersions(cell);
  return [cell, ...replicaCells].flatMap((replicaCell) => {
    const uncertainIds = uncertainWriteIds(replicaCell);
    return versions
      .map(({ writeId }) => writeId)
      .filter((writeId) => uncertainIds.includes(writeId) || isHiddenByFence(replicaCell, writeId));
  });
}

/** Schedules read repair for lagging and late replicas and, when the budget allows, for those that were not queried. */
function repairInBackground(
  deps: Deps,
  key: PlacedKey,
  args: { round: Round<StoredCell>; repaired: ReadonlySet<string>; digest: bigint },
): Comparison | undefined {
  const { round, repaired, digest } = args;
  const queried = round.attempts.filter(({ status }) => status !== 'NOT_ASKED');
  const queriesRest =
    queried.length < round.attempts.length && deps.repair.comparisonBudget.tryTake(1);
  const agreedAlready = repaired.size === 0 && queried.every(matchesFirst);
  if (agreedAlready && !queriesRest) return hasCalledAll(round) ? Promise.resolve([]) : undefined;
  const copies = queriesRest ? readRemaining(deps, key, round) : round.settled.then(copiesOf);
  deps.repair.schedule({ ...key, settle: (above) => finishRound(deps, key, { above }) }, copies);
  // Other reads get here only if their replicas differ or are slow, which would bias the sample.
  if (!queriesRest && !hasCalledAll(round)) return undefined;
  return copies.then((all) =>
    differingCells(
      round,
      digest,
      all.map(({ stored }) => stored),
    ),
  );
}

async function readRemaining(
  deps: Deps,
  key: PlacedKey,
  { settled }: Round<StoredCell>,
): Promise<readonly ReplicaCopy[]> {
  const attempts = await settled;
  const unqueried = attempts.filter(({ status }) => status === 'NOT_ASKED');
  const late = await Promise.all(unqueried.map(({ target }) => readCopy(deps, key, target)));
  return [...copiesOf(attempts), ...late.flat()];
}

function matchesFirst(
  attempt: Attempt<StoredCell>,
  _: number,
  all: readonly Attempt<StoredCell>[],
): boolean {
  return attempt.status === 'OK' && attempt.reply?.digest === all[0]?.reply?.digest;
}

/** Excludes a suspect replica in another region, where calls would accumulate while the region is cut off. */
export function isWorthComparing({ replica, isRemote }: Target): boolean {
  return isRemote ? replica.state === 'UP' : replica.votes;
}

async function readCopy(deps: Deps, key: PlacedKey, target: Target): Promise<ReplicaCopy[]> {
  const { replica } = target;
  if (!isWorthComparing(target)) return [];
  const options = { deadlineMs: backgroundDeadline(deps, target), trims: true };
  return replica.read(key.ref, options).then(
    (stored) => [{ store: replica, stored }],
    () => [],
  );
}

export function copiesOf(attempts: readonly Attempt<StoredCell>[]): ReplicaCopy[] {
  const copies: ReplicaCopy[] = [];
  for (const { target, reply } of attempts)
    if (reply) copies.push({ store: target.replica, stored: reply });
  return copies;
}
