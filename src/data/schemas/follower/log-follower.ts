import { StoreError } from '../../../base/errors.ts';
import { repeat, type Loop } from '../../../base/runtime/loop.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { Change, ChangeSource, KeyRange } from '../../../replication/replica/change-source.ts';
import type { Lease } from '../../../replication/replica/lease.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { LogTails, type LogBatch, type Positions } from './log-tails.ts';

/** Turns changes into work, for as long as one gateway holds the lease. */
export interface Term {
  /** The stored positions, at which the term starts. */
  readonly start: Positions;
  /** If true, `save` runs as often as while the logs show changes. */
  readonly hasUnsavedWork?: boolean;
  ranges(): readonly KeyRange[];
  consume(batch: LogBatch): Promise<void>;
  /** Stores the work of all batches so far, and only then the positions. A successor thus misses nothing. */
  save(positions: Positions): Promise<void>;
  /** Stops all work, and stores nothing. */
  end?(): void;
}

type HeldLease = Pick<Lease<never, unknown>, 'isHeld' | 'release' | 'renewWhile'> & {
  tryAcquire(): Promise<unknown>;
};

export interface FollowerOptions<T extends Term> {
  readonly name: string;
  readonly coordinator: Pick<Deps, 'clock' | 'log'>;
  readonly cluster: Cluster;
  readonly sources: () => readonly ChangeSource[];
  /** Must last `followerLeaseMs`. */
  readonly lease: HeldLease;
  /** The time between reads of the logs, and the least time once they have been quiet. */
  readonly pollMs: number;
  readonly quietPollMs: number;
  readonly canFollow: () => boolean | Promise<boolean>;
  /** Returns true if another gateway should follow instead. There is no term before the takeover. */
  readonly mustYield?: (term: T | undefined) => Promise<boolean>;
  readonly takeOver: () => Promise<T>;
}

/** The times are monotonic. */
interface Progress<T> {
  readonly term: T;
  positions: Positions;
  saveAtMs: number;
  savedMs: number;
  /** The last read of the logs, and the last one that found a change. */
  readMs: number;
  changedMs: number;
}

/** Longer than the interval of an idle gateway's loops. */
export const followerLeaseMs = 5_000;
const renewMs = 1_500;
const quietAfterMs = 10_000;
/** The maximum age of the stored positions after a change to a followed keyspace, and otherwise. */
const saveMs = { busy: 2_000, idle: 60_000 };

/** A follower reads the directory's changes too, so a push or a restore takes effect without polling it. */
export const directoryRange = rangeOf({ tenant: '$system', storageName: 'keyspaces' });

/** Reads the change logs on one gateway at a time, with one statement per replica for all tenants. */
export class LogFollower<T extends Term = Term> {
  readonly #options: FollowerOptions<T>;
  readonly #tails: LogTails;
  #progress: Progress<T> | undefined;
  #claimAtMs = -Infinity;
  #ticking = Promise.resolve();
  #isStopped = false;

  constructor(options: FollowerOptions<T>) {
    this.#options = options;
    this.#tails = new LogTails(options.cluster, options.sources);
  }

  get isLeading(): boolean {
    return this.#progress !== undefined && !this.#isStopped;
  }

