import type { Cell } from '../../causality/cell.ts';
import { digestOf } from '../../causality/cell-codec.ts';
import { StoreError } from '../../../base/errors.ts';
import { Proposal } from '../../paxos/proposal.ts';
import { stateOf } from '../../paxos/proposer.ts';
import { reserve } from '../../paxos/reservation.ts';
import { ResponseDroppedError } from '../../replica/replica.ts';
import { readError } from '../errors.ts';
import { planForKey, type PlacedKey } from '../plan.ts';
import type { Round } from '../scatter.ts';
import { hasStaleTopology } from '../topology-retry.ts';
import { accept, type AcceptRequest } from './accept.ts';
import { resolveAll, rejectOperation, type PendingOperation } from './consensus-call.ts';
import { adoptLeaderTerm, cacheReservation, runAtLeader } from './leader-round.ts';
import { prepare, type PrepareReply, type Promises } from './promises.ts';
import {
  decideInSlice,
  handleAccepted,
  handleAcceptFailure,
  planOf,
  type AcceptStep,
  type Run,
  type RunDeps,
} from './run.ts';

const maxRounds = 50;
const maxRetryDelayMs = 100;
const halfAcceptedDelayMs = 12;

/**
 * Drives a `Proposal` until every operation in the group is resolved or rejected. Returns true if another gateway also
 * proposes for the key.
 */
export async function runProposal(
  deps: RunDeps,
  key: PlacedKey,
  group: readonly PendingOperation[],
  yieldsKey: boolean,
): Promise<boolean> {
  const { clock, random, rules } = deps;
  const above = group.reduce((max, pending) => Math.max(max, pending.above), 0);
  const proposal = new Proposal(group, { rules, isConsensusOnly: key.isConsensusOnly, above });
  const run: Run = { proposal, key, isStale: false, leaderAttempts: 0, yieldsKey };
  for (let round = 1; round <= maxRounds; round += 1) {
    if (!proposal.dropSettled()) return proposal.metRival;
    for (const pending of proposal.group) pending.rounds = round;
    try {
      const withoutPrepare = runWithoutPrepare(deps, run, { isFirstRound: round === 1 });
      if ((await withoutPrepare) || (await runRound(deps, run))) return proposal.metRival;
      if (run.isStale) await relocateRun(run);
    } catch (error) {
      rejectGroup(key, proposal.group, error);
      return proposal.metRival;
    }
    // Randomized, increasing delays let one of two dueling proposers through.
    const maxDelayMs = proposal.isHalfAccepted
      ? halfAcceptedDelayMs
      : Math.min(3 + round, maxRetryDelayMs);
    // Across regions, a rival's round outlasts the replicas' grace period, so an early retry would preempt it.
    const farMs = run.key.lead ? 0 : farthestMs(run.key);
    await clock.sleep(1 + farMs + random.next() * (maxDelayMs + 3 * farMs));
  }
  for (const pending of proposal.group) rejectOperation(key, pending);
  return proposal.metRival;
}

/** Uses a reservation or an earlier promise, if there is one. Returns true if every operation is settled. */
function runWithoutPrepare(
  deps: RunDeps,
  run: Run,
  { isFirstRound }: { readonly isFirstRound: boolean },
): Promise<boolean> {
  if (run.key.lead) return runAtLeader(deps, run);
  const early = isFirstRound ? deps.earlyPromises.take(run.key) : undefined;
  return early
    ? early.then((promises) => runWithEarlyPromises(deps, run, promises))
    : runWithCachedPromise(deps, run);
}

/** Returns the round trip to the farthest replica that responds, or 0 if all are in the gateway's region. */
function farthestMs({ targets }: PlacedKey): number {
  const remote = targets.filter(({ isRemote, replica }) => isRemote && replica.state === 'UP');
  return Math.max(0, ...remote.map(({ replica }) => replica.latencyMs ?? 0));
}

/**
 * Moves the run to the key's current replicas. The next round starts with a new prepare, because votes from two
 * topologies must not be combined. It either finds or excludes any half-accepted proposal.
 */
