import type { PeerDemand } from './rate-limit.ts';

/**
 * A cluster-wide limit on sockets or subscriptions. An excess would persist, so gateways do not estimate shares.
 * Instead, a gateway announces each new one and then reads its peers' counts (see `Admission.open`).
 *
 * Invariant: of two gateways that race for the last slot, at least one sees the other. Both may be rejected, but they
 * are never both admitted.
 */
export class LongLivedLimit {
  #limit: number | undefined;
  #others = 0;
  #open = 0;
  #pending = 0;

  get limit(): number | undefined {
    return this.#limit;
  }
  /** Number open at this gateway. */
  get open(): number {
    return this.#open;
  }
  /** Number open at all gateways. */
  get used(): number {
    return this.#open + this.#others;
  }
  /** Open plus pending, as reported to peers. */
  get demand(): number {
    return this.#open + this.#pending;
  }
  get hasCapacity(): boolean {
    return this.#limit === undefined || this.used < this.#limit;
  }

  setLimit(limit: number | undefined): void {
    this.#limit = limit;
  }

  /** Adjusts the number of undecided attempts, which peers count as open. */
  addPending(delta: 1 | -1): void {
    this.#pending += delta;
  }

  add(): void {
    this.#open += 1;
  }

  remove(): void {
    this.#open -= 1;
  }

  setPeerDemand({ others }: PeerDemand): void {
    this.#others = others;
  }
}
