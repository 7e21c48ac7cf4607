import { LRUCache } from 'lru-cache';
import { ballotTimeUs } from '../../causality/ballot.ts';
import { encodeCell } from '../../causality/cell-codec.ts';
import { refName } from '../../replica/cell-ref.ts';
import type { StoredCell } from '../../replica/replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { smallCacheBytes } from '../../../base/runtime/heap.ts';
import { cachedPromiseTtlMs } from '../../paxos/acceptor.ts';
import { majorityOf, type PlacedKey } from '../plan.ts';

/**
 * A majority's promise of the next ballot, piggybacked on an accept. `stored` is the chosen cell that they all hold.
 */
export interface CachedPromise {
  readonly ballot: number;
  readonly stored: Pick<StoredCell, 'cell' | 'digest'>;
  /** The incarnations that promised, by replica ID. Late responses are added. */
  readonly by: ReadonlyMap<string, string>;
}

/** Says who promised a ballot, and when. */
export interface PromiseOrigin extends Pick<CachedPromise, 'ballot' | 'by'> {
  /**
   * The promise is used only in this epoch. This is a precaution: safety already follows from requiring a majority of
   * the current replicas, each with an unchanged row.
   */
  readonly epoch: number;
  /** On the monotonic clock. */
  readonly atMs: number;
}

/** Returns false if a promise has expired, or does not come from a majority of the key's current voters. */
export function isUsable(
  clock: Clock,
  key: PlacedKey,
  { ballot, by, epoch, atMs }: PromiseOrigin,
): boolean {
  const ageMs = Math.max(clock.monotonicMs() - atMs, clock.nowMs() - ballotTimeUs(ballot) / 1_000);
  if (ageMs > cachedPromiseTtlMs || epoch !== key.epoch) return false;
  const voters = key.targets.filter(
    ({ replica }) => replica.votes && by.get(replica.id) === replica.incarnation,
  );
  return voters.length >= majorityOf(key);
}

interface Entry extends Pick<PromiseOrigin, 'epoch' | 'atMs'> {
  /** Undefined if the entry marks contention. */
  readonly promise: CachedPromise | undefined;
  readonly chars: number;
  /** A used entry is not deleted; see `CellCache.take`. */
  isTaken: boolean;
}

const cacheLimits = { keys: 16_384, chars: smallCacheBytes() } as const;
/** After contention, no promise is requested for this long, because the other proposer would preempt it. */
const contentionWindowMs = 1_000;

/**
 * Caches piggybacked promises, so that the next write to an uncontended key can skip the prepare
 * (docs/internals/consensus.md). The cache is bounded by age, key count and size. An eviction only costs a round trip.
 */
export class PromiseCache {
  readonly #clock: Clock;
  readonly #singleUse: boolean;
  readonly #entries = new LRUCache<string, Entry>({
    maxSize: cacheLimits.chars,
    sizeCalculation: ({ chars }) =>
      Math.max(chars, Math.floor(cacheLimits.chars / cacheLimits.keys)),
  });

  /** `singleUse` is false only in a negative control, which reuses the first promise indefinitely. */
  constructor({ clock, singleUse }: { clock: Clock; singleUse: boolean }) {
    this.#clock = clock;
    this.#singleUse = singleUse;
  }

  /** Consumes the key's promise. Returns undefined if there is no usable one. */
  take(key: PlacedKey): CachedPromise | undefined {
    const entry = this.#entries.get(refName(key.ref));
    if (!entry?.promise || entry.isTaken) return undefined;
    entry.isTaken = this.#singleUse;
    const { promise, atMs, epoch } = entry;
    const { ballot, by } = promise;
    return isUsable(this.#clock, key, { ballot, by, epoch, atMs }) ? promise : undefined;
  }

  store(key: PlacedKey, promise: CachedPromise): void {
    const { siblings, context, outcomes } = encodeCell(promise.stored.cell);
    const chars = siblings.length + context.length + outcomes.length + 400;
    this.#set(key, { promise, chars });
  }

  markContended(key: PlacedKey): void {
    this.#set(key, { promise: undefined, chars: 200 });
  }

  isRecentlyContended(key: PlacedKey): boolean {
    const entry = this.#entries.get(refName(key.ref));
    return !!entry && !entry.promise && this.#clock.monotonicMs() - entry.atMs < contentionWindowMs;
  }

  #set(key: PlacedKey, entry: Pick<Entry, 'promise' | 'chars'>): void {
    const name = refName(key.ref);
    if (!this.#singleUse && this.#entries.get(name)?.promise) return;
    const atMs = this.#clock.monotonicMs();
    this.#entries.set(name, { ...entry, epoch: key.epoch, atMs, isTaken: false });
  }
}