async function relocateRun(run: Run): Promise<void> {
  run.key = await run.key.relocate();
  run.isStale = false;
  for (const pending of run.proposal.group) pending.plan = planForKey(run.key, pending.plan);
}

/** Runs one prepare and accept. Returns true if every operation is settled. */
async function runRound(deps: RunDeps, run: Run): Promise<boolean> {
  const { ballots, clock } = deps;
  const { key, proposal } = run;
  if (run.isStale) return false;
  if (!proposal.dropSettled()) return true;
  if (key.lead) deps.metrics.leaderRounds.inc({ result: 'prepared' });
  const ballot = await ballots.next(key.ref, proposal.above);
  const { round, promises } = await prepare(clock, key, { ballot, plan: planOf(run) });
  run.isStale = hasStaleTopology(round.attempts);
  if (!promises) return handlePrepareFailure(deps, run, round);
  const cells = cellsOf(promises);
  const leaderTerm = key.lead && adoptLeaderTerm(run, stateOf(cells));
  const reserves = leaderTerm && reserve(leaderTerm, { ballot, nowMs: clock.nowMs() });
  const deciding = decideInSlice(deps, run, () => proposal.onPromised(ballot, cells, reserves));
  const { lost = [], step } = (deciding instanceof Promise ? await deciding : deciding) ?? {};
  for (const pending of lost) rejectOperation(key, pending);
  if (!step) return true;
  if (step.kind === 'accept') {
    const stateOfReplica = acceptorsOf(promises);
    return sendAccept(deps, run, { step, usesCachedPromise: false, stateOfReplica });
  }
  resolveAll(clock, run.key, { ...step.planned, attempts: round.attempts });
  keepPromises(deps, run, promises);
  return true;
}

/**
 * Keeps the promises of a round that wrote nothing, if a write follows. Ordinary writes ignore promises, so on a key
 * that accepts them, a later request could miss one that was acknowledged before it began.
 */
function keepPromises(
  { earlyPromises }: RunDeps,
  { key, proposal }: Run,
  promises: Promises,
): void {
  const writer = proposal.group.find(({ willWrite }) => willWrite);
  if (!writer || key.lead) return;
  const { owner } = writer;
  if (key.isConsensusOnly) earlyPromises.store(key, Promise.resolve(promises));
  else if (owner) earlyPromises.store(key, Promise.resolve({ ...promises, owner }));
}

/**
 * Completes a round whose prepare ran early. Returns true if every operation is settled.
 *
 * The promised cells may be outdated, and only a successful accept proves that they are not. Operations that need no
 * accept are therefore left to a full round.
 */
async function runWithEarlyPromises(
  deps: RunDeps,
  run: Run,
  promises: Promises | undefined,
): Promise<boolean> {
  const { key, proposal } = run;
  if (!proposal.dropSettled()) return true;
  if (!promises || promises.ballot <= proposal.above) return false;
  if (promises.owner && proposal.group.some(({ owner }) => owner !== promises.owner)) return false;
  const { keepEarlyBallot } = deps.rules;
  const ballot = keepEarlyBallot ? promises.ballot : await deps.ballots.next(key.ref, 0);
  const deciding = decideInSlice(deps, run, () => proposal.onPromised(ballot, cellsOf(promises)));
  const { step } = (deciding instanceof Promise ? await deciding : deciding) ?? {};
  if (step?.kind !== 'accept') return false;
  if (promises.owner) deps.metrics.writePaths.inc({ path: 'kept_prepare' });
  const stateOfReplica = acceptorsOf(promises);
  return sendAccept(deps, run, { step, usesCachedPromise: keepEarlyBallot, stateOfReplica });
}

function cellsOf({ cells }: Promises): readonly Cell[] {
  return [...cells.values()].map(({ cell }) => cell);
}

/** Guesses that replicas that have not responded hold the same cell as the first one. */
function acceptorsOf({ cells, by }: Promises): AcceptRequest['stateOfReplica'] {
  const [first] = cells.values();
  return (id) => {
    const stored = cells.get(id) ?? first;
    return stored && { stored, by: by.get(id) };
  };
}

