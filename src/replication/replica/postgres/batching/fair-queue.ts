export interface QueueItem {
  /** Only items of the same kind can share a batch. */
  readonly kind: unknown;
  /** Items with the same key and kind are never reordered. */
  readonly key: string;
  /** The flow (tenant) that is charged for the item. */
  readonly flow: string;
  /** The item's cost in credit. A small item costs 1. */
  readonly size: number;
  /** Rows that the item adds to a batch, or `Infinity` if it must be sent alone. */
  readonly rows: number;
  /** True if the caller has given up. The item is dropped when it is reached. */
  readonly settled: boolean;
}

export interface FairQueueOptions<W> {
  readonly mayRepeatKeys?: (item: W) => boolean;
  readonly mustWait?: (item: W) => boolean;
  /** Merges two items with the same key. Returns the one to send, or undefined if the second must wait. */
  readonly coalesce?: (first: W, second: W) => W | undefined;
  /** Returns the credit that a flow gets per round. Values below 1 count as 1. */
  readonly weightOf: (flow: string) => number;
  readonly max: number;
}

interface Flow<W> {
  readonly name: string;
  items: W[];
  credit: number;
  /** The number of batches that had started when the flow was last served, or became active. */
  waitsSince: number;
}

interface Batch<W> {
  readonly kind: unknown;
  readonly maxRows: number;
  rows: number;
  /** Indexed by key, or by the item itself if keys may repeat. */
  readonly calls: Map<string | W, W>;
  /** Keys with an item left in the queue, which later items must not overtake. */
  readonly blockedKeys: Set<string>;
  readonly shouldDrop: (item: W) => boolean;
}

/** Bounds the items skipped per flow, as a multiple of the batch size, so a hot key does not make every scan long. */
const maxSkipsPerCall = 4;
/** Idle flows are evicted only once this many flows exist. */
const minEvictionThreshold = 1_024;
/** A flow may hold this multiple of the free capacity, so at most 7/8 of the queue. */
const maxShareRatio = 7;

/**
 * A weighted fair queue of calls to one replica, with one FIFO flow per tenant. A tenant that floods the queue delays
 * only itself.
 *
 * Backlogged flows are served in proportion to their weights, to within one round and one item. A flow may hold at most
 * `maxShareRatio` times the free capacity, so other flows can always enqueue.
 *
 * Sources: deficit round robin (Shreedhar and Varghese, SIGCOMM 1995) and dynamic queue thresholds (Choudhury and
 * Hahne, 1998).
 */
export class FairQueue<W extends QueueItem> {
  readonly #options: FairQueueOptions<W>;
  /** Non-empty flows, in the order in which they will be served. */
  #activeFlows: Flow<W>[] = [];
  /** Includes recently active flows, because deleting and re-adding entries for every batch creates garbage. */
  readonly #flows = new Map<string, Flow<W>>();
  #evictionThreshold = minEvictionThreshold;
  /** The flow whose turn was cut short by a full batch. */
  #interruptedFlow: Flow<W> | undefined;
  #size = 0;
  #batches = 0;

  constructor(options: FairQueueOptions<W>) {
    this.#options = options;
  }

  get size(): number {
    return this.#size;
  }

