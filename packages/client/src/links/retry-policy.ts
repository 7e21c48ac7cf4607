import type { ApolloLink } from '@apollo/client';
import { CombinedGraphQLErrors, ServerError, ServerParseError } from '@apollo/client/errors';
import { backoffMs, withJitter } from '../backoff.ts';
import {
  hasSingleRootField,
  isCustomMutation,
  isRepeatable,
  operationTypeOf,
} from './operation.ts';

export interface RetryPolicyOptions {
  /**
   * The maximum number of attempts, including the first.
   *
   * @default 5
   */
  readonly maxAttempts?: number;
  /** @deprecated Use `maxAttempts`. */
  readonly attemptsMax?: number;
  /**
   * The delay before the first retry, in milliseconds. It doubles with each further retry.
   *
   * @default 100
   */
  readonly firstDelayMs?: number;
  /**
   * The maximum backoff delay, in milliseconds. If the server requests a longer delay, the operation fails instead of
   * waiting.
   *
   * @default 10_000
   */
  readonly maxDelayMs?: number;
  /** @deprecated Use `maxDelayMs`. */
  readonly delayMsMax?: number;
  /**
   * The source of jitter, returning a number in [0, 1). Jitter keeps clients from retrying in lockstep.
   *
   * @default Math.random
   */
  readonly random?: () => number;
}

/** A failed attempt. `errors` is set if a result had GraphQL errors, and `error` is set if the link threw. */
export interface FailedAttempt {
  readonly operation: ApolloLink.Operation;
  /** The attempt number, starting at 1. */
  readonly attempt: number;
  readonly errors?: readonly GraphqlError[] | undefined;
  readonly error?: unknown;
}

interface GraphqlError {
  readonly path?: readonly (string | number)[] | undefined;
  readonly extensions?: Readonly<Record<string, unknown>> | undefined;
}

/** Returns the delay before the next attempt in milliseconds, or undefined to report the failure. */
export type RetryPolicy = (failed: FailedAttempt) => number | undefined;

/**
 * Creates the default retry policy.
 *
 * It retries `retryable` errors that wrote nothing, and queries that got no response. Some mutations may already have
 * been applied: after WRITE_UNCERTAIN, a lost response, or the failure of one of several fields. These are retried only
 * if every write has an `idempotencyKey`, which makes the gateway return the original outcome. A custom mutation is
 * retried only if the gateway rejected the request before running it. Other errors are not retried.
 */
export function retryPolicy(options: RetryPolicyOptions = {}): RetryPolicy {
  const { maxAttempts, firstDelayMs, maxDelayMs, random } = withRetryDefaults(options);
  return (failed) => {
    if (failed.attempt >= maxAttempts || !shouldRetry(failed)) return undefined;
    const retryAfter = findRetryAfterMs(failed);
    if (retryAfter !== undefined && retryAfter > maxDelayMs) return undefined;
    const delayMs = backoffMs(failed.attempt - 1, { firstMs: firstDelayMs, maxMs: maxDelayMs });
    // Never retry earlier than the server requested.
    return retryAfter === undefined ? withJitter(delayMs, random) : retryAfter + random() * delayMs;
  };
}

/** Resolves the defaults and deprecated names of the options that the retry and resume links share. */
export function withRetryDefaults(options: RetryPolicyOptions) {
  return {
    // eslint-disable-next-line @typescript-eslint/no-deprecated -- supports the old name
    maxAttempts: options.maxAttempts ?? options.attemptsMax ?? 5,
    firstDelayMs: options.firstDelayMs ?? 100,
    // eslint-disable-next-line @typescript-eslint/no-deprecated -- supports the old name
    maxDelayMs: options.maxDelayMs ?? options.delayMsMax ?? 10_000,
    random: options.random ?? Math.random,
  };
}

