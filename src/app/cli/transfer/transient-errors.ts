import type { Clock } from '../../../base/runtime/clock.ts';
import { RejectedError, ConnectionError } from '../client/graphql-client.ts';

/** A transfer gives up after this long without progress. */
export const retryTimeoutMs = 60_000;
const defaultRetryDelayMs = 250;

function isTransient(error: unknown): error is Error {
  return error instanceof RejectedError ? error.isRetryable : error instanceof ConnectionError;
}

export function retryDelay(error: Error): number {
  return error instanceof RejectedError
    ? (error.retryAfterMs ?? defaultRetryDelayMs)
    : defaultRetryDelayMs;
}

/** Retries transient errors for up to a minute, so that a long transfer survives a gateway restart. */
export async function retryTransient<T>(
  clock: Clock,
  request: () => Promise<T>,
  onRetry?: () => void,
): Promise<T> {
  const deadlineMs = clock.monotonicMs() + retryTimeoutMs;
  for (;;) {
    try {
      return await request();
    } catch (error) {
      if (!isTransient(error) || clock.monotonicMs() > deadlineMs) throw error;
      onRetry?.();
      await clock.sleep(retryDelay(error));
    }
  }
}
