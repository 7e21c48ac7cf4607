import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { Limiter } from '../../../base/runtime/limiter.ts';

export interface Throttle {
  /** Records the replica's normal latency, and starts slowly. */
  reset(): void;
  /** Sleeps in proportion to `workedMs`, the time spent on `rows` rows. */
  wait(workedMs: number, rows: number): Promise<void>;
}

export interface PageSchedulerDeps {
  readonly clock: Clock;
  readonly memberCount: () => number;
  /** Returns the sum of the latencies of this gateway's requests so far. */
  readonly requestUs: () => number;
  readonly hasActivePeer: () => boolean;
  readonly createThrottle: (replica: GuardedReplica) => Throttle;
}

export interface PageCost {
  readonly rows: number;
  /** The time for which the page blocked the event loop. */
  readonly computeMs: number;
  /** The time for which it only waited for other replicas' pages. */
  readonly sleptMs?: number;
}

interface Lane {
  readonly limiter: Limiter;
  readonly tenants: Map<string, { readonly limiter: Limiter; pages: number }>;
  readonly throttle: Throttle;
  /** The mean number of requests in flight, up to 1, as of the last page. */
  load: number;
  last: { readonly workedMs: number; readonly rows: number; readonly endMs: number } | undefined;
}

/** A keyspace queues at most one page per replica. */
const oneAtATime = { maxRunning: 1, maxQueued: 100_000 };
/** After this long without a page, the replica's latency is taken as normal again. */
const idleAfterMs = 2_000;
/** The load is remembered for a while, because a request counts only when it ends. */
const loadHalfLifeMs = 500;
/** The least load to assume while other gateways serve requests, which this one cannot count. */
const peerLoad = 0.5;

/**
 * Runs backfill pages one at a time on each replica, with pauses in proportion to the load of requests: none on an idle
 * gateway, and most of the time on a busy one. Tenants take turns, and so do the keyspaces of a tenant, so a small
 * build never waits for a large one to finish.
 */
export class PageScheduler {
  readonly #deps: PageSchedulerDeps;
  readonly #lanes = new WeakMap<GuardedReplica, Lane>();

  constructor(deps: PageSchedulerDeps) {
    this.#deps = deps;
  }

  async run<T extends PageCost>(
    replica: GuardedReplica,
    tenant: string,
    page: () => Promise<T>,
  ): Promise<T> {
    const lane = this.#laneOf(replica);
    const queue = lane.tenants.get(tenant) ?? { limiter: new Limiter(oneAtATime), pages: 0 };
    lane.tenants.set(tenant, queue);
    queue.pages += 1;
    try {
      return await queue.limiter.run(() => lane.limiter.run(() => this.#runThrottled(lane, page)));
    } finally {
      queue.pages -= 1;
      if (queue.pages === 0) lane.tenants.delete(tenant);
    }
  }

  /** The pause for a page comes before the next one, so that a build ends as soon as its last page is stored. */
  async #runThrottled<T extends PageCost>(lane: Lane, page: () => Promise<T>): Promise<T> {
    const { clock, memberCount, requestUs, hasActivePeer } = this.#deps;
    const before = { atMs: clock.monotonicMs(), requestUs: requestUs() };
    const { last, throttle } = lane;
    if (!last || clock.monotonicMs() - last.endMs >= idleAfterMs) throttle.reset();
    else
      await throttle.wait(
        last.workedMs * Math.max(lane.load, hasActivePeer() ? peerLoad : 0),
        last.rows,
      );
    const startMs = clock.monotonicMs();
    let cost: PageCost = { rows: 0, computeMs: 0 };
    try {
      const result = await page();
      cost = result;
      return result;
    } finally {
      const endMs = clock.monotonicMs();
      // All lanes share one event loop, so its time counts once for each member.
      const workedMs = endMs - startMs - (cost.sleptMs ?? 0) + cost.computeMs * (memberCount() - 1);
      lane.last = { workedMs, rows: cost.rows, endMs };
      const elapsedMs = Math.max(1, endMs - before.atMs);
      const load = Math.min(1, (requestUs() - before.requestUs) / 1_000 / elapsedMs);
      lane.load = Math.max(load, lane.load / 2 ** (elapsedMs / loadHalfLifeMs));
    }
  }

  #laneOf(replica: GuardedReplica): Lane {
    const lane = this.#lanes.get(replica) ?? {
      limiter: new Limiter(oneAtATime),
      tenants: new Map(),
      throttle: this.#deps.createThrottle(replica),
      load: 0,
      last: undefined,
    };
    this.#lanes.set(replica, lane);
    return lane;
  }
}
