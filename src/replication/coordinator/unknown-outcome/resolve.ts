import { emptyCell, visibleVersions, type Cell } from '../../causality/cell.ts';
import { formatDot, incarnationOf } from '../../causality/dot.ts';
import { maxFences, type SettlementTrace } from '../../causality/outcomes.ts';
import { StoreError } from '../../../base/errors.ts';
import { verdictOf, type LogEvidence } from '../../paxos/evidence.ts';
import type { Operation } from '../../paxos/proposer.ts';
import { condemn, fence, evaluateWrite, type Evaluation } from '../../paxos/settlement.ts';
import type { StoredCell } from '../../replica/replica.ts';
import type { LoggedWrites } from '../../replica/write-history.ts';
import type { ConsensusResult } from '../agreement.ts';
import { cellsOf } from '../attempt.ts';
import type { Deps } from '../deps.ts';
import { replicaTimeoutMs } from '../timeouts.ts';
import type { PlacedKey, Plan, Target } from '../plan.ts';
import { replicateCell } from '../read/read-covering.ts';
import { read } from '../read/read.ts';
import { exchangeWithRegions, hasLocalWrites, inEveryRegion } from './every-region.ts';
import { renew } from './renew.ts';
import { scatter, type Round } from '../scatter.ts';
import { withKeyPlacement } from '../topology-retry.ts';

export type Resolution = 'APPLIED' | 'SUPERSEDED' | 'NEVER';

/** The write to resolve. See causality/write-id. */
export interface UncertainWrite {
  readonly writeId: string;
  readonly sinceUs: number;
  readonly isAcknowledged?: true;
  /** Every replica whose log may contain the write, including fallbacks and replicas that have since left. */
  readonly witnesses: readonly Target[];
}

/**
 * Resolves a write in a keyspace that keeps siblings. If the write is found, it is on a majority when this returns.
 * Otherwise it is fenced permanently, and the change logs decide between SUPERSEDED and NEVER.
 *
 * Rejects like `Consensus.run`, with LIMIT_EXCEEDED if the key has reached `maxFences`, or with WRITE_UNCERTAIN if the
 * readable logs are inconclusive.
 */
export function resolveOrFence(
  deps: Deps,
  key: PlacedKey,
  { plan, uncertain }: { plan: Plan; uncertain: UncertainWrite },
): Promise<Resolution> {
  return withKeyPlacement(deps, { key, plan }, (current, currentPlan) =>
    resolveOnce(deps, current, { plan: currentPlan, uncertain }),
  );
}

async function resolveOnce(
  deps: Deps,
  key: PlacedKey,
  { plan, uncertain }: { plan: Plan; uncertain: UncertainWrite },
): Promise<Resolution> {
  const { writeId } = uncertain;
  await replicateIfPresent(deps, key, { plan, writeId });
  for (;;) {
    const round = await runAcceptedRound(deps, key, { plan, operation: evaluateWrite(writeId) });
    const evaluation = round.result;
    if (evaluation.kind === 'applied') return appliedUnlessExpired(deps, round.cell, writeId);
    if (evaluation.kind === 'superseded') return 'SUPERSEDED';
    if (evaluation.kind === 'unsure' || evaluation.kind === 'full')
      throw unresolvedError(key, uncertain, evaluation);
    const state = await condemnWrite(deps, key, { plan, writeId, evaluation, round });
    if (state === 'again') continue;
    const verdict = await writeFence(deps, key, { plan, uncertain, state });
    // The write-back takes the fence to every region, where a retry looks for it.
    if (hasLocalWrites(key)) await read(deps, key, inEveryRegion(key, plan));
    return verdict;
  }
}

export function appliedUnlessExpired(
  { clock }: Deps,
  { siblings }: Cell,
  writeId: string,
): Resolution {
  const { expiresAtMs = Infinity } =
    siblings.findLast((version) => version.writeId === writeId) ?? {};
  return expiresAtMs <= clock.nowMs() ? 'SUPERSEDED' : 'APPLIED';
}

/** Reads all reachable primaries, after any write that is committing to the row. */
export function readAfterCommits(
  deps: Deps,
  key: PlacedKey,
  plan: Plan,
): Promise<Round<StoredCell>> {
  const timeouts = key.targets.map((target) => replicaTimeoutMs(deps, target, plan));
  const deadlineMs = Math.min(deps.clock.monotonicMs() + Math.max(...timeouts), plan.deadlineMs);
  return callAll(deps, key.targets, {
    deadlineMs,
    // A prepare with ballot 0 promises nothing but takes the row lock.
    call: async ({ replica }): Promise<StoredCell> => {
      await replica.prepare(key.ref, 0, { deadlineMs });
      return replica.read(key.ref, { deadlineMs });
    },
  });
}

