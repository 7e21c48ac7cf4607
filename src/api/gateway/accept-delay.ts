import type { Clock } from '../../base/runtime/clock.ts';

/** Limits the error of the estimate, and how long a connection may stay idle before its wait stops counting. */
const maxDelayMs = 1_000;

/**
 * Estimates how long a request waited for its connection to be accepted, so that its timeout covers that time.
 *
 * Node accepts one connection per tick, and the ticks of a gateway that has just started can take 200 ms, just when all
 * its clients reconnect. The kernel does not say when a connection arrived, so this assumes that it has waited since the
 * start of the current run of ticks that each accepted one.
 */
export class AcceptDelay {
  readonly #clock: Pick<Clock, 'endOfTick' | 'monotonicMs'>;
  readonly #accepted = new WeakMap<object, { readonly atMs: number; readonly waitedMs: number }>();
  #runStartMs: number | undefined;
  #hasAccepted = false;

  constructor(clock: Pick<Clock, 'endOfTick' | 'monotonicMs'>) {
    this.#clock = clock;
  }

  onConnection(socket: object): void {
    const atMs = this.#clock.monotonicMs();
    this.#hasAccepted = true;
    if (this.#runStartMs === undefined) {
      this.#runStartMs = atMs;
      this.#watchRun();
    } else
      this.#accepted.set(socket, { atMs, waitedMs: Math.min(atMs - this.#runStartMs, maxDelayMs) });
  }

  /** Returns the arrival time of a request that has just been read. Only a connection's first request has waited. */
  arrivalOn(socket: object): number {
    const nowMs = this.#clock.monotonicMs();
    const accepted = this.#accepted.get(socket);
    if (!accepted) return nowMs;
    this.#accepted.delete(socket);
    return nowMs - accepted.atMs < maxDelayMs ? nowMs - accepted.waitedMs : nowMs;
  }

  #watchRun(): void {
    this.#clock.endOfTick(() => {
      if (this.#hasAccepted) this.#watchRun();
      else this.#runStartMs = undefined;
      this.#hasAccepted = false;
    });
  }
}