/** Skips the prepare if this gateway's last accept carried a promise. Returns true if every operation is settled. */
async function runWithCachedPromise(deps: RunDeps, run: Run): Promise<boolean> {
  const { key, proposal } = run;
  const promise = deps.promiseCache.take(key);
  if (!promise) return false;
  const { ballot, stored, by } = promise;
  const deciding = decideInSlice(deps, run, () =>
    proposal.onCachedPromise({ ballot, cell: stored.cell }),
  );
  const step = deciding instanceof Promise ? await deciding : deciding;
  if (!step) return false;
  if (step.kind === 'answer') return resolveAll(deps.clock, key, { ...step.planned, attempts: [] });
  deps.ballots.markUsed(key.ref, ballot);
  const stateOfReplica = (id: string) => ({ stored, by: by.get(id) });
  return sendAccept(deps, run, { step, usesCachedPromise: true, stateOfReplica });
}

/** Returns true if a majority accepted. */
async function sendAccept(
  deps: RunDeps,
  run: Run,
  {
    step,
    usesCachedPromise,
    stateOfReplica,
  }: Omit<AcceptRequest, 'cell' | 'ballot' | 'nextBallot'> & { readonly step: AcceptStep },
): Promise<boolean> {
  const { promiseCache } = deps;
  const { key } = run;
  const { cell, ballot, next, decidedFor } = step;
  const nextBallot = next === undefined || promiseCache.isRecentlyContended(key) ? undefined : next;
  const request: AcceptRequest = { cell, ballot, stateOfReplica, usesCachedPromise, nextBallot };
  const { round, promised } = await accept(deps, key, {
    ...request,
    decidedFor,
    plan: planOf(run),
  });
  if (round.verdict !== 'met') {
    if (usesCachedPromise) promiseCache.markContended(key);
    return handleAcceptFailure(run, step, round.attempts);
  }
  if (nextBallot !== undefined) {
    const stored = { cell, digest: digestOf(cell) };
    promiseCache.store(key, { ballot: nextBallot, stored, by: promised });
  }
  if (key.lead) cacheReservation(deps, run, round);
  return handleAccepted(deps, run, step, round);
}

/** Returns true if no operation is left to retry. */
function handlePrepareFailure(
  { clock }: RunDeps,
  { proposal, key, isStale }: Run,
  promises: Round<PrepareReply>,
): boolean {
  const higherPromises = promises.attempts.flatMap(({ reply }) =>
    reply && !reply.promised ? [reply.stored.promised] : [],
  );
  // Another round would fetch the same cells again.
  const lacksMemory = promises.attempts.some(({ error }) => error instanceof ResponseDroppedError);
  proposal.onPrepareFailed(higherPromises, clock.monotonicMs());
  for (const pending of proposal.group) {
    const subject = {
      verb: pending.writeId === undefined ? 'read' : 'write',
      keyspace: key.keyspace,
    } as const;
    const error = readError(promises, pending.plan, subject);
    const isFinal =
      error.code === 'QUORUM_UNAVAILABLE' || (error.code === 'OVERLOADED' && lacksMemory);
    const isFatal = isFinal && !isStale;
    // Nothing was written, so a write whose prepare timed out or met a rival reports CONTENDED.
    const isCause = subject.verb === 'read' || error.code === 'OVERLOADED';
    pending.error = isFatal || (isCause && higherPromises.length === 0) ? error : undefined;
    if (isFatal && !pending.proposed) rejectOperation(key, pending);
  }
  return proposal.group.every(({ settled }) => settled);
}

function rejectGroup(key: PlacedKey, group: readonly PendingOperation[], error: unknown): void {
  const storeError =
    error instanceof StoreError ? error : new StoreError('INTERNAL_SERVER_ERROR', String(error));
  for (const pending of group) {
    pending.error = storeError;
    rejectOperation(key, pending);
  }
}
