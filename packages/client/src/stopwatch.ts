/** If the device's two clocks drift apart by more, it has slept or its clock was set. */
const maxDriftMs = 5_000;

/** Measures a wait by two clocks, because the monotonic one stops while a device sleeps, and the other can be set back. */
export class Stopwatch {
  readonly #deviceMs = Date.now();
  readonly #monotonicMs = performance.now();

  /** The time by whichever clock has advanced most. */
  get elapsedMs(): number {
    return Math.max(Date.now() - this.#deviceMs, this.monotonicElapsedMs);
  }

  /** Never more than the real time. */
  get monotonicElapsedMs(): number {
    return performance.now() - this.#monotonicMs;
  }

  /** True if the device has slept or its clock was set. After both, even `elapsedMs` is too short. */
  get hasDrifted(): boolean {
    return Math.abs(Date.now() - this.#deviceMs - this.monotonicElapsedMs) > maxDriftMs;
  }
}
