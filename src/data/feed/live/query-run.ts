import type { Change, ChangePosition } from '../../../replication/replica/change-source.ts';
import { policies } from '../../metadata/policies.ts';
import type { Route } from '../hub/query-router.ts';
import type { Subscriber } from '../hub/subscriber.ts';
import type { HolderChange } from '../keyspaces/holders.ts';
import type { FeedCursor } from '../resume/feed-cursor.ts';
import { openReader, type LogReader } from '../resume/log-reader.ts';
import { ProgressTracker } from '../resume/progress-tracker.ts';
import type { LiveQueryOptions, Update } from './contract.ts';
import type { MatchPage, Page } from './query-reader.ts';
import { ResultSet } from './result-set.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';

export interface RunOptions {
  readonly subscriber: Subscriber;
  /** The cursor to resume from. Undefined starts at the current time. */
  readonly after: FeedCursor | undefined;
  /** True if the client may hold keys from before the seed, which can have left since. */
  readonly hasEarlierKeys: boolean;
  readonly emit: (update: Update, cursor: FeedCursor) => void;
  readonly waitForCapacity: () => Promise<void>;
  /** `reason` is a key of `gapReasons`. The run must then be closed. */
  readonly onGap: (reason: string) => void;
}

const retryMs = 1_000;

/**
 * A live query from one gap to the next. It notes the log positions, seeds its result with `find`, and only then joins
 * the tails. The changes in between are read from the logs, so none is missed for a key that was not followed yet.
 */
export class QueryRun {
  readonly results: ResultSet;
  readonly #options: LiveQueryOptions;
  readonly #run: RunOptions;
  readonly #route: Route;
  readonly #progress: ProgressTracker;
  /** The keys that catch-up has reported on. Only a run with earlier keys needs them. */
  readonly #missedKeys = new Set<string>();
  /** Every change up to this cursor has been handed to `results`. */
  #handled: FeedCursor;
  #state: 'new' | 'seeding' | 'following' | 'closed' = 'new';

