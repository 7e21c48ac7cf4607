import { Refusal, Unanswered, type GatewayAddress } from './graphql-client.ts';
import type { Surroundings } from './surroundings.ts';

const attemptsMin = 3;
/** The limit for failures that changed nothing: the user can run the command again. */
const attemptsMax = 5;
const backoffMs = 100;
const backoffMaxMs = 2_000;
/** A gateway remembers an idempotency key for 10 minutes, so no attempt starts later than this. */
const windowMs = 540_000;

/** A change that may or may not have been applied. */
export class OutcomeUnknown extends Error {
  constructor(cause: Error, advice: string) {
    super(`${cause.message}\nThe change may or may not have been applied. ${advice}`, { cause });
  }
}

export interface RetryOptions
  extends Pick<GatewayAddress, 'timeoutMs'>, Pick<Surroundings, 'clock' | 'random'> {
  /** For a change: how the user can find out whether it was applied. Omitted for a read. */
  readonly advice?: string;
}

/** Whether the request that failed with this error may have taken effect. */
export function mayHaveApplied(error: unknown): error is Refusal | Unanswered {
  return (error instanceof Refusal || error instanceof Unanswered) && error.mayHaveApplied;
}

/**
 * Runs a request that is safe to repeat, and retries transient failures with backoff. Once an attempt of a change may
 * have been applied, it retries for `timeoutMs` to learn the outcome, and then rejects with `OutcomeUnknown`.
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
      if (!(error instanceof Refusal || error instanceof Unanswered)) throw error;
      if (advice !== undefined && error.mayHaveApplied) uncertainSinceMs ??= clock.monotonicMs();
      const waitMs = waitAfter(error, { attempts, startMs, uncertainSinceMs }, options);
      if (waitMs === undefined)
        throw uncertainSinceMs === undefined ? error : new OutcomeUnknown(error, advice ?? '');
      await clock.sleep(waitMs);
    }
  }
}

interface Progress {
  readonly attempts: number;
  readonly startMs: number;
  /** When an attempt first ended with an unknown outcome. */
  readonly uncertainSinceMs: number | undefined;
}

/** The delay before the next attempt; undefined if there is to be none. */
function waitAfter(
  error: Refusal | Unanswered,
  { attempts, startMs, uncertainSinceMs }: Progress,
  { clock, random, timeoutMs }: RetryOptions,
): number | undefined {
  const { isRetryable = true, retryAfterMs, code } = error as Partial<Refusal>;
  if (!isRetryable && !error.mayHaveApplied) return undefined;
  const ceilingMs = Math.min(backoffMaxMs, backoffMs * 2 ** (attempts - 1));
  const waitMs = retryAfterMs ?? (ceilingMs * (1 + random.next())) / 2;
  const nextMs = clock.monotonicMs() + waitMs;
  if (nextMs - startMs > windowMs) return undefined;
  if (attempts < attemptsMin && waitMs <= backoffMaxMs) return waitMs;
  const persists = uncertainSinceMs !== undefined && code !== 'INTERNAL_SERVER_ERROR';
  const hasTime = nextMs < (uncertainSinceMs ?? startMs) + timeoutMs;
  return hasTime && (persists || attempts < attemptsMax) ? waitMs : undefined;
}
