import { ballotTimeUs } from '../causality/ballot.ts';
import {
  ballotOf,
  distinctIds,
  emptyCell,
  join,
  pastOf,
  registerOf,
  seenNothing,
  seenOf,
  withOutcome,
  withoutReplacedAcrossRegister,
  type Cell,
  type Reservation,
  type Seen,
  type Sibling,
} from '../causality/cell.ts';
import { compareDots, formatDot, PI, type Dot } from '../causality/dot.ts';
import type { Intent, WriteOutcome } from '../causality/intent.ts';
import { withDot, merge, withoutActor, type VersionVector } from '../causality/version-vector.ts';
import { prepend } from '../../base/runtime/prepend.ts';
import { predatesWrite } from './evidence.ts';
import { withIntent } from './lock.ts';
import { lineageAfter } from './lineage.ts';
import {
  bindOutcomesToBallot,
  stateForOperation,
  withoutLostOutcomes,
  withSettlement,
  type SettlementStep,
} from './records.ts';

/** An operation's result for a given state, and the version to write, if any. */
export type Decision<Result> =
  | { readonly kind: 'answer'; readonly result: Result }
  | ({ readonly kind: 'write'; readonly result: Result; readonly draft: Draft } & DecidedFor)
  /** Sets or removes a transaction's intent, and leaves the value as it is. */
  | ({
      readonly kind: 'intent';
      readonly result: Result;
      readonly intent: Intent | undefined;
    } & DecidedFor)
  /** Sets `isChosen` on the consensus version. The operation must know that it was chosen. */
  | ({ readonly kind: 'chosen'; readonly result: Result } & DecidedFor);

export interface DecidedFor {
  /** The version of the index catalog that a client's write was decided for. Its accept passes it to the replicas. */
  readonly decidedFor?: number | undefined;
}

/** A consensus version before it has a ballot. */
export interface Draft {
  readonly version: Omit<Sibling, 'dot' | 'lineage' | 'past' | 'replaces' | 'overtook'>;
  /** The writer's causal context beyond the round's state. Usually absent. */
  readonly seen?: Seen;
  /** The idempotency record to store with the cell. */
  readonly outcome?: WriteOutcome;
  /** The ordinary versions to replace. Default: `pastFor` the round's state. */
  readonly past?: VersionVector;
}

/** An operation on a key, as a pure function of its state. It may be evaluated again in a later round. */
export interface Operation<Result> {
  /** A version under the round's `ballot` comes from an earlier operation of the same round. */
  readonly decide: (state: Cell, ballot?: number) => Decision<Result>;
  /** An operation to apply just before this one, in the same round. Its result is dropped. */
  readonly first?: Pick<Operation<unknown>, 'decide'> | undefined;
  /** Evaluates the condition of a conditional write. Used only for scheduling. */
  readonly expects?: ((state: Cell) => boolean) | undefined;
  /** Returns the idempotency record for a result that writes no value, such as a failed CAS. */
  readonly outcomeFor?: ((result: Result) => Draft['outcome'] | undefined) | undefined;
  /** Returns the settlement step to record for a result. See paxos/settlement. */
  readonly settlementFor?: ((result: Result) => SettlementStep | undefined) | undefined;
}

/** The operation that changes nothing, for reads and for finishing a round. */
export const noOperation: Operation<undefined> = {
  decide: () => ({ kind: 'answer', result: undefined }),
};

/** Safety rules that the simulator disables for its negative controls. All are enabled in production. */
export interface ConsensusRules {
  /** Rule B: a round that changes nothing re-tags the surviving version with its ballot if its quorum disagrees. */
  readonly retag: boolean;
  /** A round that writes nothing still runs an accept phase if its quorum disagrees. */
  readonly acceptOnDisagreement: boolean;
  /** A piggybacked promise is used for one proposal only. */
  readonly singleUsePromise: boolean;
  /** An operation that changes nothing always prepares, because a cached promise does not prove the state current. */
  readonly prepareForNoOp: boolean;
  /** A proposal that builds on an early prepare has that prepare's ballot, so any round in between defeats it. */
  readonly keepEarlyBallot: boolean;
  /** The leader accepts a reserved ballot before any follower. */
  readonly leaderFirst: boolean;
  /** A reserved ballot is used only once a majority holds the version that reserved it. */
  readonly catchUp: boolean;
}

export const consensusRules: ConsensusRules = {
  retag: true,
  acceptOnDisagreement: true,
  singleUsePromise: true,
  prepareForNoOp: true,
  keepEarlyBallot: true,
  leaderFirst: true,
  catchUp: true,
};

/** The input of a round: its ballot and the cells of the quorum that promised it. */
export interface RoundStart {
  readonly cells: readonly Cell[];
  readonly ballot: number;
  /** The reservation to attach to the new version, if the key has a leader. */
  readonly reserves?: Reservation | undefined;
}

export interface RoundPlan<Result> extends DecidedFor {
  /** One result per operation. The operations take effect in order, at the same linearization point. */
  readonly results: readonly Result[];
  /** Whether each operation changed the value or the intent. */
  readonly wrote: readonly boolean[];
  /** The cell after each operation. */
  readonly after: readonly Cell[];
  /** The cell that a quorum must accept before any result is returned. Undefined if no accept is needed. */
  readonly next: Cell | undefined;
}