  constructor(options: LiveQueryOptions, run: RunOptions) {
    const { hub, clock, selector, keyspace } = options;
    this.#options = options;
    this.#run = run;
    const { merges } = policies[keyspace().conflicts];
    this.#route = hub.queries.open(run.subscriber, { ...selector, merges });
    this.#progress = new ProgressTracker(run.after, clock.nowMs());
    this.results = new ResultSet(options, this.#route, {
      cursor: () => this.#handled,
      onUpdate: (update) => this.emit(update),
      onGap: run.onGap,
    });
    this.#handled = run.after ?? this.#currentCursor();
  }

  /** The cursor for an event that is sent now. */
  cursor(): FeedCursor {
    if (this.#state === 'following') this.#handled = this.#currentCursor();
    return this.results.restrict(this.#handled);
  }

  emit(update: Update | undefined): void {
    for (const next of [update, ...this.results.takeSkipped()])
      if (next && this.#state !== 'closed') this.#run.emit(next, this.cursor());
  }

  /** Positions are noted only when the first read starts, because the log after them has to be read too. */
  readPage(page: Page): Promise<MatchPage> {
    const { hub, reader } = this.#options;
    return hub.catchUpLimiter.run(async () => {
      if (this.#state === 'closed') return { matches: [], next: undefined, isPartial: false };
      if (this.#state === 'new') this.#notePositions();
      return reader.page(page);
    });
  }

  /** Call it once the result is seeded. */
  follow(): void {
    const { hub, holders } = this.#options;
    if (this.#state === 'closed') return;
    this.#state = 'following';
    this.results.start();
    for (const replica of holders.replicas) hub.rejoin(this.#run.subscriber, replica);
  }

  relocate(change: HolderChange): void {
    if (this.#state !== 'new') this.#progress.relocate(change, this.#options.clock.nowMs());
  }

  hasCaughtUpWith(replica: string): boolean {
    return this.#isFollowing() && this.#progress.get(replica).state === 'live';
  }

  onJoined(replica: string, position: ChangePosition): void {
    if (this.#state !== 'following') return;
    Object.assign(this.#progress.get(replica), { state: 'catching', target: position });
    this.#catchUp(replica).catch((error: unknown) => this.#retry(replica, error));
  }

  deliver(replica: string, change: Change): void {
    if (this.#state !== 'following') return;
    const update = this.results.report(replica, change, false);
    this.emit(update);
    if (!update) this.#handled = this.#currentCursor();
  }

  close(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.results.close();
    this.#route.close();
  }

  #notePositions(): void {
    const { hub, holders } = this.#options;
    this.#state = 'seeding';
    for (const replica of holders.replicas) {
      const position = this.#run.after ? undefined : hub.dispatchedPosition(replica);
      if (position) this.#progress.startAt(replica, position);
      else this.#progress.get(replica);
    }
    this.#handled = this.#run.after ?? this.#currentCursor();
  }

  async #catchUp(replica: string): Promise<void> {
    const { hub } = this.#options;
    const progress = this.#progress.get(replica);
    const { createdAtMs } = this.#progress;
    const session = await hub.sideSession(replica);
    const open = () => openReader({ ...this.#options, replica, progress, session, createdAtMs });
    // Finding a position by time is a query. Opening at a known position is not.
    const reader = await ('seen' in progress.resumePoint ? open() : hub.catchUpLimiter.run(open));
    await this.#readLog(reader).finally(() => reader.close());
  }

  async #readLog(reader: LogReader): Promise<void> {
    const { holders, limits } = this.#options;
    const { replica } = reader;
    const progress = this.#progress.get(replica);
    for (let rows = 0; this.#isFollowing(); rows++) {
      const change = await reader.peek();
      await this.#run.waitForCapacity();
      if (!change || !this.#isFollowing()) break;
      if (rows >= limits.maxCatchUpRows || this.#missedKeys.size > limits.maxCatchUpKeys) {
        this.#run.onGap('backlog');
        return;
      }
      const reporting = withPauses(this.#options.clock, () => {
        if (!this.#isFollowing()) return;
        // The change's terms may take a merge, which must pause before anything has changed.
        if (!change.isLock) this.#route.matches(change);
        reader.shift(change);
        this.emit(this.#reportPast(replica, change));
      });
      if (reporting instanceof Promise) await reporting;
    }
    if (!this.#isFollowing()) return;
    if (reader.gap !== undefined) {
      this.#run.onGap(reader.gap);
      return;
    }
    progress.state = 'live';
    // A replica that has not joined yet will report the same keys.
    const live = this.#progress.replicasIn('live');
    if (holders.replicas.every((id) => live.includes(id))) this.#missedKeys.clear();
  }

  #reportPast(replica: string, change: Change): Update | undefined {
    if (!this.#run.hasEarlierKeys || change.isLock || this.#missedKeys.has(change.key))
      return this.results.report(replica, change, true);
    this.#missedKeys.add(change.key);
    return this.results.reportMissed(replica, change);
  }

  #retry(replica: string, error: unknown): void {
    const { hub, clock, log } = this.#options;
    if (!this.#isFollowing()) return;
    const reason = error instanceof Error ? error.message : 'unknown error';
    log.warn({ replica, reason }, 'live query failed to read the change log');
    hub.dropSideSession(replica);
    this.#progress.get(replica).state = 'waiting';
    clock.after(retryMs, () => {
      if (this.#isFollowing()) hub.rejoin(this.#run.subscriber, replica);
    });
  }

  /** A method, so that TypeScript does not narrow the state across an `await`. */
  #isFollowing(): boolean {
    return this.#state === 'following';
  }

  #currentCursor(): FeedCursor {
    const { clock, hub, holders, epoch, subscribedAtMs } = this.#options;
    return this.#progress.cursor({
      replicas: holders.replicas,
      nowMs: clock.nowMs(),
      epoch: epoch(),
      subscribedAtMs,
      dispatched: (replica) => hub.dispatchedPosition(replica),
    });
  }
}
