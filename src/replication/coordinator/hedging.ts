import type { CallType } from '../replica/guard/call-stats.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Metrics } from '../../base/runtime/metrics.ts';
import type { Target } from './plan.ts';

/** Decides when a slow call is backed up by a call to another replica. */
export interface Hedge {
  /** Returns how long to wait for this replica before hedging. */
  delayMs(target: Target): number;
  /** Reports whether the call sent at `sentMs` may be hedged now. After `forceAfterMs`, if given, it always may. */
  allows(target: Target, sentMs: number, forceAfterMs?: number): boolean;
}

/** The long-run ratio of hedged requests to requests, and the maximum burst. */
export interface HedgeBudget {
  readonly ratio: number;
  readonly burst: number;
}

/** The minimum delay when rescheduling a timer that fired early because of rounding. */
export const minTimerMs = 0.01;

export const hedgeLimits = {
  /** Bounds on the delay, which is the replica's recent p95 latency. */
  minDelayMs: 2,
  maxDelayMs: 200,
  /** With fewer recent samples than this, the delay is `silenceMs`. */
  minSamples: 20,
  silenceMs: 50,
  ratio: 0.1,
  burst: 20,
} as const;

/**
 * Sends a hedged request when a response takes longer than the replica's recent p95 (Dean and Barroso, "The Tail at
 * Scale", CACM 2013).
 *
 * A budget limits hedging to about one request in ten. Without it, hedging would double the load when all replicas are
 * slow from overload. A replica that has responded to nothing for `silenceMs` is probably frozen or partitioned rather
 * than busy, so hedging it is exempt from the budget.
 */
export class Hedging {
  readonly #clock: Clock;
  readonly #metrics: Metrics;
  readonly #budget: HedgeBudget;
  #tokens: number;

  constructor(deps: { clock: Clock; metrics: Metrics }, budget: HedgeBudget = hedgeLimits) {
    this.#clock = deps.clock;
    this.#metrics = deps.metrics;
    this.#budget = budget;
    this.#tokens = budget.burst;
  }

  /** Returns the hedge for one request, and credits `ratio` to the budget. */
  forCall(kind: CallType): Hedge {
    this.#tokens = Math.min(this.#budget.burst, this.#tokens + this.#budget.ratio);
    return {
      delayMs: (target) => this.delayMs(target, kind),
      allows: (target, sentMs, forceAfterMs = Infinity) =>
        this.#allows(target, kind, { sentMs, forceAfterMs }),
    };
  }

  /** Returns how long a call may take before it counts as slow. */
  delayMs({ replica, isRemote }: Target, kind: CallType): number {
    const { minDelayMs, maxDelayMs, minSamples, silenceMs } = hedgeLimits;
    const p95 = replica.statsFor(kind).p95(this.#clock.monotonicMs(), minSamples);
    if (isRemote) {
      // The bounds are meant for one region. They would hedge every call whose round trip exceeds them.
      const roundTripMs = replica.latencyMs ?? maxDelayMs;
      if (p95 === undefined) return roundTripMs + silenceMs;
      return Math.min(p95, roundTripMs + maxDelayMs) + minDelayMs;
    }
    return p95 === undefined ? silenceMs : Math.min(maxDelayMs, Math.max(minDelayMs, p95));
  }

  #allows(
    { replica }: Target,
    kind: CallType,
    { sentMs, forceAfterMs }: { sentMs: number; forceAfterMs: number },
  ): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - sentMs >= forceAfterMs) return this.#count(kind, 'instead');
    const waitedMs = Math.min(nowMs - sentMs, replica.statsFor(kind).silentForMs(nowMs));
    if (waitedMs >= hedgeLimits.silenceMs) return this.#count(kind, 'instead');
    // Allow for floating-point error: ten times 0.1 is slightly less than 1.
    if (this.#tokens < 0.99) return !this.#count(kind, 'withheld');
    this.#tokens -= 1;
    return this.#count(kind, 'sent');
  }

  #count(kind: CallType, result: 'sent' | 'instead' | 'withheld'): true {
    this.#metrics.hedges.inc({ kind, result });
    return true;
  }
}

/**
 * Returns the hedge for the liveness probe before a mint. All gateways should mint on the same replica, so it is not
 * skipped for one slow response, or while it is still responding to other calls.
 */
export function probeHedge({ clock, mintMs }: { clock: Clock; mintMs: number }): Hedge {
  return {
    delayMs: () => hedgeLimits.silenceMs,
    allows: ({ replica }, sentMs) => {
      const nowMs = clock.monotonicMs();
      const isSilent = replica.statsFor('read').silentForMs(nowMs) >= hedgeLimits.silenceMs;
      return isSilent || nowMs - sentMs >= mintMs;
    },
  };
}
