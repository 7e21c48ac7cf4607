import { unlessUnexpected } from '../../../base/errors.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { checkTerm, type TriggerRecords, type TriggerState } from './trigger-records.ts';

/** A read that finds a term current lets its handlers run for this long, counted from the start of the read. */
const permitMs = 3_000;
/** Allows for the time that it takes to abort the handlers, and for clocks that run at different rates. */
const marginMs = 200;
const confirmEveryMs = 1_000;

/**
 * Keeps the handlers of two terms from running concurrently, whoever holds the lease.
 *
 * Once a term is stored, no read that starts later finds an earlier one. So after `permitMs`, every earlier term has
 * lost its permit, and this one may start. Each gateway measures only durations, on its own monotonic clock.
 */
export class TermFence {
  readonly #clock: Clock;
  readonly #records: TriggerRecords;
  readonly #term: number;
  readonly #opensMs: number;
  #closesMs = -Infinity;
  #confirmAtMs = -Infinity;

  /** Call it once `state` is stored. */
  constructor(clock: Clock, records: TriggerRecords, state: TriggerState) {
    const { term, drainedTerm = 0 } = state;
    this.#clock = clock;
    this.#records = records;
    this.#term = term;
    this.#opensMs = clock.monotonicMs() + (drainedTerm === term - 1 ? 0 : permitMs);
  }

  /** True once no handler of an earlier term can be running. */
  get hasWaited(): boolean {
    return this.#clock.monotonicMs() >= this.#opensMs;
  }

  /** True while the handlers of this term may run. */
  get isOpen(): boolean {
    return this.hasWaited && this.#clock.monotonicMs() < this.#closesMs;
  }

  get needsConfirming(): boolean {
    return this.#clock.monotonicMs() >= this.#confirmAtMs;
  }

  /** Extends the permit, unless no majority responds. Rejects with CONFLICT if another term has started. */
  async confirm(): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    this.#confirmAtMs = startMs + confirmEveryMs;
    const state = await this.#records.readState().catch(unlessUnexpected);
    if (!state) return;
    checkTerm(state, this.#term);
    this.#closesMs = Math.max(this.#closesMs, startMs + permitMs - marginMs);
  }
}
