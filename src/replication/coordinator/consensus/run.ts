import type { Proposal, Step } from '../../paxos/proposal.ts';
import { inSlice } from '../../../base/runtime/time-slices.ts';
import type { ConsensusRules } from '../../paxos/proposer.ts';
import type { JoinOutcome } from '../../repair/join-into.ts';
import type { Deps } from '../deps.ts';
import type { PlacedKey, Plan } from '../plan.ts';
import { joinedCellsOf, type Attempt } from '../attempt.ts';
import type { Round } from '../scatter.ts';
import { hasStaleTopology } from '../topology-retry.ts';
import type { CellCache, CachedCell } from '../write/cell-cache.ts';
import type { Ballots } from './ballots.ts';
import { resolveAll, type PendingOperation } from './consensus-call.ts';
import type { PromiseCache } from './promise-cache.ts';
import type { EarlyPromises } from './promises.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';

export interface ConsensusDeps extends Pick<
  Deps,
  'clock' | 'random' | 'metrics' | 'hints' | 'deletions' | 'hedging' | 'mintMs'
> {
  readonly ballots: Ballots;
  readonly rules: ConsensusRules;
}

export interface RunDeps extends ConsensusDeps {
  readonly promiseCache: PromiseCache;
  readonly earlyPromises: EarlyPromises;
  /** Cells whose reservation a majority has promised. */
  readonly reservationCache: CellCache<CachedCell & Pick<PlacedKey, 'epoch' | 'settingsVersion'>>;
}

/** The driver's state for one proposal. */
export interface Run {
  readonly proposal: Proposal<PendingOperation>;
  key: PlacedKey;
  /** True if a replica has rejected the epoch of `key`. */
  isStale: boolean;
  leaderAttempts: number;
  /** True if the key's queue already yields to other gateways (see `TimeSlices`). */
  readonly yieldsKey: boolean;
}

export type AcceptStep = Extract<Step<PendingOperation>, { kind: 'accept' }>;

export function planOf({ proposal: { group } }: Run): Pick<Plan, 'need' | 'deadlineMs'> {
  let deadlineMs = -Infinity;
  for (const { plan } of group) deadlineMs = Math.max(deadlineMs, plan.deadlineMs);
  return { need: group[0]?.plan.need ?? 1, deadlineMs };
}

export function handleAccepted(
  { clock }: RunDeps,
  { key }: Run,
  { planned }: AcceptStep,
  { attempts, replies }: Round<JoinOutcome>,
): true {
  const { group, plan } = planned;
  return resolveAll(clock, key, { group, plan, attempts, accepted: joinedCellsOf(replies) });
}

export function handleAcceptFailure(
  run: Run,
  step: AcceptStep,
  attempts: readonly Attempt<JoinOutcome>[],
): false {
  for (const pending of run.proposal.group) pending.attempts = attempts;
  run.isStale = hasStaleTopology(attempts);
  run.proposal.onAcceptFailed(step, {
    higherPromises: attempts.flatMap(({ reply }) =>
      reply?.status === 'refused' ? [reply.promised] : [],
    ),
    isUnapplied: isUnapplied(attempts),
  });
  return false;
}

/** Reports whether it is certain that no replica stored the cell. */
export function isUnapplied(attempts: readonly Attempt<JoinOutcome>[]): boolean {
  return attempts.every(
    ({ reply, error }) => reply?.status === 'refused' || error?.maybeApplied === false,
  );
}

/**
 * Evaluates a round's operations in the event loop's shared time slice, because the rounds of many large keys can start
 * together. Returns undefined if all have timed out, and a promise only if it has to wait. `decide` runs again after
 * each long merge.
 */
export function decideInSlice<Result>(
  { clock }: RunDeps,
  { proposal }: Run,
  decide: () => Result,
): Result | undefined | Promise<Result | undefined> {
  // Operations that have timed out have reported that nothing was written, so they must not be proposed.
  const work = () => (proposal.dropSettled() ? decide() : undefined);
  return inSlice(clock, () => withPauses(clock, work)) as ReturnType<typeof decideInSlice<Result>>;
}
