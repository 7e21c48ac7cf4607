import { backoffMs } from '../../../base/runtime/backoff.ts';
import type { CliContext } from '../context.ts';
import { RejectedError, ConnectionError, type GatewayAddress } from './graphql-client.ts';

const minAttempts = 3;
/** Applies only to failures that changed nothing, where the user can simply run the command again. */
const maxAttempts = 5;
const backoff = { initialMs: 100, maxMs: 2_000 };
/** Gateways retain an idempotency key for 10 minutes, so no attempt may start later than this. */
const retryWindowMs = 540_000;

export class UnknownOutcomeError extends Error {
  constructor(cause: Error, advice: string) {
    super(`${cause.message}\nThe change may or may not have been applied. ${advice}`, { cause });
  }
}

export interface RetryOptions
  extends Pick<GatewayAddress, 'timeoutMs'>, Pick<CliContext, 'clock' | 'random'> {
  /** Instructions for finding out whether a change was applied. Omit for reads. */
  readonly advice?: string;
}

export function mayHaveApplied(error: unknown): error is RejectedError | ConnectionError {
  return (
    (error instanceof RejectedError || error instanceof ConnectionError) && error.mayHaveApplied
  );
}

/**
 * Runs an idempotent request and retries transient failures with backoff. Once a change may have been applied, it
 * retries for `timeoutMs` to learn the outcome, then throws `UnknownOutcomeError`.
 */
export async function withRetries<T>(
  attempt: (isUncertain: boolean) => Promise<T>,
  options: RetryOptions,
): Promise<T> {
  const { clock, advice } = options;
  const startMs = clock.monotonicMs();
  let uncertainSinceMs: number | undefined;
  for (let attempts = 1; ; attempts += 1) {
    try {
      return await attempt(uncertainSinceMs !== undefined);
    } catch (error) {
      if (!(error instanceof RejectedError || error instanceof ConnectionError)) throw error;
      if (advice !== undefined && error.mayHaveApplied) uncertainSinceMs ??= clock.monotonicMs();
      const delayMs = nextDelay(error, { attempts, startMs, uncertainSinceMs }, options);
      if (delayMs === undefined)
        throw uncertainSinceMs === undefined ? error : new UnknownOutcomeError(error, advice ?? '');
      await clock.sleep(delayMs);
    }
  }
}

interface RetryState {
  readonly attempts: number;
  readonly startMs: number;
  /** The time of the first attempt with an unknown outcome. */
  readonly uncertainSinceMs: number | undefined;
}

/** Returns the delay before the next attempt, or undefined to give up. */
function nextDelay(
  error: RejectedError | ConnectionError,
  { attempts, startMs, uncertainSinceMs }: RetryState,
  { clock, random, timeoutMs }: RetryOptions,
): number | undefined {
  const { isRetryable = true, retryAfterMs, code } = error as Partial<RejectedError>;
  if (!isRetryable && !error.mayHaveApplied) return undefined;
  const delayMs = retryAfterMs ?? backoffMs(backoff, attempts - 1, random);
  const nextMs = clock.monotonicMs() + delayMs;
  if (nextMs - startMs > retryWindowMs) return undefined;
  if (attempts < minAttempts && delayMs <= backoff.maxMs) return delayMs;
  const mustLearnOutcome = uncertainSinceMs !== undefined && code !== 'INTERNAL_SERVER_ERROR';
  const hasTime = nextMs < (uncertainSinceMs ?? startMs) + timeoutMs;
  return hasTime && (mustLearnOutcome || attempts < maxAttempts) ? delayMs : undefined;
}
