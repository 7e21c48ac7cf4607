import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Partitions } from './followed-partitions.ts';
import { LogTail, type Follower, type Span, type TailDeps } from './log-tail.ts';
import type { Payoff } from './payoff.ts';

export interface LogDeps extends TailDeps {
  readonly cluster: TailDeps['cluster'] & Pick<Cluster, 'replica' | 'history'>;
}

/** A tail that a read has needed within this time is likely to be needed by the relations of the next query. */
const recentlyNeededMs = 1_000;

/**
 * The tails of one tenant. A poll covers all its keyspaces that are cached from that replica, so that a query's
 * relations need no further one.
 */
export class TenantLogs {
  readonly #deps: LogDeps;
  readonly #tenant: string;
  readonly #tails = new Map<string, LogTail>();

  constructor(deps: LogDeps, tenant: string) {
    this.#deps = deps;
    this.#tenant = tenant;
  }

  spansFor(follower: Follower, wanted: Partitions, nowMs: number): readonly Span[] {
    const spans: Span[] = [];
    for (const tail of this.#tails.values()) {
      const span = tail.spanFor(follower, wanted, nowMs);
      if (span) spans.push(span);
    }
    return spans;
  }

  /** Has the replicas deliver the follower's changes, and gets a position where one is missing. No request waits. */
  follow(follower: Follower, replicas: readonly string[], payoff: Payoff): void {
    const nowMs = this.#deps.coordinator.clock.monotonicMs();
    for (const id of replicas) {
      const tail = this.#tailOf(id);
      if (!tail) continue;
      tail.follow(follower);
      if (!tail.hasPosition(nowMs)) void tail.confirm(nowMs, payoff);
    }
  }

  unfollow(follower: Follower): void {
    for (const { followers } of this.#tails.values()) followers.delete(follower);
  }

  /** Starts the polls that the later reads of a query are likely to wait for, among the replicas of this result. */
  pollAhead({ replicas }: Receipt, sinceMs: number): void {
    for (const { replica } of replicas) {
      const tail = this.#tails.get(replica);
      const isLikely = tail && sinceMs - tail.neededMs < recentlyNeededMs;
      if (isLikely && !tail.isCheckedSince(sinceMs) && !this.#deps.cluster.isRemote(tail.replica))
        void tail.confirm(sinceMs);
    }
  }

  /** Reports whether another region stood in for a slow local replica. Each hit would wait for that region. */
  wasHedgedFarAway(witnesses: readonly string[], { replicas }: Receipt): boolean {
    const { cluster } = this.#deps;
    return (
      replicas.some((one) => witnesses.includes(one.replica) && cluster.isRemote(one)) &&
      replicas.some((one) => one.status === 'PENDING' && !cluster.isRemote(one))
    );
  }

  #tailOf(id: string): LogTail | undefined {
    const replica = this.#deps.cluster.replica(id);
    const known = this.#tails.get(id);
    if (!replica || known?.replica === replica) return known;
    const tail = new LogTail(this.#deps, replica, this.#tenant);
    this.#tails.set(id, tail);
    return tail;
  }
}
