import type { ChangeSession, RecentQuery } from '../../../replication/replica/change-source.ts';
import type { ProgressTracker } from './progress-tracker.ts';
import { openLog, type LogReader } from './log-reader.ts';
import { clockSlackUs } from '../dedup/newest.ts';
import { warmUp, type LogContext } from './warm-up.ts';
import type { SubscriptionOptions } from '../subscription/contract.ts';

const retryMs = 100;

/** Reads past changes for one subscription, over the hub's side sessions. */
export class CatchUp {
  readonly #options: Omit<SubscriptionOptions<unknown>, 'toEvent'>;
  readonly #progress: ProgressTracker;
  readonly #isClosed: () => boolean;

  constructor(
    options: Omit<SubscriptionOptions<unknown>, 'toEvent'>,
    progress: ProgressTracker,
    isClosed: () => boolean,
  ) {
    this.#options = options;
    this.#progress = progress;
    this.#isClosed = isClosed;
  }

  /**
   * Opens a reader from the replica's resume point to its tail. Returns undefined if the subscription has closed.
   * Rejects with `QueueFullError` if too many reads are waiting.
   */
  open(replica: string): Promise<LogReader | undefined> {
    const { isWarmedUp, resumePoint } = this.#progress.get(replica);
    // Opening needs no query in this case, so it bypasses the limiter.
    if (isWarmedUp && 'seen' in resumePoint) return this.#read(replica, openLog);
    return this.#readLimited(replica, openLog);
  }

  /** Loads the recently reported states, so that the subscription never emits an older one. */
  async warmUpAll(): Promise<void> {
    if (this.#options.selector.selections) this.#skipWarmUp();
    else if (this.#options.after) await this.#warmUpResumed();
    else await this.#warmUpNew();
    this.#options.seen.endWarmUp();
  }

  /** A live query would have to load its whole keyspace's. After resuming, it instead reads the keys that change first. */
  #skipWarmUp(): void {
    const { holders, after, seen } = this.#options;
    for (const replica of holders.replicas) this.#progress.get(replica).isWarmedUp = true;
    if (after)
      seen.raiseHorizon(Math.max(after.createdAtMs * 1000, after.horizonUs) + clockSlackUs);
  }

  /**
   * A lagging replica may report an older state than another replica delivered before. Detecting that requires every
   * replica's recent log, so this waits up to `warmUpTimeoutMs` for them. If one is still missing, it raises the
   * horizon, and older reports then trigger a lookup.
   */
  async #warmUpResumed(): Promise<void> {
    const { hub, holders, clock, limits, seen } = this.#options;
    const deadlineMs = clock.monotonicMs() + limits.warmUpTimeoutMs;
    const attempt = async (replica: string): Promise<void> => {
      while (!this.#isClosed()) {
        if (hub.isLive(replica) && (await this.#tryWarmUp(replica))) return;
        if (clock.monotonicMs() + retryMs > deadlineMs) return;
        await clock.sleep(retryMs);
      }
    };
    // After a move, any replica is a former holder. One without a position has delivered nothing.
    const needed = holders.replicas.filter(
      (replica) =>
        !holders.former.includes(replica) || 'seen' in this.#progress.get(replica).resumePoint,
    );
    await Promise.all(needed.map(attempt));
    if (needed.every((replica) => this.#progress.get(replica).isWarmedUp)) return;
    this.#progress.raiseHorizon(this.#progress.createdAtMs * 1000 + clockSlackUs);
    seen.raiseHorizon(this.#progress.horizonUs);
  }

  /**
   * A new subscription has delivered nothing yet. If a replica's warm-up fails, its recent changes are therefore
   * delivered instead of being treated as seen.
   */
  async #warmUpNew(): Promise<void> {
    const joined = this.#progress.replicasIn('catching');
    await Promise.all(joined.map((replica) => this.#tryWarmUp(replica)));
    for (const replica of this.#options.holders.replicas) {
      const progress = this.#progress.get(replica);
      if (!progress.isWarmedUp) progress.resumePoint = { sinceMs: this.#progress.createdAtMs };
      progress.isWarmedUp = true;
    }
  }

  /**
   * Finding a position by time goes through the limiter. With a known position, the warm-up runs immediately, so that
   * it is batched with those of other subscriptions.
   */
  #tryWarmUp(replica: string): Promise<boolean> {
    const hasPosition = 'seen' in this.#progress.get(replica).resumePoint;
    const done = hasPosition ? this.#read(replica, warmUp) : this.#readLimited(replica, warmUp);
    return done.then(
      () => true,
      () => false,
    );
  }

  #readLimited<T>(
    replica: string,
    work: (context: LogContext) => Promise<T>,
  ): Promise<T | undefined> {
    return this.#options.hub.catchUpLimiter.run(() => this.#read(replica, work));
  }

  async #read<T>(
    replica: string,
    work: (context: LogContext) => Promise<T>,
  ): Promise<T | undefined> {
    const { hub } = this.#options;
    if (this.#isClosed()) return undefined;
    const opening = hub.sideSession(replica);
    try {
      return await work(this.#contextFor(replica, await opening));
    } catch (error) {
      hub.dropSideSession(replica, opening);
      throw error;
    }
  }

  #contextFor(replica: string, session: ChangeSession): LogContext {
    const progress = this.#progress.get(replica);
    const { createdAtMs } = this.#progress;
    const horizonUs = (): number => this.#progress.horizonUs;
    const readRecent = (query: RecentQuery) => this.#options.hub.recentChanges.read(replica, query);
    return {
      ...this.#options,
      replica,
      progress,
      session,
      readRecent,
      createdAtMs,
      horizonUs,
    };
  }
}