export function consensusStateKey(cell: Cell): string {
  const versions = cell.siblings
    .filter(({ dot }) => dot.actor === PI)
    .map(({ dot }) => formatDot(dot));
  return `${ballotOf(cell)}/${versions.join(',')}`;
}

export function agreeOnConsensus(cells: readonly Cell[]): boolean {
  const [first] = cells;
  return (
    first === undefined ||
    cells.every((cell) => consensusStateKey(cell) === consensusStateKey(first))
  );
}

/** Joins the cells of a quorum into the state that a round starts from. */
export function stateOf(cells: readonly Cell[]): Cell {
  return cells.reduce(join, emptyCell);
}

/**
 * Applies operations in order to the quorum's state, and returns their results and the cell to accept.
 *
 * Invariant: every result reflects a consensus value that is already on a quorum (`next` is undefined), or will be once
 * `next` is accepted under this ballot.
 *
 * `mustAccept` forces an accept, which is the only way to exclude an earlier, half-accepted ballot.
 */
export function planRound<Result>(
  operations: readonly Operation<Result>[],
  start: RoundStart & { readonly mustAccept: boolean },
  rules: ConsensusRules = consensusRules,
): RoundPlan<Result> {
  const { cells, ballot, reserves } = start;
  const initial = stateOf(cells);
  const round = { ballot, reserves, base: findBase(initial, cells) };
  let state = withoutLostOutcomes(withoutReplacedByChosen(initial, round.base));
  const results: Result[] = [];
  const wrote: boolean[] = [];
  const after: Cell[] = [];
  let hasNewRecord = false;
  let decidedFor: number | undefined;
  for (const operation of operations) {
    const step = applyWithFirst(operation, state, round);
    results.push(step.result);
    wrote.push(step.wrote);
    hasNewRecord ||= step.hasNewRecord;
    if (step.decidedFor !== undefined)
      decidedFor = Math.min(decidedFor ?? Infinity, step.decidedFor);
    state = step.state;
    after.push(stateForOperation(state, ballot));
  }
  if (wrote.includes(true))
    return {
      results,
      wrote,
      after,
      decidedFor,
      next: bindOutcomesToBallot(state, initial, ballot),
    };
  const hasDisagreement = rules.acceptOnDisagreement && !agreeOnConsensus(cells);
  const needed = hasDisagreement || start.mustAccept || hasNewRecord;
  if (!needed) return { results, wrote, after, next: undefined };
  const next = bindOutcomesToBallot(rules.retag ? retag(state, round) : state, initial, ballot);
  return { results, wrote, after: after.map(() => stateForOperation(next, ballot)), next };
}

interface Applied<Result> extends DecidedFor {
  readonly result: Result;
  readonly wrote: boolean;
  readonly hasNewRecord: boolean;
  readonly state: Cell;
}

function applyWithFirst<Result>(
  operation: Operation<Result>,
  before: Cell,
  round: Round,
): Applied<Result> {
  const first = operation.first && applyOperation(operation.first, before, round);
  const step = applyOperation(operation, first?.state ?? before, round);
  return first?.wrote ? { ...step, wrote: true } : step;
}

function applyOperation<Result>(
  operation: Operation<Result>,
  before: Cell,
  round: Round,
): Applied<Result> {
  const { ballot } = round;
  const decision = operation.decide(stateForOperation(before, ballot), ballot);
  const { result } = decision;
  const wrote = decision.kind !== 'answer';
  let state = applyDecision(decision, before, round);
  const outcome =
    decision.kind === 'write' ? decision.draft.outcome : operation.outcomeFor?.(result);
  const isNew = outcome !== undefined && !state.outcomes?.has(outcome.id);
  if (isNew) {
    const { id, ...result } = outcome;
    // A reserved ballot carries the time of the previous write, so use that of the new reservation.
    const atUs = ballotTimeUs(round.reserves?.ballot ?? ballot);
    state = withOutcome(state, id, { ...result, atUs, ballot });
  }
  const step = operation.settlementFor?.(result);
  if (step) state = withSettlement(state, step, ballot);
  const decidedFor = wrote ? decision.decidedFor : undefined;
  return { result, wrote, hasNewRecord: isNew || step !== undefined, state, decidedFor };
}

function applyDecision(decision: Decision<unknown>, state: Cell, round: Round): Cell {
  if (decision.kind === 'answer') return state;
  if (decision.kind === 'write') return withVersion(state, decision.draft, round);
  if (decision.kind === 'chosen') {
    const mark = (version: Sibling): Sibling =>
      version.dot.actor === PI ? { ...version, isChosen: true } : version;
    return retag({ ...state, siblings: state.siblings.map(mark) }, round);
  }
  // The lineage comes from the original state, because a new placeholder has none.
  return retag(
    withIntent(state, decision.intent, round.ballot),
    round,
    lineageAfter(state, round.ballot),
  );
}

interface Round extends Omit<RoundStart, 'cells'> {
  readonly base: Base;
}

