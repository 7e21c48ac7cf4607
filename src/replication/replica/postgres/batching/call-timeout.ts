import { NeverSentError, ReplicaError } from '../../replica.ts';
import type { PendingCall } from './call-kind.ts';
import type { Slot } from './slot.ts';

/** A healthy replica can miss a shorter timeout than this. */
const minConclusiveTimeoutMs = 100;
/** The watchdog notices a timeout much sooner than this, unless the gateway's process is stalled. */
const stallMs = 500;
/** A slow link can take this long to return a batch. Calls that expire behind it lacked only a connection. */
const slowBatchMs = 1_000;

/** Returns the error for a call that expired in the queue. If every connection was idle, the gateway delayed it. */
export function queueTimeout(
  { queuedMs, sendByMs }: PendingCall,
  slots: readonly Slot[],
  nowMs: number,
  expectedMs = 0,
): ReplicaError {
  const isIdle = slots.every(({ batch, opening }) => !batch && !opening);
  const agesMs = slots.flatMap(({ batch, sentMs }) => (batch ? nowMs - sentMs : []));
  const mayStillRespond = agesMs.length > 0 && Math.max(...agesMs) < slowBatchMs;
  const isInconclusive =
    isIdle || mayStillRespond || !isConclusive({ queuedMs, dueMs: sendByMs, expectedMs }, nowMs);
  return Object.assign(new NeverSentError(), { isInconclusive });
}

/** Returns the error for a call that expired in flight. */
export function responseTimeout(
  { queuedMs, deadlineMs, kind }: PendingCall,
  nowMs: number,
  expectedMs = 0,
): ReplicaError {
  const isInconclusive = !isConclusive({ queuedMs, dueMs: deadlineMs, expectedMs }, nowMs);
  const error = new ReplicaError('TIMEOUT', 'timed out waiting for a response', kind.writes);
  return Object.assign(error, { isInconclusive });
}

/**
 * Reports whether a timeout is evidence against the replica. One request that runs out of time, or one stall, can
 * expire many calls to every replica at once. Counting those would mark a healthy cluster DOWN for all tenants. Nor
 * does a timeout count if it is shorter than `expectedMs`, the time that the replica needs because of its distance.
 */
function isConclusive(
  call: { queuedMs: number; dueMs: number; expectedMs: number },
  nowMs: number,
): boolean {
  const timeoutMs = call.dueMs - call.queuedMs;
  return timeoutMs >= minConclusiveTimeoutMs + call.expectedMs && nowMs - call.dueMs < stallMs;
}
