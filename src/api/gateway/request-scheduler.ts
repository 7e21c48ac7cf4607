import type { Clock } from '../../base/runtime/clock.ts';
import { FlowQueues } from '../../base/runtime/turns.ts';

/** A steady stream of new connections delays requests by this much. */
const usualDelayMs = 200;
/** While earlier requests still make the ticks long, that time admits only a few connections. The delay then grows. */
const [minTicks, maxDelayMs] = [20, 1_000];
/** A larger cohort would block the event loop. The rest form a backlog, and start in the next ticks. */
const maxCohort = 512;
/** Between two cohorts of a backlog, at most this many ticks only accept connections. The backlog thus still shrinks. */
const maxTicksInBacklog = 32;
const maxBacklog = 10_000;

/**
 * Starts all requests of one event-loop tick together, at the end of the tick.
 *
 * They then advance through each stage together, while its code is in the CPU caches. Handling them one by one costs
 * about 20% more. Source: Larus and Parkes, "Using Cohort Scheduling to Enhance Server Performance", 2002.
 *
 * New connections take priority. Node accepts one per tick, and a tick can take 100 ms on a busy gateway, so
 * 30 reconnecting clients would take seconds to get in. Requests are therefore delayed until a tick passes without a
 * new connection, which keeps those ticks short.
 *
 * Tenants take turns in the backlog, because a flood's backlog can last longer than another tenant's timeout.
 */
export class RequestScheduler {
  readonly #clock: Pick<Clock, 'endOfTick' | 'monotonicMs'>;
  readonly #backlog = new FlowQueues<string | undefined>();
  #cohort: (() => void)[] | undefined;
  #hasAccepted = false;

  constructor(clock: Pick<Clock, 'endOfTick' | 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** True if more requests wait than a gateway could admit. */
  get isFlooded(): boolean {
    return (this.#cohort?.length ?? 0) + this.#backlog.size > maxBacklog;
  }

  /** Notes a new connection. More may be waiting in the accept queue. */
  onConnection(): void {
    this.#hasAccepted = true;
    this.#cohort ??= this.#startCohort();
  }

  /** Calls `tenantOf` only for a request that joins the backlog. Those without a known tenant share one turn. */
  schedule(serve: () => void, tenantOf?: () => string | undefined): void {
    const cohort = (this.#cohort ??= this.#startCohort());
    if (cohort.length < maxCohort && this.#backlog.size === 0) cohort.push(serve);
    else this.#backlog.push(tenantOf?.(), serve);
  }

  #startCohort(maxTicks = Infinity): (() => void)[] {
    const cohort: (() => void)[] = [];
    const startMs = this.#clock.monotonicMs();
    let ticks = 0;
    const check = (): void => {
      const limitMs = ticks++ < minTicks ? maxDelayMs : usualDelayMs;
      const shouldWait =
        this.#hasAccepted && ticks <= maxTicks && this.#clock.monotonicMs() - startMs < limitMs;
      this.#hasAccepted = false;
      if (shouldWait) return this.#clock.endOfTick(check);
      const fromBacklog = Math.min(this.#backlog.size, maxCohort - cohort.length);
      const hasMore = this.#backlog.size > fromBacklog;
      this.#cohort = hasMore ? this.#startCohort(maxTicksInBacklog) : undefined;
      for (const serve of cohort) serve();
      for (let count = 0; count < fromBacklog; count += 1) this.#backlog.resumeNext();
    };
    this.#clock.endOfTick(check);
    return cohort;
  }
}
