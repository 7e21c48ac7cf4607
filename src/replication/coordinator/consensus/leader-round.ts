import type { Cell, Reservation } from '../../causality/cell.ts';
import { digestOf } from '../../causality/cell-codec.ts';
import type { Step } from '../../paxos/proposal.ts';
import {
  holdsReservation,
  isOutdated,
  latestLeaderTerm,
  reservationOf,
  reserve,
  type LeaderTerm,
} from '../../paxos/reservation.ts';
import { joinInto, type JoinOutcome } from '../../repair/join-into.ts';
import { refName } from '../../replica/cell-ref.ts';
import { createAttempt, isJoined, recordError, recordReply, type Attempt } from '../attempt.ts';
import { replicaTimeoutMs } from '../timeouts.ts';
import type { PlacedKey, Target } from '../plan.ts';
import type { Round } from '../scatter.ts';
import type { CachedCell } from '../write/cell-cache.ts';
import { accept, type AcceptRequest } from './accept.ts';
import { resolveAll, rejectOperation, type PendingOperation } from './consensus-call.ts';
import { findChosen } from './find-chosen.ts';
import {
  decideInSlice,
  handleAccepted,
  isUnapplied,
  handleAcceptFailure,
  planOf,
  type AcceptStep,
  type Run,
  type RunDeps,
} from './run.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';

/** `overtaken`: another gateway wrote first. `failed`: a round with a prepare is needed. */
type LeaderOutcome = 'settled' | 'overtaken' | 'failed';

/** A reserved ballot that this gateway can propose to the leader. */
interface ReservedBallot {
  readonly stored: CachedCell;
  readonly leader: Target;
  readonly ballot: number;
  readonly reserves: Reservation;
  /** Set if `stored` came from the cache. The leader then accepts only if its row is unchanged. */
  readonly exact?: true;
}

/** A gateway then falls back to a prepare, so that one closer to the leader cannot starve it. */
const maxLeaderAttempts = 8;

/**
 * Runs a proposal without a prepare: the leader's row orders the write, and a majority then accepts it
 * (docs/internals/consensus.md). Returns false if a full round is needed, for example because the key is new or its
 * leader is unavailable or from an earlier term.
 */
export async function runAtLeader(deps: RunDeps, run: Run): Promise<boolean> {
  const { proposal } = run;
  const cached = takeCachedReservation(deps, run.key);
  if (
    proposal.group.some(({ alwaysAccepts, operation }) => alwaysAccepts || operation.settlementFor)
  )
    return false;
  const number = await deps.ballots.number();
  if (!proposal.dropSettled()) return true;
  const reserved = cached && reservedBallotAfter(deps, run, { stored: cached, number });
  const deciding =
    reserved &&
    decideInSlice(deps, run, () =>
      proposal.onCachedPromise({ ...reserved, cell: reserved.stored.cell }),
    );
  const step = deciding instanceof Promise ? await deciding : deciding;
  let outcome =
    step?.kind === 'accept' && reserved
      ? await acceptViaLeader(deps, run, { ...reserved, exact: true }, step)
      : 'overtaken';
  for (; outcome === 'overtaken' && run.leaderAttempts < maxLeaderAttempts; run.leaderAttempts += 1)
    outcome = await readAndPropose(deps, run, number);
  return outcome === 'settled';
}

async function readAndPropose(deps: RunDeps, run: Run, number: number): Promise<LeaderOutcome> {
  const { proposal } = run;
  const chosen = await findChosen(deps, run);
  if (!proposal.dropSettled()) return 'settled';
  if (typeof chosen === 'string') return chosen;
  const { stored, attempts } = chosen;
  const respond = ({ planned }: Pick<Step<PendingOperation>, 'planned'>): LeaderOutcome => {
    resolveAll(deps.clock, run.key, { ...planned, attempts });
    return 'settled';
  };
  const reserved = chosen.isReserved
    ? reservedBallotAfter(deps, run, { stored, number })
    : undefined;
  const planning =
    (!reserved || proposal.isHalfAccepted) &&
    withPauses(deps.clock, () => proposal.onChosen(stored.cell));
  const planned = planning instanceof Promise ? await planning : planning;
  if (planned) return respond({ planned });
  if (!reserved) {
    proposal.onPrepareFailed(chosen.promised, deps.clock.monotonicMs());
    return 'failed';
  }
  const deciding = decideInSlice(deps, run, () =>
    proposal.onPromised(reserved.ballot, [stored.cell], reserved.reserves),
  );
  const { lost = [], step } = (deciding instanceof Promise ? await deciding : deciding) ?? {};
  for (const pending of lost) rejectOperation(run.key, pending);
  if (!step) return 'settled';
  return step.kind === 'answer' ? respond(step) : acceptViaLeader(deps, run, reserved, step);
}

/** Returns undefined unless the cell has a recent reservation for the current leader and that leader is UP. */
function reservedBallotAfter(
  { ballots, clock }: RunDeps,
  run: Run,
  { stored, number }: { stored: CachedCell; number: number },
): ReservedBallot | undefined {
  const reservation = reservationOf(stored.cell);
  const leaderTerm = adoptLeaderTerm(run, stored.cell);
  const leader = run.key.lead?.leader;
  if (!reservation || reservation.leader !== leaderTerm?.leader) return undefined;
  if (isOutdated(reservation, clock.nowMs())) return undefined;
  if (leader?.replica.incarnation !== leaderTerm.leader || leader.replica.state !== 'UP')
    return undefined;
  const ballot = ballots.reserved(run.key.ref, reservation, number);
  if (ballot === undefined) return undefined;
  return {
    stored,
    leader,
    ballot,
    reserves: reserve(leaderTerm, { ballot, nowMs: clock.nowMs() }),
  };
}