/** If any replica has the write, replicates it to a majority so that the round finds it. */
async function replicateIfPresent(
  deps: Deps,
  key: PlacedKey,
  { plan, writeId }: { plan: Plan; writeId: string },
): Promise<void> {
  const readRound = await readAfterCommits(deps, key, plan);
  const cells = cellsOf(readRound.replies);
  const cell = cells.reduce(key.convergence.join, emptyCell);
  // A replica that rejects this has promised a ballot, and the next round is ordered after it.
  if (isVisibleIn(cell, writeId))
    await replicateCell(deps, key, { plan, cell }).catch(() => undefined);
}

/** Renews the key's versions and condemns the write. Returns `again` if the write must be evaluated again. */
async function condemnWrite(
  deps: Deps,
  key: PlacedKey,
  args: {
    plan: Plan;
    writeId: string;
    evaluation: Extract<Evaluation, { kind: 'doubted' | 'fenced' }>;
    round: ConsensusResult<unknown>;
  },
): Promise<FenceState | 'again'> {
  const { plan, writeId, evaluation, round } = args;
  if (evaluation.kind === 'fenced') return evaluation.settlement;
  // The write reached an acceptor before the doubt did, so a read may already have returned it.
  if (round.acceptedCells.some((cell) => isVisibleIn(cell, writeId))) return 'again';
  // Use the acceptors' cells, because the round's result cell must not be stored.
  let cell = round.acceptedCells.reduce(key.convergence.join, emptyCell);
  if (hasLocalWrites(key)) {
    const cells = await exchangeWithRegions(deps, key, { plan, cell });
    if (cells.some((held) => isVisibleIn(held, writeId))) return 'again';
    cell = cells.reduce(key.convergence.join, cell);
  }
  const renewed = await renew(deps, key, { plan, cell });
  if (renewed.some((cell) => isVisibleIn(cell, writeId))) return 'again';
  const { result } = await runAcceptedRound(deps, key, { plan, operation: condemn(writeId) });
  if (result.kind === 'again') return 'again';
  return result.kind === 'fenced' ? result.settlement : { trace: result.trace };
}

interface FenceState {
  readonly trace?: SettlementTrace;
  readonly verdict?: 'SUPERSEDED' | 'NEVER';
}

/** Searches the change logs and writes the fence with their verdict. */
async function writeFence(
  deps: Deps,
  key: PlacedKey,
  { plan, uncertain, state }: { plan: Plan; uncertain: UncertainWrite; state: FenceState },
): Promise<Resolution> {
  if (state.verdict !== undefined) return state.verdict;
  if (!state.trace) throw new Error('Fenced write has no settlement trace.');
  const { verdict, missing } = await verdictFromLogs(deps, key, {
    plan,
    uncertain,
    trace: state.trace,
  });
  const operation = fence(uncertain.writeId, verdict);
  const { result } = await runAcceptedRound(deps, key, { plan, operation });
  const finalVerdict = result?.verdict ?? verdict;
  if (finalVerdict !== undefined) return finalVerdict;
  throw uncertainError(
    key,
    uncertain,
    `it is fenced and will not become visible, but it may have been applied earlier. Call resolveWrite again when ${missing}`,
  );
}

/** Derives a verdict from the change logs. If they are inconclusive, `missing` describes the logs that are needed. */
async function verdictFromLogs(
  deps: Deps,
  key: PlacedKey,
  { plan, uncertain, trace }: { plan: Plan; uncertain: UncertainWrite; trace: SettlementTrace },
): Promise<{ verdict: 'SUPERSEDED' | 'NEVER' | undefined; missing: string }> {
  const evidence = new Map<string, LogEvidence>();
  for (let ballots: readonly number[] = trace.line.filter((ballot) => ballot > 0); ;) {
    const evaluate = (logs: readonly LoggedWrites[]) =>
      verdictOf(uncertain, trace, [...evidence.values(), ...logs]);
    const initial = evaluate([]);
    if (initial.kind !== 'missing') return { verdict: initial.kind, missing: '' };
    const enough = (logs: readonly LoggedWrites[]): boolean => evaluate(logs).kind !== 'missing';
    const logs = await readLogs(deps, key, { plan, uncertain, ballots, enough });
    const before = evidence.size;
    const versionsBefore = countVersions(evidence);
    for (const log of logs) addEvidence(evidence, log);
    const verdict = evaluate([]);
    if (verdict.kind !== 'missing') return { verdict: verdict.kind, missing: '' };
    // Query again if the responses revealed older ballots.
    const hasNewEvidence = evidence.size > before || countVersions(evidence) > versionsBefore;
    if (!hasNewEvidence || verdict.ballots.length === 0)
      return { verdict: undefined, missing: describeMissingLogs(verdict, uncertain) };
    ballots = verdict.ballots;
  }
}