  /** Counts the unblocked items of any kind, up to `limit`. */
  countReady(limit: number): number {
    let count = 0;
    for (const { items } of this.#activeFlows)
      for (const item of items) {
        if (!this.#options.mustWait?.(item)) count += 1;
        if (count >= limit) return count;
      }
    return count;
  }

  isFull(flow: string): boolean {
    const free = this.#options.max - this.#size;
    return free <= 0 || (this.#flows.get(flow)?.items.length ?? 0) >= maxShareRatio * free;
  }

  push(item: W): void {
    const flow = this.#flows.get(item.flow) ?? this.#createFlow(item.flow);
    if (flow.items.length === 0) {
      flow.waitsSince = this.#batches;
      this.#activeFlows.push(flow);
    }
    flow.items.push(item);
    this.#size += 1;
  }

  /**
   * Returns the kind of the next batch, or undefined if every item is blocked. The flow that has waited longest chooses
   * it, because one that fills its batches alone always stays first in the round.
   */
  nextKind(shouldDrop: (item: W) => boolean = isSettled): W['kind'] | undefined {
    let kind: W['kind'] | undefined;
    let earliest = Infinity;
    for (const { items, waitsSince } of this.#activeFlows) {
      if (waitsSince >= earliest) continue;
      const oldest = items.find((item) => !shouldDrop(item) && !this.#options.mustWait?.(item));
      if (oldest) [kind, earliest] = [oldest.kind, waitsSince];
    }
    return kind;
  }

  /**
   * Removes and returns a batch of `kind` of up to roughly `maxRows` rows. Items that satisfy `shouldDrop` are
   * discarded as they are reached.
   */
  takeBatch(
    maxRows: number,
    shouldDrop: (item: W) => boolean = isSettled,
    kind = this.nextKind(shouldDrop),
  ): readonly W[] {
    const batch: Batch<W> = {
      kind,
      maxRows,
      rows: 0,
      calls: new Map(),
      blockedKeys: new Set(),
      shouldDrop,
    };
    this.#batches += 1;
    // Counts consecutive flows with nothing eligible. After a full round of those, the batch is final.
    let idleFlows = 0;
    for (let [flow] = this.#activeFlows; flow; [flow] = this.#activeFlows) {
      const hadEligible = this.#takeTurn(flow, batch);
      const isBatchFull = batch.rows >= maxRows;
      if (isBatchFull && flow.items.length > 0) break;
      this.#activeFlows.shift();
      if (isBatchFull) break;
      if (flow.items.length > 0) this.#activeFlows.push(flow);
      idleFlows = hadEligible ? 0 : idleFlows + 1;
      if (idleFlows >= this.#activeFlows.length) break;
    }
    return [...batch.calls.values()];
  }

  sweep(): void {
    for (const flow of this.#activeFlows)
      if (flow.items.some(isSettled)) flow.items = flow.items.filter((item) => !isSettled(item));
    this.#activeFlows = this.#activeFlows.filter(({ items }) => items.length > 0);
    this.#size = this.#activeFlows.reduce((sum, { items }) => sum + items.length, 0);
  }

  drain(): readonly W[] {
    const all = [...this];
    this.#flows.clear();
    this.#activeFlows = [];
    this.#size = 0;
    return all;
  }

  *[Symbol.iterator](): Generator<W> {
    for (const { items } of this.#activeFlows) yield* items;
  }

  #createFlow(name: string): Flow<W> {
    if (this.#flows.size >= this.#evictionThreshold) {
      for (const { name: other, items } of this.#flows.values())
        if (items.length === 0) this.#flows.delete(other);
      this.#evictionThreshold = Math.max(minEvictionThreshold, 2 * this.#flows.size);
    }
    const flow = { name, items: [], credit: 0, waitsSince: 0 };
    this.#flows.set(name, flow);
    return flow;
  }

  /** Moves items from the flow to the batch while its credit lasts. Returns whether it had any eligible item. */
  #takeTurn(flow: Flow<W>, batch: Batch<W>): boolean {
    if (flow !== this.#interruptedFlow)
      flow.credit += Math.max(1, this.#options.weightOf(flow.name));
    // Fairness does not apply to a single flow, so ignore item costs.
    const isOnlyFlow = this.#activeFlows.length === 1;
    this.#interruptedFlow = undefined;
    const remaining: W[] = [];
    let hadEligible = false;
    let [scanned, skipped] = [0, 0];
    for (const item of flow.items) {
      if (batch.rows >= batch.maxRows || skipped === maxSkipsPerCall * batch.maxRows) break;
      scanned += 1;
      if (batch.shouldDrop(item)) continue;
      const placement = this.#classify(batch, item);
      if (placement === 'skipped' || placement === 'blocked') {
        remaining.push(item);
        // Blocked items do not count as skipped: `nextKind` may have found an eligible item behind any number of them.
        if (placement === 'skipped') skipped += 1;
        continue;
      }
      hadEligible = true;
      if (placement === 'coalesced') continue;
      const cost = isOnlyFlow ? flow.credit : item.size;
      if (flow.credit < cost) {
        scanned -= 1;
        break;
      }
      flow.credit -= cost;
      flow.waitsSince = this.#batches;
      batch.calls.set(placement.index, item);
      batch.rows += item.rows;
    }
    this.#size -= scanned - remaining.length;
    flow.items.splice(0, scanned, ...remaining);
    this.#endTurn(flow, batch, hadEligible);
    return hadEligible;
  }

  #endTurn(flow: Flow<W>, batch: Batch<W>, hadEligible: boolean): void {
    const hasItems = flow.items.length > 0;
    if (hasItems && batch.rows >= batch.maxRows) this.#interruptedFlow = flow;
    // A flow cannot accumulate credit while it has nothing eligible.
    if (!hasItems || !hadEligible) flow.credit = 0;
  }

  /** Returns the item's index in the batch, or the reason that it gets none. */
  #classify(
    batch: Batch<W>,
    item: W,
  ): { readonly index: string | W } | 'coalesced' | 'skipped' | 'blocked' {
    const { mayRepeatKeys, mustWait, coalesce } = this.#options;
    if (mustWait?.(item)) return 'blocked';
    const needsOwnBatch = item.rows === Infinity && batch.rows > 0;
    if (item.kind !== batch.kind || needsOwnBatch) return 'skipped';
    if (mayRepeatKeys?.(item)) return { index: item };
    const first = batch.calls.get(item.key);
    const sent = first && coalesce?.(first, item);
    if (sent) {
      batch.calls.set(item.key, sent);
      return 'coalesced';
    }
    if (!first && !batch.blockedKeys.has(item.key)) return { index: item.key };
    batch.blockedKeys.add(item.key);
    return 'skipped';
  }
}

function isSettled({ settled }: QueueItem): boolean {
  return settled;
}
