import type { Latencies } from '../../replication/placement/latency-histogram.ts';
import type { GuardedReplica } from '../../replication/replica/guard/guarded-replica.ts';
import type { Clock } from '../../base/runtime/clock.ts';

export interface MoveThrottleDeps {
  readonly clock: Clock;
  /** Fraction of time spent copying while replica latency is normal. */
  readonly share: number;
  readonly members: () => readonly GuardedReplica[];
}

/** Thresholds for the slowdown, which is current latency divided by the latency before the move. */
const backOffAbove = 1.5;
const speedUpBelow = 1.25;
/** The rate has a floor, because the move may not be causing the slowdown and must finish eventually. */
const minRate = 1 / 4;
/** Baselines are raised to this value, so that changes in very low latencies are ignored. */
const minLatencyMs = 2;
const adjustEveryMs = 1_000;
/** Smaller batches are not throttled: they mostly wait behind requests instead of slowing them. */
const minRows = 50;
const maxDelayMs = 2_000;

/** Returns the next rate as a fraction of `share`, by additive increase and multiplicative decrease (AIMD). */
export function nextRate(rate: number, slowdown: number): number {
  if (slowdown > backOffAbove) return Math.max(minRate, rate / 2);
  return slowdown < speedUpBelow ? Math.min(1, rate + minRate / 4) : rate;
}

/** Throttles data movement to protect request latency, and backs off when replicas slow down. */
export class MoveThrottle {
  readonly #deps: MoveThrottleDeps;
  /** Each replica's read latency before the change started. */
  readonly #baseline = new Map<string, Latencies>();
  #rate = minRate;
  /** Rows processed since the last delay. */
  #rows = 0;
  #adjustedMs = -Infinity;

  constructor(deps: MoveThrottleDeps) {
    this.#deps = deps;
  }

  /** Records the latency baseline. Call it when a new change is first observed. */
  reset(): void {
    // Start slowly, while connections are opened and statements are planned.
    this.#rate = minRate;
    this.#baseline.clear();
    const atMs = this.#deps.clock.monotonicMs();
    for (const replica of this.#deps.members()) {
      const latencies = replica.statsFor('read').latencies(atMs);
      if (latencies) this.#baseline.set(replica.id, latencies);
    }
  }

  /** Sleeps in proportion to `workedMs`, the time just spent on `rows` rows. */
  async wait(workedMs: number, rows = Infinity): Promise<void> {
    this.#rows += rows;
    if (this.#rows < minRows) return;
    this.#rows = 0;
    const { clock, share } = this.#deps;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#adjustedMs >= adjustEveryMs) {
      this.#adjustedMs = nowMs;
      this.#rate = nextRate(this.#rate, this.#slowdown(nowMs));
    }
    const delayMs = workedMs * (1 / (share * this.#rate) - 1);
    if (delayMs > 0) await clock.sleep(Math.min(maxDelayMs, delayMs));
  }

  /** Returns the worst slowdown of any member, by recent median or by p99. */
  #slowdown(atMs: number): number {
    const slowdowns = this.#deps.members().map((replica) => {
      const stats = replica.statsFor('read');
      const baseline = this.#baseline.get(replica.id);
      if (!baseline) return 1;
      return Math.max(
        (stats.latestMedian() ?? 0) / Math.max(minLatencyMs, baseline.p50),
        (stats.latencies(atMs)?.p99 ?? 0) / Math.max(minLatencyMs, baseline.p99),
      );
    });
    return Math.max(1, ...slowdowns);
  }
}