function shouldRetry({ operation, errors, error }: FailedAttempt): boolean {
  if (operationTypeOf(operation) === 'subscription') return false; // `resumeLink` handles these.
  const graphqlErrors = errors ?? (CombinedGraphQLErrors.is(error) ? error.errors : undefined);
  if (graphqlErrors === undefined)
    return isRepeatable(operation) && isTransientTransportError(error);
  if (graphqlErrors.length === 0) return false;
  if (graphqlErrors.every((graphqlError) => isRetryableWithoutKey(graphqlError, operation)))
    return true;
  return (
    operationTypeOf(operation) === 'mutation' &&
    isRepeatable(operation) &&
    graphqlErrors.every(isRetryableWithKey)
  );
}

/** A global symbol, so that it also matches errors from `quorate/apollo`, which ships a copy of this file. */
const transportErrorMark = Symbol.for('quorate.unanswered');

/** Marks an error as coming from the transport. Unmarked errors are application bugs and are not retried. */
export function markTransportError(error: unknown): void {
  if (typeof error === 'object' && error !== null)
    Reflect.defineProperty(error, transportErrorMark, { value: true });
}

/** Returns whether resending a write with the same idempotency key may succeed later. */
export function isTransientWriteError(error: unknown): boolean {
  if (CombinedGraphQLErrors.is(error)) return error.errors.every(isRetryableWithKey);
  return transportErrorMark in (Object(error) as object) && isTransientTransportError(error);
}

/** Returns the delay that the gateway or a proxy requested in milliseconds, or 0. */
export function retryAfterMsOf(error: unknown): number {
  return findRetryAfterMs({ error }) ?? 0;
}

/** Returns whether the error is transient and the operation definitely wrote nothing. */
function isRetryableWithoutKey(
  graphqlError: GraphqlError,
  operation: ApolloLink.Operation,
): boolean {
  const { retryable, outcome } = graphqlError.extensions ?? {};
  if (retryable !== true || outcome === 'UNKNOWN') return false;
  if (operationTypeOf(operation) === 'query') return true;
  const depth = graphqlError.path?.length ?? 0;
  // A custom resolver may have had other effects before the call that failed. An error without a path precedes it.
  if (isCustomMutation(operation) && depth > 0) return false;
  // With several root fields, or an error in a nested field, an earlier write may have succeeded.
  return hasSingleRootField(operation) && depth <= 1;
}

/** The codes of a read that may succeed later. In a payload they are not `retryable`, because the write has run. */
const transientReadCodes: unknown[] = [
  'QUORUM_UNAVAILABLE',
  'READ_TIMEOUT',
  'SESSION_UNSATISFIED',
  'OVERLOADED',
  'CONTENDED',
  'INDEX_BUILDING',
  'KEYSPACE_RESTORING',
];

function isRetryableWithKey({ path = [], extensions = {} }: GraphqlError): boolean {
  const { code, retryable, retryAfterMs } = extensions;
  if (retryable === true || code === 'WRITE_UNCERTAIN') return true;
  return path.length > 1 && (transientReadCodes.includes(code) || retryAfterMs !== undefined);
}

/** Returns true for network errors and for HTTP statuses that invite a retry. */
function isTransientTransportError(error: unknown): boolean {
  const name = (error as { name?: unknown } | undefined)?.name;
  if (name === 'AbortError' || name === 'IdentityError') return false;
  if (!ServerError.is(error) && !ServerParseError.is(error)) return true;
  const { statusCode } = error;
  return statusCode >= 500 || statusCode === 429 || statusCode === 408;
}

/** Returns the longest delay requested by `retryAfterMs` or a Retry-After header, if any. */
function findRetryAfterMs({
  errors,
  error,
}: Pick<FailedAttempt, 'errors' | 'error'>): number | undefined {
  const graphqlErrors = errors ?? (CombinedGraphQLErrors.is(error) ? error.errors : []);
  const delays = graphqlErrors.map(({ extensions }: GraphqlError) => extensions?.['retryAfterMs']);
  if (ServerError.is(error) || ServerParseError.is(error)) {
    const seconds = error.response.headers.get('retry-after') ?? '';
    if (/^\d+$/.test(seconds)) delays.push(Number(seconds) * 1000);
  }
  const valid = delays.filter((delay) => typeof delay === 'number' && delay >= 0) as number[];
  return valid.length === 0 ? undefined : Math.max(...valid);
}
