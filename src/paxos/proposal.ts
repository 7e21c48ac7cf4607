import { following, laterBy, proposerOf, roundsBetween } from '../causality/ballot.ts';
import { ballotOf, type Cell, type Reservation } from '../causality/cell.ts';
import { courtesyMs } from './acceptor.ts';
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

const aheadMaxMs = 1_000;

/** One operation of a proposal. */
export interface Proposed {
  readonly operation: Operation<unknown>;
  /** Its round is accepted by a majority even where it changes nothing. */
  readonly alwaysAccepts: boolean;
  /** It has its answer, or its time is over: later rounds leave it out. */
  readonly settled: boolean;
  /** Its version has been sent to be accepted: from now on it may be there. */
  proposed: boolean;
}

/** What a round has decided; it counts once a majority has accepted it. */
export interface Tried<Item> extends HalfAccepted {
  readonly plan: RoundPlan<unknown>;
  /** The operations that the plan answers, in its order. */
  readonly group: readonly Item[];
}

/** What to send next. */
export type Step<Item> =
  /** Nothing: the answers stand. */
  | { readonly kind: 'answer'; readonly tried: Tried<Item> }
  | {
      readonly kind: 'accept';
      readonly tried: Tried<Item>;
      readonly ballot: number;
      readonly cell: Cell;
      /** The ballot to ask for along with the accept, where no other proposer is likely to want the key. */
      readonly next: number | undefined;
    };

/**
 * A group of operations on its way through as many rounds as it takes.
 *
 * It sends nothing, waits for nothing and reads no clock: it is fed with what replicas have answered, and
 * says what to send next. So every course of a proposal can be written down and tested.
 */
export class Proposal<Item extends Proposed> {
  readonly #rules: ConsensusRules;
  /** No ordinary write is let through to the key. */
  readonly #isAgreedOnly: boolean;
  readonly #own = new Set<number>();
  #group: readonly Item[];
  /**
   * Earlier rounds that a replica may have accepted, and no majority has. Any of them may turn up until a greater
   * ballot is chosen; at most one can stand, since each was made from a state without the others.
   */
  #pending: readonly Tried<Item>[] = [];
  #above: number;
  #blocked = { by: 0, sinceMs: 0 };
  /** The last reservation that refused a prepare. */
  #reserved: number | undefined;
  #wasRefused = false;
  #metRival = false;

  constructor(
    group: readonly Item[],
    what: { rules: ConsensusRules; isAgreedOnly: boolean; above: number },
  ) {
    this.#group = group;
    this.#rules = what.rules;
    this.#isAgreedOnly = what.isAgreedOnly;
    this.#above = what.above;
  }

  /** The operations that the present round is about. */
  get group(): readonly Item[] {
    return this.#group;
  }

  /** The next ballot must be greater. */
  get above(): number {
    return this.#above;
  }

  /** Whether another gateway proposes for this key too. */
  get metRival(): boolean {
    return this.#metRival;
  }

  /** Whether an earlier round is half accepted: pauses stay short then, so that its fate can still be told. */
  get isHalfAccepted(): boolean {
    return this.#pending.length > 0;
  }

  /** Leaves out the operations that are settled; false when none is left. */
  goOn(): boolean {
    this.#group = this.#group.filter(({ settled }) => !settled);
    return this.#group.length > 0;
  }

