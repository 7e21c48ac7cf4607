import type { Model } from '../../data/models/model.ts';
import type { Query } from '../../data/queries/query.ts';
import type { SearchTerm } from '../../data/queries/search-terms.ts';
import type { PlanReport } from './plan-reports.ts';
import type { OpenScan } from './scan.ts';
import type { IndexName } from './stops.ts';

/** The effort of a read that the store ends early, after passing about this many entries in vain. */
const stoppedEffort = 5_000;

export interface Search {
  readonly model: Model;
  /** The first of the field's queries. The others differ only in their parent. */
  readonly query: Query;
  readonly terms: readonly SearchTerm[];
}

export interface Contest extends Search {
  readonly turns: Turns;
  /** The indexes that some contender could not read. */
  readonly unavailable: IndexName[];
}

/** One way to run a search. */
export class Contender {
  readonly contest: Contest;
  /** Undefined for the ordinary plan. */
  readonly wordRank: number | undefined;
  readonly plans: PlanReport[] = [];
  readonly #weight: number;
  #effort: number;
  /** The scans of the last read, with the records that each had delivered before it. */
  #lastRead: readonly (readonly [OpenScan, number])[] = [];

  constructor(contest: Contest, share: { wordRank?: number; weight: number; effort: number }) {
    this.contest = contest;
    this.wordRank = share.wordRank;
    this.#weight = share.weight;
    this.#effort = share.effort;
  }

  /** Resolves with false if another contender has the result before this one gets a turn. */
  async start(): Promise<boolean> {
    return !(await this.contest.turns.join(this.#effort));
  }

  /** Returns undefined for the queries of relations. */
  rankFor(queries: readonly unknown[]): number | undefined {
    return queries[0] === this.contest.query ? this.wordRank : undefined;
  }

  /** Throws `withdrawal` if it needs an index that it may no longer use. */
  checkIndexes(allows: (index: string) => boolean): void {
    if (this.wordRank !== undefined && !this.contest.terms.every(({ index }) => allows(index)))
      throw withdrawal;
  }

  /** Call it before each read. Hidden records add no effort until they stop a read, which they do at random. */
  async takeTurn(steps: readonly { readonly scan: OpenScan }[]): Promise<void> {
    for (const [{ count, stoppedAt }, before] of this.#lastRead)
      this.#effort += this.#weight * (stoppedAt ? stoppedEffort : Math.max(1, count - before));
    if (this.#lastRead.length > 0) await this.contest.turns.offer(this.#effort);
    this.#lastRead = steps.map(({ scan }) => [scan, scan.count]);
  }
}

/** Ends a contender that is no longer needed, or cannot continue. */
export const withdrawal = new Error('the contender has withdrawn');

interface Waiter {
  readonly effort: number;
  readonly resume: (isOver: boolean) => void;
}

/** Lets one contender run at a time: always the one that has made the least effort. */
export class Turns {
  readonly #waiting: Waiter[] = [];

  /** Resolves once the contender has the turn, or with true if the contest is over. */
  join(effort: number): Promise<boolean> {
    return new Promise((resume) => this.#waiting.push({ effort, resume }));
  }

  /** Gives the turn to a waiting contender. Among equals, it goes to the one that has waited longest. */
  pass(): void {
    this.#waiting.sort((a, b) => a.effort - b.effort);
    this.#waiting.shift()?.resume(false);
  }

  /** Called by the contender that has the turn. Rejects with `withdrawal` if the contest ends before its next one. */
  async offer(effort: number): Promise<void> {
    const waiting = this.join(effort);
    this.pass();
    if (await waiting) throw withdrawal;
  }

  end(): void {
    for (const { resume } of this.#waiting.splice(0)) resume(true);
  }
}