  start(): Loop {
    const { coordinator, name, pollMs: everyMs } = this.#options;
    const { clock, log } = coordinator;
    const loop = repeat({ clock, log, name, everyMs }, () => (this.#ticking = this.#tick()));
    return {
      stop: () => {
        loop.stop();
        this.#isStopped = true;
        this.#tails.close();
      },
    };
  }

  /** Call it once the loop is stopped. A successor can then start immediately, and repeats nothing. Never rejects. */
  async handOver(finish: (term: T) => Promise<void>): Promise<void> {
    await this.#ticking.catch(() => undefined);
    const progress = this.#progress;
    if (!progress) return;
    await finish(progress.term);
    await progress.term.save(progress.positions).catch(() => undefined);
    await this.#resign();
  }

  async #tick(): Promise<void> {
    const { cluster, canFollow, lease } = this.#options;
    if (cluster.topology.epoch === 0 || !(await canFollow())) return;
    try {
      for (let hasMore = true; hasMore && (await this.#holdLease());)
        hasMore = await lease.renewWhile(async () =>
          this.#follow((this.#progress ??= await this.#takeOver())),
        );
    } catch (error) {
      // Another gateway may reach the replicas that this one cannot.
      await this.#resign();
      if (!(error instanceof StoreError)) throw error;
    } finally {
      if (!this.isLeading) this.#tails.close();
    }
  }

  async #holdLease(): Promise<boolean> {
    const { coordinator, lease, mustYield } = this.#options;
    const nowMs = coordinator.clock.monotonicMs();
    if (nowMs >= this.#claimAtMs && !this.#isStopped) {
      this.#claimAtMs = nowMs + renewMs;
      if (!(await lease.tryAcquire())) this.#endTerm();
      else if (await mustYield?.(this.#progress?.term)) await this.#resign();
    }
    return lease.isHeld && !this.#isStopped;
  }

  #endTerm(): void {
    this.#progress?.term.end?.();
    this.#progress = undefined;
  }

  /** Gives another gateway time to take the lease. */
  async #resign(): Promise<void> {
    const { coordinator, lease } = this.#options;
    this.#endTerm();
    await lease.release();
    this.#claimAtMs = coordinator.clock.monotonicMs() + 2 * renewMs;
  }

  async #takeOver(): Promise<Progress<T>> {
    const term = await this.#options.takeOver();
    const changedMs = this.#options.coordinator.clock.monotonicMs();
    const never = { saveAtMs: -Infinity, savedMs: -Infinity, readMs: -Infinity };
    return { term, positions: term.start, changedMs, ...never };
  }

  /** Processes one page of each log. Returns true if a log has more. */
  async #follow(progress: Progress<T>): Promise<boolean> {
    const { coordinator, quietPollMs } = this.#options;
    const { term } = progress;
    // Most of the last batch's work is done by now, and need not be stored.
    if (progress.readMs > -Infinity) await this.#saveIfDue(progress);
    const startMs = coordinator.clock.monotonicMs();
    const isQuiet = startMs > progress.changedMs + quietAfterMs;
    if (isQuiet && startMs < progress.readMs + quietPollMs) return false;
    progress.readMs = startMs;
    const batch = await this.#tails.read(progress.positions, term.ranges());
    await term.consume(batch);
    progress.positions = batch.positions;
    const nowMs = coordinator.clock.monotonicMs();
    if (batch.hasGap || batch.changes.length > 0)
      progress.saveAtMs = Math.min(progress.saveAtMs, nowMs + saveMs.busy);
    if (batch.hasMore || batch.changes.length > 0) progress.changedMs = nowMs;
    return batch.hasMore;
  }

  async #saveIfDue(progress: Progress<T>): Promise<void> {
    const { term, positions, saveAtMs, savedMs } = progress;
    const nowMs = this.#options.coordinator.clock.monotonicMs();
    if (nowMs < saveAtMs && !(term.hasUnsavedWork && nowMs >= savedMs + saveMs.busy)) return;
    await term.save(positions);
    progress.savedMs = nowMs;
    progress.saveAtMs = nowMs + saveMs.idle;
  }
}

type StoredKeyspace = Pick<Keyspace, 'tenant' | 'storageName'>;

export function rangeOf({ tenant, storageName }: StoredKeyspace): KeyRange {
  return { tenant, storageName, from: '', to: undefined };
}

export function storedName({ tenant, storageName }: StoredKeyspace): string {
  return `${tenant}/${storageName}`;
}

/** Returns the keys of the changed system records. Each is a tenant's stored name, or starts with that and a slash. */
export function systemKeysIn(changes: readonly Change[]): ReadonlySet<string> {
  return new Set(changes.flatMap(({ tenant, key }) => (tenant === '$system' ? key : [])));
}

/** Returns the key of a keyspace's record in the directory. */
export function keyOf({ tenant, name }: Pick<Keyspace, 'tenant' | 'name'>): string {
  return `${tenant}/${name}`;
}

export function tenantOf(systemKey: string): string {
  return systemKey.replace(/\/.*/s, '');
}

export function tenantsOf(systemKeys: Iterable<string>): ReadonlySet<string> {
  return new Set([...systemKeys].map(tenantOf));
}
