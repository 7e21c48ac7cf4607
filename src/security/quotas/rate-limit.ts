import { TokenBucket, type BucketShape } from '../../base/runtime/token-bucket.ts';
import { localShare } from './share.ts';

/** The demand that other gateways have reported for one of a tenant's limits. */
export interface PeerDemand {
  /** Sum over all other gateways. */
  readonly others: number;
  /** Number of live gateways, including this one. */
  readonly gateways: number;
}

export const noPeers: PeerDemand = { others: 0, gateways: 1 };

const burstSeconds = 1;
/** Minimum demand assumed for a gateway, as a fraction of the limit, so that its first request need not wait. */
const minShare = 0.01;

/** This gateway's share of a tenant's cluster-wide rate limit. */
export class RateLimit {
  #limit: number;
  #peerDemand: PeerDemand;
  readonly #bucket: TokenBucket;
  /** Amount requested since the last tick, whether or not it was granted. */
  #requested = 0;
  #demand = 0;

  constructor(limit: number, peerDemand: PeerDemand, nowMs: number) {
    this.#limit = limit;
    this.#peerDemand = peerDemand;
    this.#bucket = new TokenBucket(this.#bucketOptions(), nowMs);
  }

  get limit(): number {
    return this.#limit;
  }
  /** Smoothed local demand per second, including rejected requests. */
  get demand(): number {
    return this.#demand;
  }
  /** Demand per second at all gateways. */
  get totalDemand(): number {
    return Math.max(this.#demand, this.#requested) + this.#peerDemand.others;
  }

  setLimit(limit: number, nowMs: number): void {
    this.#limit = limit;
    this.#bucket.reshape(this.#bucketOptions(), nowMs);
  }

  /** Records `amount` as demand and returns the time until it is available (0 if it is now). */
  waitMs(amount: number, nowMs: number): number {
    this.#requested += amount;
    return this.#bucket.waitMs(amount, nowMs);
  }

  /** Like `waitMs` for one request, but records demand only on rejection; `waitMs` records accepted requests later. */
  waitBeforeBodyMs(nowMs: number): number {
    const ms = this.#bucket.waitMs(1, nowMs);
    if (ms > 0) this.#requested += 1;
    return ms;
  }

  isBucketFull(nowMs: number): boolean {
    return this.#bucket.isFull(nowMs);
  }

  take(amount: number): void {
    this.#bucket.take(amount);
  }

  tick(seconds: number, nowMs: number): void {
    // Use a moving average, so that one noisy second does not shift every gateway's share.
    this.#demand = this.#demand / 2 + this.#requested / seconds / 2;
    this.#requested = 0;
    this.#bucket.reshape(this.#bucketOptions(), nowMs);
  }

  setPeerDemand(peerDemand: PeerDemand, nowMs: number): void {
    this.#peerDemand = peerDemand;
    this.#bucket.reshape(this.#bucketOptions(), nowMs);
  }

  #bucketOptions(): BucketShape {
    const { others, gateways } = this.#peerDemand;
    const own = Math.max(this.#demand, this.#limit * minShare);
    const perSecond = localShare({ limit: this.#limit, own, others, gateways });
    return { perSecond, burst: Math.max(1, perSecond * burstSeconds) };
  }
}
