import type { Cell } from '../../causality/cell.ts';
import type { Proposal, Step } from '../../paxos/proposal.ts';
import type { ConsensusRules } from '../../paxos/proposer.ts';
import type { JoinOutcome } from '../../repair/join-into.ts';
import type { Deps } from '../deps.ts';
import type { PlacedKey, Plan } from '../plan.ts';
import type { Attempt } from '../attempt.ts';
import type { Round } from '../scatter.ts';
import { isRefusedAsOld } from '../where-it-lies.ts';
import type { CellMemory, Known } from '../write/cell-memory.ts';
import type { Ballots } from './ballots.ts';
import { answerAll, type Waiting } from './consensus-call.ts';
import type { KeptPromises } from './kept-promises.ts';

export interface ConsensusDeps extends Pick<
  Deps,
  'clock' | 'random' | 'metrics' | 'hints' | 'deletions' | 'hedging' | 'mintMs'
> {
  readonly ballots: Ballots;
  readonly rules: ConsensusRules;
}

/** With what a gateway remembers from one proposal to the next. */
export interface RunDeps extends ConsensusDeps {
  readonly kept: KeptPromises;
  /** Cells whose reservation a majority has promised. */
  readonly reserved: CellMemory<Known & Pick<PlacedKey, 'epoch' | 'settingsVersion'>>;
}

/** One proposal on its way. */
export interface Run {
  readonly proposal: Proposal<Waiting>;
  /** Where the key lies, as far as is known. */
  key: PlacedKey;
  /** A replica has refused that place as out of date. */
  isOver: boolean;
  /** How often it has tried for a turn at the key's leader. */
  turns: number;
  /** Its line lets other gateways in by itself (`Spells`). */
  readonly givesWay: boolean;
}

export type Accept = Extract<Step<Waiting>, { kind: 'accept' }>;

/** What the next round of a run waits for, and how long. */
export function planOf({ proposal: { group } }: Run): Pick<Plan, 'need' | 'deadlineMs'> {
  let deadlineMs = -Infinity;
  for (const { plan } of group) deadlineMs = Math.max(deadlineMs, plan.deadlineMs);
  return { need: group[0]?.plan.need ?? 1, deadlineMs };
}

/** A majority has accepted the step: every operation gets its answer. */
export function accepted(
  { clock }: RunDeps,
  { key }: Run,
  { tried }: Accept,
  { attempts, replies }: Round<JoinOutcome>,
): true {
  const cells: Cell[] = [];
  for (const { reply } of replies) if (reply?.status === 'joined') cells.push(reply.cell);
  return answerAll(clock, key, { group: tried.group, plan: tried.plan, attempts, accepted: cells });
}

/** No majority has: the proposal learns why, and whether a replica may hold it all the same. */
export function notAccepted(
  run: Run,
  step: Accept,
  attempts: readonly Attempt<JoinOutcome>[],
): false {
  for (const waiting of run.proposal.group) waiting.attempts = attempts;
  run.isOver = isRefusedAsOld(attempts);
  run.proposal.notAccepted(step, {
    refusals: attempts.flatMap(({ reply }) =>
      reply?.status === 'refused' ? [reply.promised] : [],
    ),
    isNowhere: isNowhere(attempts),
  });
  return false;
}

/** Whether certainly no replica has taken what was sent. */
export function isNowhere(attempts: readonly Attempt<JoinOutcome>[]): boolean {
  return attempts.every(
    ({ reply, fault }) => reply?.status === 'refused' || fault?.maybeApplied === false,
  );
}
