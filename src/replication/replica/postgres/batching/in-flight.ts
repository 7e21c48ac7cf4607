/** A batch that takes longer is waiting on a lock, the disk or the network. */
export const lateAfterMs = 20;

/** A batch that takes this long is probably waiting for another transaction's lock. */
const blockedAfterMs = 500;

/**
 * Reports whether other writes to this batch's keys must stay queued. Sending them could cause a deadlock, which
 * Postgres takes a second to detect (docs/internals/replica-calls.md). A batch that is itself blocked on one key
 * releases its claim on the others.
 */
export function holdsKeys({ sentMs }: Pick<InFlightBatch, 'sentMs'>, nowMs: number): boolean {
  return nowMs - sentMs < blockedAfterMs;
}

export interface InFlightBatch {
  readonly calls: number;
  readonly sentMs: number;
}

export interface QueuedCalls {
  readonly calls: number;
  readonly maxBatchSize: number;
  readonly isBatchable: boolean;
}

/**
 * Decides whether to send the next batch now on another connection or let it grow. It is sent once it is as large as
 * all batches in flight together, not counting late ones.
 *
 * A statement costs about as much as ten rows, so larger batches are cheaper under load. Without load, calls barely
 * wait.
 */
export function shouldSendBatch(
  inFlight: readonly InFlightBatch[],
  queued: QueuedCalls,
  nowMs: number,
): boolean {
  const { calls, maxBatchSize, isBatchable } = queued;
  if (!isBatchable || calls >= maxBatchSize) return true;
  let inFlightCalls = 0;
  for (const batch of inFlight)
    if (nowMs - batch.sentMs < lateAfterMs) inFlightCalls += batch.calls;
  return calls >= inFlightCalls;
}
