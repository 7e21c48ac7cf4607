import { StoreError } from '../../../base/errors.ts';
import type { Change, ChangePosition } from '../../../replication/replica/change-source.ts';
import type { Cancel } from '../../../base/runtime/clock.ts';
import { QueueFullError } from '../../../base/runtime/limiter.ts';
import type { Subscriber } from '../hub/subscriber.ts';
import type { FeedCursor } from '../resume/feed-cursor.ts';
import { gapReasons } from '../resume/replica-progress.ts';
import {
  catchUpOverloaded,
  openingGap,
  toQueueItem,
  type Relocation,
  type FeedMessage,
  type SubscriptionOptions,
} from '../subscription/contract.ts';
import { EventQueue } from '../subscription/event-queue.ts';
import type { LiveQueryOptions } from './contract.ts';
import type { Page } from './query-reader.ts';
import { QueryRun } from './query-run.ts';
import { mapWithPauses, withPauses } from '../../../base/runtime/pauses.ts';

interface RunPlan {
  readonly after: FeedCursor | undefined;
  readonly hasSnapshot: boolean;
  /** The reason for the gap that opens the run. */
  readonly gap: string | undefined;
  /** Set for the first run, whose errors are reported by `start`. Called once the run has proved able to read. */
  readonly onOpen?: (cursor: FeedCursor) => void;
}

const pageSizes = { snapshot: 100, seed: 500 };

/**
 * A subscription to an index selection, in one generation of a keyspace. A client reads its entries after the first
 * bookmark and after each gap, so those are sent only when the query knows which keys that read can return.
 */
export class LiveQuery<T> implements Subscriber {
  readonly selector: LiveQueryOptions['selector'];
  readonly holders: Subscriber['holders'];
  readonly queue: EventQueue<T>;
  readonly #options: LiveQueryOptions;
  readonly #toEvent: SubscriptionOptions<T>['toEvent'];
  #run: QueryRun | undefined;
  #isSeeding = true;
  /** A gap that became necessary during the seed. It waits, so that it does not cut a snapshot short. */
  #deferredGap: string | undefined;
  /**
   * The page that the last seed failed to read or, if `isPartial`, read without one of the replicas. The seed is
   * repeated, with a gap, once that page can be read in full. A smaller probe could succeed although the seed cannot.
   */
  #missed: { readonly page: Page; readonly isPartial: boolean } | undefined;
  #cancelBookmark: Cancel | undefined;

