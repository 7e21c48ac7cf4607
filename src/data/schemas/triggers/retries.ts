/** Decides when a task whose handler has failed runs again. It does no I/O. */
import { crc32 } from 'node:zlib';
import { backoffMs } from '../../../base/runtime/backoff.ts';
import type { Random } from '../../../base/runtime/random.ts';
import type { Task } from './task-queue.ts';

const failureBackoff = { initialMs: 1_000, maxMs: 300_000 };
/** Handlers that write a shared record on a condition fail routinely, and soon succeed. */
const conflictBackoff = { ...failureBackoff, initialMs: 25 };

/**
 * Returns the record's next turn. It has one every five minutes, and no retry waits beyond it. All its failing tasks
 * are therefore due together, which lets them merge in memory.
 */
export function nextTurnMs(key: string, nowMs: number): number {
  const { maxMs } = failureBackoff;
  const offsetMs = crc32(key) % maxMs;
  return (Math.floor((nowMs + offsetMs) / maxMs) + 1) * maxMs - offsetMs;
}

export function retryOf(
  task: Task,
  { isConflict, nowMs, random }: { isConflict: boolean; nowMs: number; random: Random },
): Task {
  const backoff = isConflict ? conflictBackoff : failureBackoff;
  const longestMs = backoffMs(backoff, task.failures);
  const delayMs = longestMs < backoff.maxMs ? backoffMs(backoff, task.failures, random) : Infinity;
  return {
    ...task,
    failures: task.failures + 1,
    isFailing: longestMs >= failureBackoff.initialMs,
    dueMs: Math.min(nowMs + delayMs, nextTurnMs(task.key, nowMs)),
  };
}
