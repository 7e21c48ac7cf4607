import type { Deps } from '../../../replication/coordinator/deps.ts';
import { hedgeLimits } from '../../../replication/coordinator/hedging.ts';
import type { PolledChange, PollResult } from '../../../replication/replica/change-poller.ts';
import type { ChangePosition } from '../../../replication/replica/change-source.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import type { Cancel } from '../../../base/runtime/clock.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { includesAll, type Partitions } from './followed-partitions.ts';
import { maxWatchMs, momentOf, type Moment } from './moment.ts';
import { costs, type Payoff } from './payoff.ts';

/** An unbroken part of one replica's log. Every change in it was delivered to the followers of that time. */
export interface Span {
  readonly tail: LogTail;
  /** The start of the latest poll that has completed. */
  checked: Moment;
  /** The duration of that poll. */
  pollMs: number;
}

/** Receives the changes of one keyspace. A follower that has once been left out of a poll must not follow again. */
export interface Follower {
  readonly storageName: string;
  readonly needsCells: boolean;
  /** Called before each poll. It drops what the current topology has moved, and returns what the poll must report. */
  preparePoll(nowMs: number): Partitions;
  onChanges(span: Span, changes: readonly PolledChange[]): void;
}

/** The part of its keyspace that a poll reports to each follower. */
type Filter = ReadonlyMap<Follower, Partitions>;

export interface TailDeps {
  readonly coordinator: Pick<Deps, 'clock' | 'hedging'>;
  readonly cluster: Pick<Cluster, 'topology' | 'isRemote' | 'replicas'>;
}

interface Poll {
  readonly confirmed: PromiseWithResolvers<boolean>;
  /** Charged for the poll. */
  payoff: Payoff | undefined;
}

interface SentPoll extends Poll {
  readonly start: Moment;
  readonly filter: Filter;
}

const pollLimits = { limit: 5_000, bytes: 262_144 } as const;
const pollTimeoutMs = 2_000;
/** A poll waits this long for the one in flight. Waiting for a distant replica would add a round trip. */
const overlapAfterMs = 10;
/** Giving up turns all of a poll's requests into ordinary reads, so it comes later than the hedge of one read. */
const minHedgeMs = 20;

/** Follows one tenant's changes on one replica. It polls only when a read needs it. */
export class LogTail {
  readonly replica: GuardedReplica;
  /** When a read last waited for this tail, in monotonic time. */
  neededMs = -Infinity;
  /** The keyspaces with results that this replica has served. */
  readonly followers = new Set<Follower>();
  readonly #deps: TailDeps;
  readonly #tenant: string;
  #latest: { span: Span; position: ChangePosition } | undefined;
  #next: Poll | undefined;
  #cancelOverlap: Cancel | undefined;
  /** Oldest first. A poll leaves when it, or a later one, has completed. */
  readonly #inFlight: SentPoll[] = [];
  #isOverdue = false;
  #hedgeMs = minHedgeMs;

  constructor(deps: TailDeps, replica: GuardedReplica, tenant: string) {
    this.#deps = deps;
    this.replica = replica;
    this.#tenant = tenant;
  }

  /**
   * Returns the span that will deliver all changes to `wanted` that a read sent now does not see, if there is one. The
   * follower must include `wanted` in later polls. One in flight may still pass such a change, so it must include it
   * too.
   */
  spanFor(follower: Follower, wanted: Partitions, nowMs: number): Span | undefined {
    const reports = ({ filter }: SentPoll): boolean =>
      filter.has(follower) && includesAll(filter.get(follower), wanted);
    const isReported = this.followers.has(follower) && this.#inFlight.every(reports);
    return isReported && this.hasPosition(nowMs) ? this.#latest?.span : undefined;
  }

  /** The first follower starts a new span, so that it is not sent the changes of a time in which nothing was cached. */
  follow(follower: Follower): void {
    if (this.followers.size === 0) this.#latest = undefined;
    this.followers.add(follower);
  }

  /** The entries of an old span have all lapsed, and its changes would be many. */
  hasPosition(nowMs: number): boolean {
    return this.#latest !== undefined && nowMs - this.#latest.span.checked.monotonicMs < maxWatchMs;
  }

  isOpen(span: Span): boolean {
    return span === this.#latest?.span;
  }

  isCheckedSince(sinceMs: number): boolean {
    return this.#latest !== undefined && this.#latest.span.checked.monotonicMs > sinceMs;
  }

  /** Reports whether a poll is likely to be quick, and leaves time for an ordinary read if it is not. */
  isResponsive(leftMs: number): boolean {
    const { replica } = this;
    if (this.#isOverdue || leftMs < 2 * this.#hedgeMs) return false;
    if (replica.state !== 'UP' || replica.isFull) return false;
    return !replica.statsFor('read').slow || this.#isQuickerThanScans();
  }

  /**
   * Reports whether a poll of this slow replica still takes less time than a scan of any other. Busy replicas take turns
   * at being the slow one. If each turn replaced its hits with scans, those scans would keep them busy.
   */
  #isQuickerThanScans(): boolean {
    const { coordinator, cluster } = this.#deps;
    const nowMs = coordinator.clock.monotonicMs();
    const reads = this.replica.statsFor('read');
    const pollMs = Math.max(reads.latestMedian() ?? 0, reads.silentForMs(nowMs));
    const scansMs = cluster.replicas.flatMap((other) =>
      other === this.replica
        ? []
        : (other.statsFor('scan').p95(nowMs, hedgeLimits.minSamples) ?? []),
    );
    return scansMs.length > 0 && pollMs < Math.min(...scansMs);
  }