  /**
   * What to send on a promise that a majority gave with an earlier accept of this gateway: one round trip
   * instead of two. Undefined when the promise cannot be used.
   *
   * What changes nothing is not decided by it: that another proposer has done nothing since is only
   * known once a majority has accepted something.
   */
  onKept({
    ballot,
    cell,
    reserves,
  }: Omit<RoundStart, 'cells'> & { cell: Cell }): Step<Item> | undefined {
    // Ordinary writes need no promise: where they are let through by now, it says nothing about them.
    if (this.isHalfAccepted || this.#mustAccept() || !this.#isAgreedOnly) return undefined;
    const step = this.#decide({ cells: [cell], ballot, reserves }, false);
    if (step.kind === 'answer') return this.#rules.lookAnew ? undefined : step;
    this.#own.add(ballot);
    this.#above = Math.max(this.#above, ballot);
    return reserves ? step : { ...step, next: this.#nextOf(ballot) };
  }

  /** A majority holds this cell: the answers, where they need nothing to be accepted. */
  onChosen(cell: Cell): Tried<Item> | undefined {
    if (this.#mustAccept()) return undefined;
    if (this.isHalfAccepted)
      return this.#pending.find((tried) => fateOf(tried, cell, this.#own) === 'applied');
    const tried = this.#plan({ cells: [cell], ballot: following(ballotOf(cell)) }, false);
    return tried.plan.next ? undefined : tried;
  }

  /**
   * A majority has promised the ballot, and holds these cells. `lost` are operations of which it cannot be told
   * any more whether they were written; the step is undefined when no others are left.
   */
  promised(
    ballot: number,
    cells: readonly Cell[],
    reserves?: Reservation,
  ): { readonly lost: readonly Item[]; readonly step: Step<Item> | undefined } {
    this.#own.add(ballot);
    const state = stateOf(cells);
    const base = baseOf(state);
    if (base !== 0 && proposerOf(base) !== proposerOf(ballot)) this.#metRival = true;
    const fates = this.#pending.map((tried) => fateOf(tried, state, this.#own));
    const applied = this.#pending[fates.indexOf('applied')];
    const isUnknown = !applied && fates.includes('unknown');
    const lost = isUnknown ? this.#group.filter(({ proposed }) => proposed) : [];
    if (isUnknown) this.#pending = [];
    this.#group = this.#group.filter((item) => !lost.includes(item));
    if (this.#group.length === 0) return { lost, step: undefined };
    if (applied) return { lost, step: this.#confirm(applied, { ballot, cells, reserves }) };
    // A later round could still pick up our half-accepted proposal, unless a greater ballot is accepted: so this
    // round must be, even if it changes nothing.
    const mustAccept = this.isHalfAccepted || this.#mustAccept();
    const step = this.#decide({ cells, ballot, reserves }, mustAccept);
    if (step.kind === 'answer' || mustAccept || base === 0 || reserves) return { lost, step };
    return { lost, step: { ...step, next: this.#nextOf(ballot) } };
  }

  /** No majority has promised; `refusals` are the ballots that replicas had promised before. */
  notPromised(refusals: readonly number[], nowMs: number): void {
    this.#wasRefused = true;
    const highest = Math.max(0, ...refusals);
    const past = isReservation(highest)
      ? this.#pastReservation(highest)
      : this.#pastCourtesy(highest, nowMs);
    this.#above = Math.max(this.#above, highest, past);
  }

  /** No majority has accepted the step; `isNowhere`: certainly no replica has. */
  notAccepted(
    { tried, ballot }: { readonly tried: Tried<Item>; readonly ballot: number },
    { refusals, isNowhere }: { refusals: readonly number[]; isNowhere: boolean },
  ): void {
    this.#wasRefused = true;
    this.#above = Math.max(this.#above, ...refusals);
    const isConfirmation = tried.ballot !== ballot;
    if (isConfirmation || !tried.plan.wrote.includes(true)) return;
    if (!isNowhere) this.#pending = [...this.#pending, tried];
    else if (!this.isHalfAccepted) for (const item of this.#group) item.proposed = false;
  }

  /** The earlier round stands, and only needs to be accepted by a majority. */
  #confirm(tried: Tried<Item>, from: RoundStart): Step<Item> {
    const { ballot } = from;
    // It carries the earlier round on: to find it later is no proof that the earlier one was fenced off.
    this.#own.delete(ballot);
    const { next } = planRound([], { ...from, mustAccept: true }, this.#rules);
    return next
      ? { kind: 'accept', tried, ballot, cell: next, next: undefined }
      : { kind: 'answer', tried };
  }

  #plan({ cells, ballot, reserves }: RoundStart, mustAccept: boolean): Tried<Item> {
    const operations = this.#group.map(({ operation }) => operation);
    const plan = planRound(operations, { cells, ballot, reserves, mustAccept }, this.#rules);
    return { plan, group: this.#group, ballot, base: baseOf(stateOf(cells)) };
  }

  #decide(from: RoundStart, mustAccept: boolean): Step<Item> {
    const tried = this.#plan(from, mustAccept);
    const { plan, ballot } = tried;
    if (!plan.next) return { kind: 'answer', tried };
    this.#group.forEach((item, index) => {
      if (plan.wrote[index]) item.proposed = true;
    });
    return { kind: 'accept', tried, ballot, cell: plan.next, next: undefined };
  }

  #mustAccept(): boolean {
    return this.#group.some(({ alwaysAccepts }) => alwaysAccepts);
  }

  #nextOf(ballot: number): number | undefined {
    const isAlone = this.#isAgreedOnly && !this.#metRival && !this.#wasRefused;
    return isAlone ? following(ballot) : undefined;
  }

  /** The reservation of a busy key moves on while a prepare travels: the next one aims twice as far ahead of it. */
  #pastReservation(promised: number): number {
    const movedMs = roundsBetween(this.#reserved ?? promised, promised);
    this.#reserved = promised;
    return laterBy(promised, Math.min(2 * movedMs, aheadMaxMs));
  }

  /**
   * A ballot beyond the courtesy that a promise enjoys, once it has blocked this proposal for that
   * long: its proposer has died, or its clock is ahead of ours.
   */
  #pastCourtesy(promised: number, nowMs: number): number {
    if (this.#blocked.by !== promised) this.#blocked = { by: promised, sinceMs: nowMs };
    return nowMs - this.#blocked.sinceMs > courtesyMs ? laterBy(promised, courtesyMs) : 0;
  }
}
