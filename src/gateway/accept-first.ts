import type { Clock } from '../runtime/clock.ts';

/** Requests wait so long at most, however many connections come. */
const heldMaxMs = 200;

/**
 * Lets a burst of new connections in before more work is begun.
 *
 * Node accepts one connection in each turn of the event loop, and a turn of a busy gateway can take a tenth of a
 * second. The last of thirty clients that connect at once, as after a restart, would wait for seconds before its
 * `timeoutMs` begins to run. So requests wait until a turn has passed without a new connection; such turns are short.
 */
export class AcceptFirst {
  readonly #clock: Pick<Clock, 'endOfTurn' | 'monotonicMs'>;
  #held: (() => void)[] | undefined;
  #hasAccepted = false;

  constructor(clock: Pick<Clock, 'endOfTurn' | 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** A connection has come, and more may stand behind it. */
  accepted(): void {
    this.#hasAccepted = true;
    if (this.#held) return;
    const held: (() => void)[] = (this.#held = []);
    const untilMs = this.#clock.monotonicMs() + heldMaxMs;
    const look = (): void => {
      const goesOn = this.#hasAccepted && this.#clock.monotonicMs() < untilMs;
      this.#hasAccepted = false;
      if (goesOn) return this.#clock.endOfTurn(look);
      this.#held = undefined;
      for (const serve of held) serve();
    };
    this.#clock.endOfTurn(look);
  }

  begin(serve: () => void): void {
    if (this.#held) this.#held.push(serve);
    else serve();
  }
}