  /**
   * Resolves with true once a poll that started after `sinceMs` has delivered its changes, and with false if it fails
   * or is slow. Requests share a poll until it is sent.
   */
  confirm(sinceMs: number, payoff?: Payoff): Promise<boolean> {
    if (this.#isOverdue) return Promise.resolve(false);
    const sent = this.#inFlight.find(({ start }) => start.monotonicMs > sinceMs);
    const poll = sent ?? this.#next ?? this.#schedule();
    poll.payoff ??= payoff;
    return poll.confirmed.promise;
  }

  #schedule(): Poll {
    this.#next = { confirmed: Promise.withResolvers(), payoff: undefined };
    if (this.#inFlight.length === 0) this.#sendAtEndOfTick();
    else
      this.#cancelOverlap = this.#deps.coordinator.clock.after(
        overlapAfterMs,
        this.#sendAtEndOfTick,
      );
    return this.#next;
  }

  readonly #sendAtEndOfTick = (): void => {
    this.#cancelOverlap?.();
    this.#cancelOverlap = undefined;
    this.#deps.coordinator.clock.endOfTick(() => {
      const next = this.#next;
      this.#next = undefined;
      if (this.#isOverdue) next?.confirmed.resolve(false);
      else if (next) void this.#send(next);
    });
  };

  async #send(next: Poll): Promise<void> {
    const { clock } = this.#deps.coordinator;
    const start = momentOf(clock);
    const startMs = start.monotonicMs;
    const filter = new Map<Follower, Partitions>();
    for (const follower of this.followers) filter.set(follower, follower.preparePoll(startMs));
    const poll = Object.assign(next, { start, filter });
    const continued = this.hasPosition(startMs) ? this.#latest : undefined;
    const request = {
      ...pollLimits,
      tenant: this.#tenant,
      keyspaces: Array.from(filter, ([{ storageName, needsCells }, prefixes]) => {
        return { storageName, needsCells, prefixes };
      }),
      after: continued?.position,
      epoch: this.#deps.cluster.topology.epoch,
    };
    this.#inFlight.push(poll);
    const cancelHedge = this.#hedgeLater(poll);
    const deadlineMs = startMs + this.#hedgeMs + pollTimeoutMs;
    const result = await this.replica.pollChanges(request, { deadlineMs }).catch(() => undefined);
    cancelHedge();
    this.#finish(poll, continued?.span, result);
  }

  #hedgeLater(poll: SentPoll): Cancel {
    const { coordinator, cluster } = this.#deps;
    const { clock, hedging } = coordinator;
    const { replica } = this;
    const target = {
      replica,
      role: 'primary',
      isRemote: cluster.isRemote(replica) || undefined,
    } as const;
    this.#hedgeMs = Math.max(minHedgeMs, 2 * hedging.delayMs(target, 'read'));
    const giveUp = (): void => {
      if (!this.#inFlight.includes(poll)) return;
      this.#isOverdue = true;
      for (const { confirmed } of this.#inFlight) confirmed.resolve(false);
    };
    // Read pending I/O first, so that a busy event loop is not mistaken for a slow replica.
    return clock.after(this.#hedgeMs, () => clock.endOfTick(giveUp));
  }

  /** `span` is the one that the poll continued. A poll that a later one has overtaken is ignored. */
  #finish(poll: SentPoll, span: Span | undefined, result: PollResult | undefined): void {
    const index = this.#inFlight.indexOf(poll);
    if (index < 0) return;
    const finished = result ? this.#inFlight.splice(0, index + 1) : this.#inFlight.splice(index, 1);
    if (result) this.#advance(poll, span, result);
    for (const { confirmed } of finished) confirmed.resolve(result !== undefined);
    poll.payoff?.add(-costs.call - costs.scannedRow * (result?.scanned ?? 0));
    if (this.#inFlight.length > 0) return;
    this.#isOverdue = false;
    if (this.#cancelOverlap) this.#sendAtEndOfTick();
  }

  #advance(poll: SentPoll, continued: Span | undefined, { position, changes }: PollResult): void {
    const { start: checked, filter } = poll;
    const pollMs = this.#deps.coordinator.clock.monotonicMs() - checked.monotonicMs;
    if (!changes || !continued || continued !== this.#latest?.span) {
      this.#latest = { span: { tail: this, checked, pollMs }, position };
      return;
    }
    if (changes.length > 0) {
      const byKeyspace = Map.groupBy(changes, ({ storageName }) => storageName);
      for (const follower of filter.keys()) {
        const own = byKeyspace.get(follower.storageName);
        if (own) follower.onChanges(continued, own);
      }
    }
    // Only now, because an entry that has changed keeps the time of the poll before.
    Object.assign(continued, { checked, pollMs });
    this.#latest = { span: continued, position };
  }
}
