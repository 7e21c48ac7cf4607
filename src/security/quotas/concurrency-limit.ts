import type { PeerDemand } from './rate-limit.ts';
import { integerShare } from './share.ts';

/**
 * This gateway's share of a tenant's cluster-wide limit on concurrent requests. Requests are counted even without a
 * limit, because one may be set while they are in flight.
 */
export class ConcurrencyLimit {
  #limit: number | undefined;
  #peerDemand: PeerDemand;
  #open = 0;
  /** Highest concurrency since the last tick, including rejected attempts. */
  #peak = 0;
  #reportedPeak = 0;
  #localLimit = Infinity;

  constructor(peerDemand: PeerDemand) {
    this.#peerDemand = peerDemand;
  }

  get limit(): number | undefined {
    return this.#limit;
  }

  /** Requests in flight at this gateway. */
  get open(): number {
    return this.#open;
  }
  /** Requests in flight at all gateways. */
  get used(): number {
    return this.#open + this.#peerDemand.others;
  }
  /** Peak concurrency of the last interval, as reported to peers. */
  get demand(): number {
    return this.#reportedPeak;
  }

  setLimit(limit: number | undefined): void {
    this.#limit = limit;
    this.#updateLocalLimit();
  }

  /** True if another request fits. Reading it also records the attempt as demand. */
  get hasCapacity(): boolean {
    if (this.#open + 1 > this.#peak) this.#peak = this.#open + 1;
    return this.#open < this.#localLimit;
  }

  add(): void {
    this.#open += 1;
  }

  remove(): void {
    this.#open -= 1;
  }

  /** Ends a measurement interval. Rejected attempts count as demand, because those clients will retry. */
  tick(): void {
    this.#reportedPeak = Math.max(this.#peak, this.#open);
    this.#peak = this.#open;
    this.#updateLocalLimit();
  }

  setPeerDemand(peerDemand: PeerDemand): void {
    this.#peerDemand = peerDemand;
    this.#updateLocalLimit();
  }

  #updateLocalLimit(): void {
    const limit = this.#limit;
    const own = this.#reportedPeak;
    this.#localLimit =
      limit === undefined ? Infinity : integerShare({ limit, own, ...this.#peerDemand });
  }
}
