import type { Clock } from '../../base/runtime/clock.ts';
import { Turns } from '../../base/runtime/turns.ts';
import type { TenantQueue } from './tenant-queue.ts';

type PacerClock = Pick<Clock, 'monotonicMs' | 'after' | 'endOfTick'>;

/** The pace of the refusals that are delayed, for all tenants together. */
const intervalMs = 2;
/** Those that are due leave most of each tick to the running operations, even if that makes them late. */
const maxPerTick = 48;
/** A refusal is due within this last part of its timeout at the latest. A fixed time would keep bursts together. */
const lastShare = 1 / 8;
/** A longer timeout counts as this, so that the pace is never booked for long after a flood. */
const maxDelayMs = 2_000;
const goldenRatio = 0.618;

/**
 * Delays the refusals of a flood. Even a refusal costs over half as much as a get, mostly in the HTTP server, and it
 * frees a connection for the next request. A flood that was refused immediately would leave no time for work.
 */
export class RefusalPacer {
  readonly #clock: PacerClock;
  readonly #turns: Turns<TenantQueue>;
  #waiting = 0;
  #nextMs = 0;
  /** Between 0 and 1, and evenly spread over consecutive refusals. */
  #phase = 0;

  constructor(clock: PacerClock) {
    this.#clock = clock;
    this.#turns = new Turns(clock, maxPerTick);
  }

  /** Returns a promise if the refusal must wait before it is sent. At most `maxWaiting` do. */
  delay(
    queue: TenantQueue,
    { arrivedMs, timeoutMs }: { readonly arrivedMs: number; readonly timeoutMs: number },
    maxWaiting: number,
  ): Promise<void> | undefined {
    const { promptRefusals } = queue;
    const nowMs = this.#clock.monotonicMs();
    if (promptRefusals.waitMs(1, nowMs) === 0) {
      promptRefusals.take(1);
      return undefined;
    }
    if (this.#waiting >= maxWaiting) return undefined;
    this.#phase = (this.#phase + goldenRatio) % 1;
    const latestMs = arrivedMs + Math.min(timeoutMs, maxDelayMs) * (1 - lastShare * this.#phase);
    const pacedMs = Math.max(nowMs, this.#nextMs) + intervalMs;
    if (pacedMs <= latestMs) this.#nextMs = pacedMs;
    return this.#wait(queue, Math.max(1, Math.floor(Math.min(pacedMs, latestMs) - nowMs)));
  }

  async #wait(queue: TenantQueue, delayMs: number): Promise<void> {
    this.#waiting += 1;
    await new Promise<void>((resolve) => this.#clock.after(delayMs, resolve));
    await this.#turns.take(queue);
    this.#waiting -= 1;
  }
}
