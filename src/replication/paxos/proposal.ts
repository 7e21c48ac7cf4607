import {
  successorBallot,
  advanceBallot,
  proposerOf,
  msBetweenBallots,
} from '../causality/ballot.ts';
import { ballotOf, type Cell, type Reservation } from '../causality/cell.ts';
import { promiseGraceMs } from './acceptor.ts';
import { baseOf, fateOf, type HalfAccepted } from './lineage.ts';
import {
  planRound,
  stateOf,
  type ConsensusRules,
  type Operation,
  type RoundPlan,
  type RoundStart,
} from './proposer.ts';
import { isReservation } from './reservation.ts';

const maxLeadMs = 1_000;

export interface ProposedOperation {
  readonly operation: Operation<unknown>;
  readonly alwaysAccepts: boolean;
  /** True once the operation has a result or has timed out. Later rounds skip it. */
  readonly settled: boolean;
  /** True once its version has been sent in an accept, so it may have been written. */
  proposed: boolean;
}

/** The decisions of one round. They take effect once a majority accepts them. */
export interface PlannedRound<Item> extends HalfAccepted {
  readonly plan: RoundPlan<unknown>;
  /** The operations, in the order of `plan.results`. */
  readonly group: readonly Item[];
}

/** The driver's next action. */
export type Step<Item> =
  /** Return the results; no accept is needed. */
  | { readonly kind: 'answer'; readonly planned: PlannedRound<Item> }
  | {
      readonly kind: 'accept';
      readonly planned: PlannedRound<Item>;
      readonly ballot: number;
      readonly cell: Cell;
      /** The ballot whose promise to piggyback on the accept. Undefined if another proposer may want the key. */
      readonly next: number | undefined;
      /** See `DecidedFor`. Unset if the accept only confirms an earlier round, which a replica has stored. */
      readonly decidedFor?: number | undefined;
    };

/**
 * The proposer's state machine for a group of operations, across as many rounds as they need.
 *
 * It does no I/O and reads no clock. The driver passes in replica responses and receives the next step, so every
 * execution can be tested deterministically.
 */
export class Proposal<Item extends ProposedOperation> {
  readonly #rules: ConsensusRules;
  readonly #isConsensusOnly: boolean;
  readonly #ownBallots = new Set<number>();
  #group: readonly Item[];
  /**
   * Earlier rounds that a minority may have accepted. Any of them can resurface until a higher ballot is chosen. At
   * most one can be chosen, because each was built on a state without the others.
   */
  #pending: readonly PlannedRound<Item>[] = [];
  /** Kept until `onPromised` returns them, because a decision can be interrupted and repeated. */
  readonly #lost: Item[] = [];
  #ballotFloor: number;
  #blocked = { by: 0, sinceMs: 0 };
  /** The last reservation that rejected a prepare. */
  #reserved: number | undefined;
  #wasRejected = false;
  #metRival = false;

  constructor(
    group: readonly Item[],
    args: { rules: ConsensusRules; isConsensusOnly: boolean; above: number },
  ) {
    this.#group = group;
    this.#rules = args.rules;
    this.#isConsensusOnly = args.isConsensusOnly;
    this.#ballotFloor = args.above;
  }

  get group(): readonly Item[] {
    return this.#group;
  }

  /** The next ballot must exceed this one. */
  get above(): number {
    return this.#ballotFloor;
  }

  /** True if another gateway also proposes for this key. */
  get metRival(): boolean {
    return this.#metRival;
  }

  /**
   * True if an earlier round is half accepted. The driver then retries quickly, while the lineage can still reveal its
   * fate.
   */
  get isHalfAccepted(): boolean {
    return this.#pending.length > 0;
  }

  /** Removes settled operations. Returns false if none remain. */
  dropSettled(): boolean {
    this.#group = this.#group.filter(({ settled }) => !settled);
    return this.#group.length > 0;
  }