/** Reads the witnesses' change logs until `enough` is satisfied or half of the remaining time has passed. */
export async function readLogs(
  deps: Deps,
  key: PlacedKey,
  args: {
    plan: Plan;
    uncertain: UncertainWrite;
    ballots: readonly number[];
    enough?: (logs: readonly LoggedWrites[]) => boolean;
  },
): Promise<readonly LoggedWrites[]> {
  const { plan, uncertain, ballots, enough } = args;
  const { writeId, sinceUs } = uncertain;
  const nowMs = deps.clock.monotonicMs();
  const deadlineMs = nowMs + (plan.deadlineMs - nowMs) / 2;
  const round = await callAll(deps, uncertain.witnesses, {
    deadlineMs,
    call: ({ replica }) => replica.history(key.ref, { writeId, sinceUs, ballots }, { deadlineMs }),
    ...(enough ? { enough } : {}),
  });
  return round.replies.flatMap(({ reply }) => reply ?? []);
}

function addEvidence(evidence: Map<string, LogEvidence>, log: LoggedWrites): void {
  const previous = evidence.get(log.incarnation);
  const versions = new Map(
    [...(previous?.versions ?? []), ...log.versions].map((version) => [
      formatDot(version.dot),
      version,
    ]),
  );
  evidence.set(log.incarnation, {
    incarnation: log.incarnation,
    complete: log.complete || previous?.complete === true,
    versions: [...versions.values()],
  });
}

function countVersions(evidence: ReadonlyMap<string, LogEvidence>): number {
  return [...evidence.values()].reduce((sum, { versions }) => sum + versions.length, 0);
}

function describeMissingLogs(
  { actors, ballots }: Extract<ReturnType<typeof verdictOf>, { kind: 'missing' }>,
  { witnesses }: UncertainWrite,
): string {
  const names = actors.map(
    (actor) =>
      witnesses.find(({ replica }) => replica.incarnation === incarnationOf(actor))?.replica.id ??
      actor,
  );
  if (names.length > 0)
    return `the change log of ${names.join(', ')} can be read back to the time of the write`;
  return `the change log of a replica that accepted ballot ${ballots.join(', ')} can be read`;
}

/** Calls every target, and waits until all have responded, `enough` is satisfied, or the deadline passes. */
export function callAll<T>(
  { clock }: Deps,
  targets: readonly Target[],
  args: {
    deadlineMs: number;
    call: (target: Target) => Promise<T>;
    enough?: (replies: readonly T[]) => boolean;
  },
): Promise<Round<T>> {
  const { deadlineMs, call, enough = () => false } = args;
  const plan = { need: targets.length + 1, deadlineMs };
  return scatter(targets, { clock, plan, initialCalls: targets.length, call, enough });
}

/** Runs a round with a forced accept, so that the state it found ends up on a majority. */
function runAcceptedRound<Result>(
  { consensus }: Deps,
  key: PlacedKey,
  args: { plan: Plan; operation: Operation<Result> },
) {
  return consensus.run(key, { ...args, alwaysAccepts: true });
}

function isVisibleIn(cell: Cell, writeId: string): boolean {
  return visibleVersions(cell).some((sibling) => sibling.writeId === writeId);
}

function unresolvedError(
  key: PlacedKey,
  uncertain: UncertainWrite,
  { kind }: Extract<Evaluation, { kind: 'unsure' | 'full' }>,
): StoreError {
  if (kind === 'full')
    return new StoreError(
      'LIMIT_EXCEEDED',
      `Cannot resolve the write to keyspace "${key.keyspace}": the key has reached the limit of ${maxFences} fenced writes.`,
      { outcome: 'UNKNOWN', writeId: uncertain.writeId },
    );
  return uncertainError(
    key,
    uncertain,
    'another gateway started to fence it, and the result of that round is unknown. Call resolveWrite again when more replicas are reachable',
  );
}

export function uncertainError(
  { keyspace }: PlacedKey,
  { writeId }: UncertainWrite,
  reason: string,
): StoreError {
  return new StoreError(
    'WRITE_UNCERTAIN',
    `The outcome of the write to keyspace "${keyspace}" is still unknown: ${reason}.`,
    { writeId },
  );
}