/** The consensus state that a round starts from. */
interface Base {
  readonly ballot: number;
  readonly register: Sibling | undefined;
  readonly isChosen: boolean;
}

/**
 * If the whole quorum is at the same ballot, a majority has accepted it. Its register is then chosen, and every later
 * version descends from it.
 */
function findBase(state: Cell, cells: readonly Cell[]): Base {
  const ballot = ballotOf(state);
  const isChosen = cells.every((cell) => ballotOf(cell) === ballot);
  return { ballot, register: registerOf(state), isChosen };
}

/**
 * Removes the ordinary versions that a chosen register replaces. Removing them any earlier is unsafe, because a
 * proposal that is not yet chosen can still lose. Versions that an ordinary version hides also stay, because that
 * version may still be fenced (see paxos/settlement).
 */
export function withoutReplacedByChosen(state: Cell, { isChosen }: Pick<Base, 'isChosen'>): Cell {
  if (!isChosen) return state;
  const present = withoutReplacedAcrossRegister(state.siblings);
  const siblings = state.siblings.filter(
    (sibling) => sibling.dot.actor === PI || present.includes(sibling),
  );
  return siblings.length === state.siblings.length ? state : { ...state, siblings };
}

/** Returns the ordinary versions that a write on top of `state` replaces. */
export function pastFor(state: Cell, seen: Seen): VersionVector {
  return withoutActor(merge(pastOf(state), seen.context), PI);
}

/** Replaces the register with a version at (`PI`, ballot) that supersedes everything the round has read. */
function withVersion(
  state: Cell,
  { version, seen = seenNothing, past = pastFor(state, seen) }: Draft,
  { ballot, base, reserves }: Round,
): Cell {
  const dot: Dot = { actor: PI, counter: ballot };
  const before = registerOf(state);
  // All writes of one round share the same base, and only the last is stored.
  const isFromThisRound = before?.dot.counter === ballot && !isSameVersion(before, base.register);
  const inherited = isFromThisRound ? (before.replaces ?? []) : stillToReplace(seenOf(state), base);
  // A retry whose record has expired has the ID of the version that it replaces, and must not hide itself.
  const replaces = distinctIds(
    seen.writeIds.length === 0 ? inherited : inherited.concat(stillToReplace(seen, base)),
  ).filter((id) => id !== version.writeId);
  const overtook = overtookIn(state, { ballot, base });
  const register: Sibling = {
    ...version,
    dot,
    lineage: lineageAfter(state, ballot),
    ...(past.size === 0 ? {} : { past }),
    ...(replaces.length === 0 ? {} : { replaces }),
    ...(overtook.length === 0 ? {} : { overtook }),
    ...followsField(base),
    ...(reserves && { reserves }),
  };
  const others = state.siblings.filter((sibling) => sibling.dot.actor !== PI);
  const siblings = prepend(register, others).sort((a, b) => compareDots(a.dot, b.dot));
  return { ...state, siblings, context: withDot(state.context, dot) };
}

/**
 * Returns the consensus writes that the new version must list in `replaces`. If the base is chosen and the writer saw
 * no later ballot, only the base's version can resurface. Otherwise any version that the writer saw can.
 */
function stillToReplace({ context, writeIds }: Seen, base: Base): readonly string[] {
  const isWithin = base.isChosen && (context.get(PI) ?? 0) <= base.ballot;
  if (!isWithin) return writeIds;
  return base.register && writeIds.includes(base.register.writeId) ? [base.register.writeId] : [];
}

/**
 * Returns the earlier writes of this round. The next version replaces them before they are ever stored. The base counts
 * too if an intent has moved it to this ballot, because a client may have been given it under the same dot.
 */
function overtookIn(state: Cell, { ballot, base }: Round): readonly string[] {
  const before = registerOf(state);
  if (before?.dot.counter !== ballot) return [];
  if (isSameVersion(before, base.register)) return [before.writeId];
  return [...(before.overtook ?? []), before.writeId];
}

export function isSameVersion(a: Sibling, b: Sibling | undefined): boolean {
  return a.writeId === b?.writeId && a.writtenAtUs === b.writtenAtUs;
}

/** Lists the base's writes if its ballot is so much older than they are that `verdictOf` would skip it. */
function followsField({ register }: Base): Pick<Sibling, 'follows'> | undefined {
  if (!register || !predatesWrite(register.dot.counter, register.writtenAtUs)) return undefined;
  return { follows: [...(register.overtook ?? []), register.writeId] };
}

/** Rule B: moves the surviving consensus version to this ballot and changes nothing else. */
function retag(
  state: Cell,
  { ballot, reserves }: Round,
  lineage = lineageAfter(state, ballot),
): Cell {
  const dot: Dot = { actor: PI, counter: ballot };
  const siblings = state.siblings.map((sibling) =>
    sibling.dot.actor === PI
      ? { ...sibling, dot, lineage, ...(reserves && { reserves }) }
      : sibling,
  );
  siblings.sort((a, b) => compareDots(a.dot, b.dot));
  return { ...state, siblings, context: withDot(state.context, dot) };
}