  /**
   * Plans an accept without a prepare, using a promise that a majority gave with an earlier accept. Returns undefined
   * if the promise cannot be used.
   *
   * An operation that changes nothing cannot use it, because only a successful accept proves that no other proposer has
   * intervened.
   */
  onCachedPromise({
    ballot,
    cell,
    reserves,
  }: Omit<RoundStart, 'cells'> & { cell: Cell }): Step<Item> | undefined {
    // Ordinary writes ignore promises, so the cached state may be stale if the key accepts them.
    if (this.isHalfAccepted || this.#mustAccept() || !this.#isConsensusOnly) return undefined;
    const step = this.#decide({ cells: [cell], ballot, reserves }, false);
    if (step.kind === 'answer') return this.#rules.prepareForNoOp ? undefined : step;
    this.#ownBallots.add(ballot);
    this.#ballotFloor = Math.max(this.#ballotFloor, ballot);
    return reserves ? step : { ...step, next: this.#piggybackBallot(ballot) };
  }

  /** Returns the results for a cell that a majority holds, or undefined if they need an accept. */
  onChosen(cell: Cell): PlannedRound<Item> | undefined {
    if (this.#mustAccept()) return undefined;
    if (this.isHalfAccepted)
      return this.#pending.find((planned) => fateOf(planned, cell, this.#ownBallots) === 'applied');
    const planned = this.#plan({ cells: [cell], ballot: successorBallot(ballotOf(cell)) }, false);
    return planned.plan.next ? undefined : planned;
  }

  /**
   * Handles promises for `ballot` from a majority that holds `cells`. `lost` lists the operations whose outcome can no
   * longer be determined. `step` is undefined if no other operations remain.
   */
  onPromised(
    ballot: number,
    cells: readonly Cell[],
    reserves?: Reservation,
  ): { readonly lost: readonly Item[]; readonly step: Step<Item> | undefined } {
    const step = this.#stepAfterPromises(ballot, cells, reserves);
    return { lost: this.#lost.splice(0), step };
  }

  #stepAfterPromises(
    ballot: number,
    cells: readonly Cell[],
    reserves?: Reservation,
  ): Step<Item> | undefined {
    this.#ownBallots.add(ballot);
    const state = stateOf(cells);
    const base = baseOf(state);
    if (base !== 0 && proposerOf(base) !== proposerOf(ballot)) this.#metRival = true;
    const fates = this.#pending.map((planned) => fateOf(planned, state, this.#ownBallots));
    const applied = this.#pending[fates.indexOf('applied')];
    const isUnknown = !applied && fates.includes('unknown');
    const lost = isUnknown ? this.#group.filter(({ proposed }) => proposed) : [];
    this.#lost.push(...lost);
    if (isUnknown) this.#pending = [];
    this.#group = this.#group.filter((item) => !lost.includes(item));
    if (this.#group.length === 0) return undefined;
    if (applied) return this.#confirm(applied, { ballot, cells, reserves });
    // A later round could still adopt our half-accepted proposal unless a higher ballot is accepted. This round must
    // therefore be accepted even if it changes nothing.
    const mustAccept = this.isHalfAccepted || this.#mustAccept();
    const step = this.#decide({ cells, ballot, reserves }, mustAccept);
    if (step.kind === 'answer' || mustAccept || base === 0 || reserves) return step;
    return { ...step, next: this.#piggybackBallot(ballot) };
  }

  /** `higherPromises` are the promises of the replicas that rejected the prepare. */
  onPrepareFailed(higherPromises: readonly number[], nowMs: number): void {
    this.#wasRejected = true;
    const highest = Math.max(0, ...higherPromises);
    const past = isReservation(highest)
      ? this.#pastReservation(highest)
      : this.#pastGracePeriod(highest, nowMs);
    this.#ballotFloor = Math.max(this.#ballotFloor, highest, past);
  }

  /** `isUnapplied` is true if no replica can have stored the cell. */
  onAcceptFailed(
    { planned, ballot }: { readonly planned: PlannedRound<Item>; readonly ballot: number },
    { higherPromises, isUnapplied }: { higherPromises: readonly number[]; isUnapplied: boolean },
  ): void {
    this.#wasRejected = true;
    this.#ballotFloor = Math.max(this.#ballotFloor, ...higherPromises);
    const isConfirmation = planned.ballot !== ballot;
    if (isConfirmation || !planned.plan.wrote.includes(true)) return;
    if (!isUnapplied) this.#pending = [...this.#pending, planned];
    else if (!this.isHalfAccepted) for (const item of this.#group) item.proposed = false;
  }

  /** Re-proposes the state that contains an earlier round, so that a majority accepts it. */
  #confirm(planned: PlannedRound<Item>, start: RoundStart): Step<Item> {
    const { ballot } = start;
    // This ballot carries the earlier round forward, so finding it later does not prove that the round lost.
    this.#ownBallots.delete(ballot);
    const { next } = planRound([], { ...start, mustAccept: true }, this.#rules);
    return next
      ? { kind: 'accept', planned, ballot, cell: next, next: undefined }
      : { kind: 'answer', planned };
  }

  #plan({ cells, ballot, reserves }: RoundStart, mustAccept: boolean): PlannedRound<Item> {
    const operations = this.#group.map(({ operation }) => operation);
    const plan = planRound(operations, { cells, ballot, reserves, mustAccept }, this.#rules);
    return { plan, group: this.#group, ballot, base: baseOf(stateOf(cells)) };
  }

  #decide(start: RoundStart, mustAccept: boolean): Step<Item> {
    const planned = this.#plan(start, mustAccept);
    const { plan, ballot } = planned;
    if (!plan.next) return { kind: 'answer', planned };
    this.#group.forEach((item, index) => {
      if (plan.wrote[index]) item.proposed = true;
    });
    const { next: cell, decidedFor } = plan;
    return { kind: 'accept', planned, ballot, cell, next: undefined, decidedFor };
  }

  #mustAccept(): boolean {
    return this.#group.some(({ alwaysAccepts }) => alwaysAccepts);
  }

  #piggybackBallot(ballot: number): number | undefined {
    const isAlone = this.#isConsensusOnly && !this.#metRival && !this.#wasRejected;
    return isAlone ? successorBallot(ballot) : undefined;
  }

  /**
   * Returns a ballot beyond a reservation. On a busy key the reservation advances while a prepare is in flight, so this
   * aims twice the last advance ahead.
   */
  #pastReservation(promised: number): number {
    const movedMs = msBetweenBallots(this.#reserved ?? promised, promised);
    this.#reserved = promised;
    return advanceBallot(promised, Math.min(2 * movedMs, maxLeadMs));
  }

  /**
   * Returns a ballot beyond a promise's grace period once the promise has blocked this proposal for that long, and 0
   * before then. Its proposer has either crashed or has a faster clock.
   */
  #pastGracePeriod(promised: number, nowMs: number): number {
    if (this.#blocked.by !== promised) this.#blocked = { by: promised, sinceMs: nowMs };
    return nowMs - this.#blocked.sinceMs > promiseGraceMs
      ? advanceBallot(promised, promiseGraceMs)
      : 0;
  }
}