  constructor(options: LiveQueryOptions, toEvent: SubscriptionOptions<T>['toEvent']) {
    this.#options = options;
    this.#toEvent = toEvent;
    this.selector = options.selector;
    this.holders = options.holders;
    const { queueEvents: maxLength, queueChars: maxSize } = options.limits;
    this.queue = new EventQueue({ maxLength, maxSize }, () => this.#close(), options.memory);
  }

  /**
   * Resolves once the first bookmark is queued. Returns false if no replica was reachable. Rejects with INDEX_BUILDING,
   * OVERLOADED and, for a snapshot, the other errors of `find`.
   */
  async start(readyMs: number, { bookmark = true } = {}): Promise<boolean> {
    const { hub, after, hasSnapshot } = this.#options;
    hub.attach(this);
    if ((await hub.waitUntilJoined(this, readyMs)) === 0 || this.queue.closed) return false;
    const gap = openingGap(this.#options) ?? (this.#isStale(after) ? 'expired' : undefined);
    return new Promise((resolve, reject) => {
      let isOpen = false;
      const onOpen = (cursor: FeedCursor): void => {
        // Reuse the old cursor, so that a client that disconnects before a gap gets the gap again.
        if (bookmark) this.#emit({ kind: 'bookmark', cursor: after ?? cursor });
        this.#scheduleBookmark();
        resolve((isOpen = true));
      };
      this.#startRun({ after: gap ? undefined : after, hasSnapshot, gap, onOpen }).then(
        () => resolve(false),
        (error: unknown) => (isOpen ? void this.#fail(error) : reject(toError(error))),
      );
    });
  }

  onJoined(replica: string, position: ChangePosition): void {
    this.#run?.onJoined(replica, position);
  }

  deliver(replica: string, change: Change): void {
    this.#run?.deliver(replica, change);
  }

  /** During a seed, catch-up finds the gap by itself. */
  onGap(_replica: string, reason: string): void {
    if (!this.#isSeeding) this.#restart(reason);
  }

  onMove(move: Relocation): void {
    this.#run?.relocate(move);
    this.#options.hub.relocate(this);
    if (move.needsGap) this.#restart('moved');
  }

  onFormerLogRead(replica: string): void {
    if (this.#run?.hasCaughtUpWith(replica))
      this.onMove({ ...this.#options.holders.release(replica), needsGap: false });
  }

  #isStale(cursor: FeedCursor | undefined): boolean {
    return (cursor?.staleAtMs ?? Infinity) <= this.#options.clock.nowMs();
  }

  async #startRun(plan: RunPlan): Promise<void> {
    const { after, hasSnapshot, gap } = plan;
    const run = new QueryRun(this.#options, {
      subscriber: this,
      after,
      hasEarlierKeys: after !== undefined || (hasSnapshot && gap !== undefined),
      emit: (update, cursor) => this.#emit({ ...update, cursor }),
      waitForCapacity: () => this.queue.waitForCapacity(),
      onGap: (reason) => this.#restart(reason),
    });
    [this.#run, this.#missed] = [run, undefined];
    await (hasSnapshot ? this.#sendSnapshot(run, plan) : this.#seed(run, plan));
    if (this.queue.closed) return;
    const nextGap = this.#deferredGap ?? (this.#isStale(after) ? 'expired' : undefined);
    [this.#isSeeding, this.#deferredGap] = [false, undefined];
    if (nextGap === undefined) run.follow();
    else this.#restart(nextGap);
  }

  #open(run: QueryRun, { gap, onOpen }: RunPlan): void {
    if (this.queue.closed) return;
    onOpen?.(run.cursor());
    if (gap === undefined) return;
    this.#emit({ kind: 'gap', reason: gapReasons[gap] ?? gap, cursor: run.cursor() });
  }

  async #seed(run: QueryRun, plan: RunPlan): Promise<void> {
    const { clock, limits, log, replacement } = this.#options;
    const first = Math.min(pageSizes.seed, limits.maxSeedKeys);
    let [after, count]: [string | undefined, number] = [undefined, 0];
    try {
      do {
        const { matches, next, isPartial } = await run.readPage({ first, after });
        if (this.queue.closed) return;
        const seeding = mapWithPauses(
          clock,
          matches,
          (match) => this.queue.closed || run.results.seed(match, plan.after === undefined),
        );
        if (seeding instanceof Promise) await seeding;
        if (isPartial) this.#missed = { page: { first, after }, isPartial };
        [after, count] = [next, count + first];
      } while (after !== undefined && count < limits.maxSeedKeys);
      if (after !== undefined) run.results.markSeedIncomplete();
    } catch (error) {
      const isSubscribing = plan.onOpen !== undefined && !replacement;
      if (error instanceof QueueFullError || (isSubscribing && !isUnavailable(error))) throw error;
      if (this.queue.closed) return;
      log.warn({ reason: toError(error).message }, 'live query failed to read its keys');
      this.#missed = { page: { first, after }, isPartial: false };
      run.results.markSeedIncomplete();
    }
    this.#open(run, plan);
  }

  /** Ends with a bookmark, so that the client knows that the snapshot is complete. */
  async #sendSnapshot(run: QueryRun, plan: RunPlan): Promise<void> {
    let after: string | undefined;
    do {
      const page: Page = { first: pageSizes.snapshot, after };
      const { matches, next, isPartial } = await run.readPage(page);
      if (after === undefined) this.#open(run, plan);
      if (isPartial) this.#missed = { page, isPartial };
      const cells = matches.map(({ cell }) => cell);
      this.queue.holding?.add(cells);
      for (const match of matches) {
        await this.queue.waitForCapacity();
        if (this.queue.closed) return;
        const sending = withPauses(this.#options.clock, () => {
          if (!this.queue.closed) run.emit(run.results.seed(match, true));
        });
        if (sending instanceof Promise) await sending;
      }
      this.queue.holding?.remove(cells);
      after = next;
    } while (after !== undefined);
    await this.queue.waitForCapacity();
    this.#emit({ kind: 'bookmark', cursor: run.cursor() });
  }

  /** Sends nothing until the gap, so a client that disconnects before it resumes from an earlier cursor. */
  #restart(gap: string): void {
    if (this.queue.closed) return;
    if (this.#isSeeding) return void (this.#deferredGap ??= gap);
    this.#isSeeding = true;
    this.#run?.close();
    void this.#reseed(gap).catch((error: unknown) => this.#fail(error));
  }

  async #reseed(gap: string): Promise<void> {
    await this.queue.waitForCapacity();
    this.#deferredGap = undefined;
    if (!this.queue.closed) await this.#startRun({ after: undefined, hasSnapshot: false, gap });
  }

  #emit(message: FeedMessage): void {
    const seenMs = this.#options.clock.monotonicMs();
    const item = toQueueItem(message, () => this.#toEvent(message, seenMs));
    if (!this.queue.push(item)) this.#restart('slow');
  }

  /** After a drop the snapshot stays without its closing bookmark, and `KeyspaceFollower` reports the drop. */
  async #fail(error: unknown): Promise<void> {
    if (!(await this.#options.isDropped().catch(() => false))) this.queue.fail(toError(error));
  }

  #scheduleBookmark(): void {
    this.#cancelBookmark = this.#options.bookmarks.schedule(this.#onBookmarkDue);
  }

  readonly #onBookmarkDue = (): void => {
    if (this.queue.closed) return;
    this.#scheduleBookmark();
    if (!this.#run || this.#isSeeding) return;
    if (this.queue.length === 0) this.#emit({ kind: 'bookmark', cursor: this.#run.cursor() });
    void this.#retrySeed(this.#run);
  };

  async #retrySeed(run: QueryRun): Promise<void> {
    if (!this.#missed) return;
    const { hub, reader } = this.#options;
    const { page, isPartial } = this.#missed;
    const probe = () => reader.canRead(page, { fromEveryReplica: isPartial });
    const canRead = await hub.catchUpLimiter.run(probe).catch(() => false);
    if (canRead && run === this.#run) this.#restart('recovered');
  }

  #close(): void {
    this.#cancelBookmark?.();
    this.#run?.close();
    this.#options.hub.detach(this);
  }
}

function isUnavailable(error: unknown): boolean {
  return (
    error instanceof StoreError &&
    (error.code === 'QUORUM_UNAVAILABLE' || error.code === 'READ_TIMEOUT')
  );
}

function toError(error: unknown): Error {
  if (error instanceof QueueFullError) return catchUpOverloaded();
  return error instanceof Error ? error : new Error(String(error));
}