/**
 * Returns the leader and term for the next version. If the cell has a later term than this gateway knows, updates
 * `run.key` to follow it.
 */
export function adoptLeaderTerm(run: Run, state: Cell): LeaderTerm | undefined {
  const { lead, targets } = run.key;
  if (!lead) return undefined;
  // A replica that was never reached has no known incarnation, so the next write prepares again.
  const local = { leader: lead.leader.replica.incarnation ?? '', term: lead.term };
  const leaderTerm = latestLeaderTerm(state, local);
  if (leaderTerm === local) return local;
  const leader = targets.find(({ replica }) => replica.incarnation === leaderTerm.leader);
  // The stored leader no longer holds the key, for example after a restore into another cluster.
  if (!leader) return local;
  run.key = { ...run.key, lead: { ...lead, leader, term: leaderTerm.term } };
  return leaderTerm;
}

/**
 * Sends the accept to the leader first. No follower may receive the version, even as a hint, until the leader has
 * confirmed it.
 */
async function acceptViaLeader(
  deps: RunDeps,
  run: Run,
  reserved: ReservedBallot,
  step: AcceptStep,
): Promise<LeaderOutcome> {
  const { ballots, metrics, rules } = deps;
  const { key } = run;
  const { cell, ballot, decidedFor } = step;
  const first = rules.leaderFirst ? await acceptAtLeader(deps, run, reserved, step) : undefined;
  let attempts: readonly Attempt<JoinOutcome>[] = first ? [first] : [];
  if (!first || first.status === 'OK') {
    const acceptor = { stored: reserved.stored, by: undefined };
    const request: AcceptRequest = {
      cell,
      ballot,
      first,
      decidedFor,
      stateOfReplica: () => acceptor,
      usesCachedPromise: false,
      nextBallot: undefined,
    };
    const { round } = await accept(deps, key, { ...request, plan: planOf(run) });
    metrics.leaderRounds.inc({ result: 'ordered' });
    if (round.verdict === 'met') {
      cacheReservation(deps, run, round);
      handleAccepted(deps, run, step, round);
      return 'settled';
    }
    attempts = round.attempts;
  } else if (first.reply) metrics.leaderRounds.inc({ result: 'overtaken' });
  handleAcceptFailure(run, step, attempts);
  if (!isUnapplied(attempts)) ballots.markSpent(key.ref, ballot);
  const isOvertaken = attempts.some(({ reply }) => reply?.status === 'refused');
  return isOvertaken && !run.isStale ? 'overtaken' : 'failed';
}

/**
 * Gives the leader at most half of the remaining time, so that a round without it can still complete. No timer is
 * needed, because every replica call ends by its deadline.
 */
function acceptAtLeader(
  deps: RunDeps,
  run: Run,
  { leader, ballot, stored, reserves, exact }: ReservedBallot,
  { cell, decidedFor }: AcceptStep,
): Promise<Attempt<JoinOutcome>> {
  const { clock } = deps;
  const { ref, convergence } = run.key;
  const nowMs = clock.monotonicMs();
  const runPlan = planOf(run);
  const timeoutMs = Math.min(
    replicaTimeoutMs(deps, leader, runPlan),
    (runPlan.deadlineMs - nowMs) / 2,
  );
  const plan = { deadlineMs: nowMs + timeoutMs };
  const request = {
    ref,
    convergence,
    cell,
    decidedFor,
    guess: stored,
    accept: { ballot, by: reserves.leader, exact },
  };
  const attempt = createAttempt<JoinOutcome>(leader);
  const elapsedMs = (): number => clock.monotonicMs() - nowMs;
  return joinInto(leader.replica, request, plan).then(
    (reply) => recordReply(attempt, reply, { accepted: isJoined(reply), elapsedMs: elapsedMs() }),
    (error: unknown) => recordError(attempt, error, elapsedMs()),
  );
}

/** Caches the accepted cell so that the next write can skip its read, if the key is uncontended or time-sliced. */
export function cacheReservation(
  { reservationCache, promiseCache }: RunDeps,
  { key, proposal, yieldsKey }: Run,
  { replies }: Round<JoinOutcome>,
): void {
  const first = replies.find(({ target }) => target === key.lead?.leader);
  if (first?.reply?.status !== 'joined') return;
  const { cell } = first.reply;
  const digest = digestOf(cell);
  const isReservedByAll = replies.every(
    ({ reply }) =>
      reply?.status === 'joined' &&
      reply.wrote &&
      holdsReservation(reply) &&
      digestOf(reply.cell) === digest,
  );
  if (proposal.metRival) promiseCache.markContended(key);
  // Shortly after another gateway has written, each write starts with a read, which gives that gateway a chance.
  if (!isReservedByAll || (!yieldsKey && promiseCache.isRecentlyContended(key))) return;
  const { epoch, settingsVersion } = key;
  reservationCache.set(refName(key.ref), { cell, digest, epoch, settingsVersion });
}

/**
 * Ignores an entry from another epoch, because promises from two topologies must not be combined. Also ignores one from
 * other settings, which may have allowed ordinary writes.
 */
function takeCachedReservation(
  { reservationCache }: RunDeps,
  { ref, epoch, settingsVersion }: PlacedKey,
): CachedCell | undefined {
  const cached = reservationCache.take(refName(ref));
  return cached?.epoch === epoch && cached.settingsVersion === settingsVersion ? cached : undefined;
}
