import type { Clock } from '../../base/runtime/clock.ts';
import { FlowQueues } from '../../base/runtime/turns.ts';
import type { TenantQueue } from './tenant-queue.ts';

type PacerClock = Pick<Clock, 'monotonicMs' | 'after' | 'endOfTick'>;

/** The pace of the refusals that are delayed, for all tenants together. */
const intervalMs = 2;
/** Those that are due are sent in batches of this size, at most one per tick. */
const batchSize = 48;
/**
 * While operations wait, a pause follows each batch, as a multiple of the time that it took. Reading the requests that
 * follow takes as long again. The limit is for a batch that was interrupted.
 */
const pause = { factor: 15, maxMs: 100 } as const;
/** The part of its timeout after which a refusal is due at the latest. A fixed time would keep bursts together. */
const dueShare = { min: 3 / 4, spread: 1 / 8 } as const;
/** A longer timeout counts as this, so that the pace is never booked for long after a flood. */
const maxDelayMs = 2_000;
const goldenRatio = 0.618;

/**
 * Delays the refusals of a flood. Even a refusal costs over half as much as a get, mostly in the HTTP server, and it
 * frees a connection for the next request. A flood that was refused immediately would leave no time for work.
 *
 * Invariant: while operations wait, refusals take a fixed share of the time, however many connections the flood has.
 * Those that do not fit into that share are sent after their timeout.
 */
export class RefusalPacer {
  readonly #clock: PacerClock;
  readonly #hasBacklog: () => boolean;
  readonly #due = new FlowQueues<TenantQueue>();
  #isSending = false;
  #waiting = 0;
  #nextMs = 0;
  /** Between 0 and 1, and evenly spread over consecutive refusals. */
  #phase = 0;

  constructor(clock: PacerClock, hasBacklog: () => boolean) {
    this.#clock = clock;
    this.#hasBacklog = hasBacklog;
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
    const share = dueShare.min + dueShare.spread * this.#phase;
    const latestMs = arrivedMs + Math.min(timeoutMs, maxDelayMs) * share;
    const pacedMs = Math.max(nowMs, this.#nextMs) + intervalMs;
    if (pacedMs <= latestMs) this.#nextMs = pacedMs;
    return this.#wait(queue, Math.max(1, Math.floor(Math.min(pacedMs, latestMs) - nowMs)));
  }

  async #wait(queue: TenantQueue, delayMs: number): Promise<void> {
    this.#waiting += 1;
    await new Promise<void>((resolve) => this.#clock.after(delayMs, resolve));
    const turn = this.#due.wait(queue);
    if (!this.#isSending) this.#sendBatch();
    await turn;
    this.#waiting -= 1;
  }

  /** The responses are written between the two tasks, when the promises of the first have settled. */
  #sendBatch(): void {
    const clock = this.#clock;
    this.#isSending = this.#due.size > 0;
    if (!this.#isSending) return;
    let startMs = 0;
    clock.endOfTick(() => {
      startMs = clock.monotonicMs();
      for (let sent = 0; sent < batchSize && this.#due.resumeNext();) sent += 1;
    });
    clock.endOfTick(() => {
      const pauseMs = Math.min(pause.factor * (clock.monotonicMs() - startMs), pause.maxMs);
      if (pauseMs >= 1 && this.#hasBacklog())
        clock.after(Math.round(pauseMs), () => this.#sendBatch());
      else this.#sendBatch();
    });
  }
}
