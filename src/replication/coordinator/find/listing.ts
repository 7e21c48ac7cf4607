import { END, type ScanMark } from '../range/range-order.ts';
import { completeQuorum, isAmong } from '../range/range-quorum.ts';
import type { RangeSource } from '../range/range-source.ts';
import { satisfiesGroups, type GroupQuorum } from '../region-quorum.ts';

/** How the candidates of a page were listed, which decides whether it can have missed a key that was moving. */
export interface Listing {
  /** A quorum of replicas, each of which listed the page from its start to its end. Undefined if there was none. */
  readonly witnesses: readonly string[] | undefined;
  /** True if each of them did so in one statement. */
  readonly isAtomic: boolean;
  /** The candidates whose value may belong at another position than the one at which the witnesses list it. */
  readonly strays: readonly string[];
}

/** Tracks the sources whose entries have been part of every decision of a page. */
export class Listers {
  readonly #reverse: boolean;
  #complete: readonly RangeSource[];
  #atomic: readonly RangeSource[];

  constructor(sources: readonly RangeSource[], reverse: boolean) {
    this.#reverse = reverse;
    this.#complete = this.#atomic = sources;
  }

  /** Call it when the entries up to `mark` are taken from the sources. Those of a later response are ignored. */
  pass(mark: ScanMark): void {
    const hasReached = (source: RangeSource): boolean =>
      mark === END ? source.exhausted : source.hasCovered(mark, this.#reverse);
    this.#complete = this.#complete.filter(hasReached);
    this.#atomic = this.#atomic.filter((one) => one.receivedPages === 1 && hasReached(one));
  }

  listing(conditions: readonly GroupQuorum[], strays: readonly string[]): Listing {
    const isAtomic = satisfiesGroups(conditions, isAmong(this.#atomic));
    if (!isAtomic && !satisfiesGroups(conditions, isAmong(this.#complete)))
      return { witnesses: undefined, isAtomic, strays };
    const quorum = completeQuorum(conditions, [], isAtomic ? this.#atomic : this.#complete);
    return { witnesses: quorum.map(({ id }) => id), isAtomic, strays };
  }
}
