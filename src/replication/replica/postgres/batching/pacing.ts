import { maxConnectMs, type ConnectOptions } from '../connection/connection.ts';
import type { QueuedCalls } from './in-flight.ts';
import { inFlightBatches, type Slot } from './slot.ts';

/** Opening a distant connection takes several round trips, so this many are opened ahead of use and kept. */
export const minDistantConnections = 4;
/** A batch that takes longer than this is slow for another reason than distance. */
const maxRoundTripMs = 400;
/** The estimate drops immediately but rises slowly, because a slow statement says little about the distance. */
const riseWeight = 0.05;

/**
 * Spaces the batches to a replica in another region over its round trip.
 *
 * A connection carries one batch per round trip. Without spacing, a burst would occupy every connection within a few
 * milliseconds, and the next call would wait a whole round trip. With N connections it waits about 1/N of one.
 */
export class Pacing {
  readonly #options: Pick<ConnectOptions, 'clock' | 'connectMs'>;
  readonly #flush: () => void;
  #roundTripMs: number | undefined;
  #firstConnectMs: number | undefined;
  #isTimerSet = false;
  /** True if a batch has had to wait since the last connection was opened. */
  #wantsConnection = false;

  constructor(options: Pick<ConnectOptions, 'clock' | 'connectMs'>, flush: () => void) {
    this.#options = options;
    this.#flush = flush;
  }

  observe(elapsedMs: number): void {
    const before = this.#roundTripMs ?? elapsedMs;
    this.#roundTripMs = Math.min(elapsedMs, before + riseWeight * (elapsedMs - before));
  }

  onConnecting(nowMs: number): void {
    this.#firstConnectMs ??= nowMs;
    this.#wantsConnection = false;
  }

  /** Returns how long a healthy replica may take. The first call also waits for the migration check and a handshake. */
  expectedMs(nowMs: number): number {
    if (this.#roundTripMs !== undefined) return 2 * Math.min(this.#roundTripMs, maxRoundTripMs);
    const connectingMs = nowMs - (this.#firstConnectMs ?? nowMs);
    return connectingMs < maxConnectMs(this.#options.connectMs) ? Infinity : 0;
  }

  /** Spreads the free connections over the time until a busy one returns. If the batch must wait, it sets a timer. */
  shouldSend(slots: readonly Slot[], queued: QueuedCalls, nowMs: number): boolean {
    if (!queued.isBatchable || queued.calls >= queued.maxBatchSize) return true;
    const sentMs = inFlightBatches(slots).map((batch) => batch.sentMs);
    const free = slots.filter(({ connection, batch }) => connection && !batch).length;
    const lastMs = Math.max(...sentMs);
    const returnMs = Math.min(...sentMs) + Math.min(this.#roundTripMs ?? 0, maxRoundTripMs);
    const delayMs = lastMs + (returnMs - lastMs) / (free + 1) - nowMs;
    if (delayMs < 1) return true;
    this.#wantsConnection = true;
    if (!this.#isTimerSet)
      this.#options.clock.after(delayMs, () => {
        this.#isTimerSet = false;
        this.#flush();
      });
    this.#isTimerSet = true;
    return false;
  }

  /** Returns the slot to open ahead of use, if any. Connections are opened one at a time. */
  spareToOpen(slots: readonly Slot[]): Slot | undefined {
    const open = slots.filter(({ connection }) => connection).length;
    if (open === 0 || slots.some(({ opening }) => opening)) return undefined;
    if (open >= minDistantConnections && !this.#wantsConnection) return undefined;
    return slots.find(({ connection, batch }) => !connection && !batch);
  }
}
