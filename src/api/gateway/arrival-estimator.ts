import type { Clock } from '../../base/runtime/clock.ts';
import { maxInputDelayMs } from '../../base/runtime/input-delay.ts';

type DelayClock = Pick<Clock, 'endOfTick' | 'monotonicMs' | 'inputDelayMs'>;

/** The wait of a connection stops counting once it has been idle for this long. */
const maxIdleMs = 1_000;

/**
 * Estimates how long a request waited to be accepted and read, so that its timeout covers that time.
 *
 * Node accepts one connection per tick, and the ticks of a gateway that has just started can take 200 ms, just when all
 * its clients reconnect. The kernel does not say when a connection arrived, so this assumes that it has waited since the
 * start of the current run of ticks that each accepted one.
 */
export class ArrivalEstimator {
  readonly #clock: DelayClock;
  readonly #accepted = new WeakMap<object, { readonly atMs: number; readonly waitedMs: number }>();
  #runStartMs: number | undefined;
  #hasAccepted = false;

  constructor(clock: DelayClock) {
    this.#clock = clock;
  }

  onConnection(socket: object): void {
    const atMs = this.#clock.monotonicMs();
    this.#hasAccepted = true;
    if (this.#runStartMs === undefined) {
      this.#runStartMs = atMs - this.#inputDelayMs();
      this.#watchRun();
    }
    if (atMs > this.#runStartMs)
      this.#accepted.set(socket, { atMs, waitedMs: atMs - this.#runStartMs });
  }

  /** Returns the arrival time of a request that has just been read. Only a connection's first one waited to be accepted. */
  arrivalOn(socket: object): number {
    const nowMs = this.#clock.monotonicMs();
    const accepted = this.#accepted.get(socket);
    if (accepted) this.#accepted.delete(socket);
    const acceptMs = accepted && nowMs - accepted.atMs < maxIdleMs ? accepted.waitedMs : 0;
    return nowMs - Math.min(acceptMs + this.#inputDelayMs(), maxInputDelayMs);
  }

  #inputDelayMs(): number {
    return this.#clock.inputDelayMs?.() ?? 0;
  }

  #watchRun(): void {
    this.#clock.endOfTick(() => {
      if (this.#hasAccepted) this.#watchRun();
      else this.#runStartMs = undefined;
      this.#hasAccepted = false;
    });
  }
}
