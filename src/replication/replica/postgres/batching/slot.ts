import type { PendingCall } from './call-kind.ts';
import type { Connection } from '../connection/connection.ts';
import { holdsKeys, type InFlightBatch } from './in-flight.ts';

/** One of a batcher's connections, and the batch in flight on it. */
export interface Slot {
  connection: Connection | undefined;
  opening: boolean;
  batch: readonly PendingCall[] | undefined;
  /** The keys whose rows the batch locks. */
  keys: ReadonlySet<string> | undefined;
  /** True if the batch has a large call. */
  isLarge: boolean;
  sentMs: number;
}

export function createSlot(): Slot {
  return {
    connection: undefined,
    opening: false,
    batch: undefined,
    keys: undefined,
    isLarge: false,
    sentMs: 0,
  };
}

export function occupy(slot: Slot, batch: readonly PendingCall[], nowMs: number): void {
  slot.batch = batch;
  slot.keys = batch[0]?.kind.locksRow ? new Set(batch.map(({ key }) => key)) : undefined;
  slot.isLarge = batch.some(({ isLarge }) => isLarge);
  slot.sentMs = nowMs;
}

export function vacate(slot: Slot): void {
  slot.batch = undefined;
  slot.keys = undefined;
  slot.isLarge = false;
}

/** Ignores unbatched calls: they do not indicate load, and user requests should not wait for background work. */
export function inFlightBatches(slots: readonly Slot[]): readonly InFlightBatch[] {
  const inFlight: InFlightBatch[] = [];
  for (const { batch, sentMs } of slots)
    if (batch && !batch[0]?.kind.alone) inFlight.push({ calls: batch.length, sentMs });
  return inFlight;
}

/** Reports whether a batch in flight holds the row lock that this call needs. */
export function isRowLocked(
  slots: readonly Slot[],
  { kind, key }: PendingCall,
  nowMs: number,
): boolean {
  if (!kind.locksRow) return false;
  return slots.some((slot) => slot.keys?.has(key) === true && holdsKeys(slot, nowMs));
}

/** Large calls leave one of three or more connections to the others, which would otherwise time out behind them. */
export function needsLastConnection(slots: readonly Slot[], { isLarge }: PendingCall): boolean {
  return isLarge && slots.length > 2 && slots.filter((slot) => !slot.isLarge).length === 1;
}

export const idleTimeoutMs = 30_000;

/**
 * Removes and returns idle connections, each of which costs the server a process and several megabytes. `kept` stay
 * open, so that the next call need not wait to connect.
 */
export function takeIdleConnections(
  slots: readonly Slot[],
  nowMs: number,
  kept = 1,
  neededMs = ({ sentMs }: Slot): number => sentMs,
): readonly Connection[] {
  const others = slots.filter(({ connection }) => connection).slice(kept);
  return others.flatMap((slot) => {
    const { connection, batch } = slot;
    if (!connection || batch || nowMs - neededMs(slot) < idleTimeoutMs) return [];
    slot.connection = undefined;
    return [connection];
  });
}
