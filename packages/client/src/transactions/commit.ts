import { CombinedGraphQLErrors, ServerError, ServerParseError } from '@apollo/client/errors';
import { backoffMs, withJitter } from '../backoff.ts';
import { asError, hasCode, wroteNothing } from '../errors.ts';
import type { RetryContext } from '../links/retry-link.ts';
import {
  isTransientWriteError,
  markTransportError,
  retryAfterMsOf,
} from '../links/retry-policy.ts';
import { hasNetwork } from '../network.ts';
import { safeRetryMs } from '../outbox/resending.ts';
import { Stopwatch } from '../stopwatch.ts';
import { prepareCacheUpdate } from './cache-update.ts';
import type { Connection, Response } from './connection.ts';
import {
  heldTransactMutation,
  reachQuery,
  transactMutation,
  type TransactPayload,
  type TransactRequest,
} from './documents.ts';
import { UnknownOutcomeError, type UncertainWrite } from './errors.ts';

/** Applies to failures that wrote nothing, other than CONTENDED. */
const maxFailures = 5;
const backoff = { firstMs: 100, maxMs: 2_000 };
/** The links must not retry, because only this module knows when an idempotency key is too old. */
const context: RetryContext = { quorateSkipsRetries: true };

/**
 * Sends a commit until a gateway says whether it was applied. Throws `UnknownOutcomeError` if it may have been; any
 * other error means that it was not.
 *
 * It keeps the idempotency key after CONTENDED too. Browsers and proxies can resend a request unnoticed, and only
 * `applied: false` rules out such a copy.
 */
export async function commit(
  connection: Connection,
  request: Required<TransactRequest>,
  ticket?: string,
): Promise<Response<{ transact: TransactPayload }>> {
  if (!hasNetwork()) await reachGateway(connection);
  const updateCache = prepareCacheUpdate(connection);
  const attempts = new Attempts(connection, request);
  for (;;) {
    attempts.checkMaySend();
    const sent = new Stopwatch();
    const response = await send(connection, request, ticket).catch((error: unknown) =>
      attempts.waitAfter(error, sent),
    );
    if (!response) continue;
    await updateCache(response.data.transact.entries);
    return response;
  }
}

/** Sends the commit without its ticket if the gateway is too old for tickets, or does not accept this one. */
async function send(connection: Connection, request: TransactRequest, ticket: string | undefined) {
  const sendPlain = () => connection.request(transactMutation, request, context);
  if (ticket === undefined) return sendPlain();
  return connection
    .request(heldTransactMutation, { ...request, ticket }, context)
    .catch((error: unknown) => {
      const details = CombinedGraphQLErrors.is(error) ? error.errors[0]?.extensions : undefined;
      if (hasCode(error, 'GRAPHQL_VALIDATION_FAILED') || details?.['field'] === 'ticket')
        return sendPlain();
      throw error;
    });
}

/** Tracks the failed attempts of one commit. */
class Attempts {
  readonly #connection: Connection;
  readonly #request: Required<TransactRequest>;
  #count = 0;
  #failures = 0;
  #lastError: unknown;
  /** Started when the first attempt with an unknown outcome was sent. */
  #uncertain: Stopwatch | undefined;
  /** The reading of `#uncertain` after which no attempt is scheduled. */
  #resendUntilMs = 0;
  #write: UncertainWrite | undefined;

  constructor(connection: Connection, request: Required<TransactRequest>) {
    this.#connection = connection;
    this.#request = request;
  }

  /** Throws if the call was aborted, or if the idempotency key may have expired, as it can while the device sleeps. */
  checkMaySend(): void {
    const { signal } = this.#connection;
    if (signal?.aborted) throw this.#finalError(signal.reason);
    const wait = this.#uncertain;
    if (wait && (wait.hasDrifted || wait.elapsedMs > safeRetryMs))
      throw this.#finalError(this.#lastError);
  }

  /** Waits until the next attempt is due, or throws if there is none. */
  async waitAfter(error: unknown, sent: Stopwatch): Promise<undefined> {
    this.#lastError = error;
    this.#write ??= uncertainWriteOf(error);
    if (!this.#uncertain && mayHaveApplied(error)) {
      this.#uncertain = sent;
      this.#resendUntilMs = sent.elapsedMs + this.#connection.timeoutMs;
    }
    if (!hasCode(error, 'CONTENDED')) this.#failures++;
    const delayMs = retryAfterMsOf(error) + withJitter(backoffMs(this.#count++, backoff));
    // A client without `retryLink` does not mark its network errors.
    markTransportError(error);
    if (!isTransientWriteError(error) || !this.#hasAttemptAfter(delayMs))
      throw this.#finalError(error);
    // `checkMaySend` reports an abort.
    await this.#connection.sleep(delayMs).catch(() => undefined);
  }

  #hasAttemptAfter(delayMs: number): boolean {
    if (this.#uncertain) return this.#uncertain.elapsedMs + delayMs < this.#resendUntilMs;
    return this.#failures < maxFailures && this.#connection.hasTimeFor(delayMs);
  }

  /** After an uncertain attempt, even a final rejection says nothing about that attempt. */
  #finalError(error: unknown): unknown {
    if (!this.#uncertain) return error;
    return new UnknownOutcomeError(this.#request, this.#write, asError(error));
  }
}

function mayHaveApplied(error: unknown): boolean {
  // An error in a field of the payload comes after the commit, whatever its `outcome` says.
  if (CombinedGraphQLErrors.is(error) && error.errors.some(({ path = [] }) => path.length > 1))
    return true;
  if (ServerError.is(error) || ServerParseError.is(error))
    return ![400, 401, 403, 404, 405, 413, 429].includes(error.statusCode);
  // Node.js reports why `fetch` failed, and browsers do not.
  const { code } = Object(asError(error).cause) as { code?: unknown };
  return !wroteNothing(error) && code !== 'ECONNREFUSED' && code !== 'ENOTFOUND';
}

function uncertainWriteOf(error: unknown): UncertainWrite | undefined {
  const details = CombinedGraphQLErrors.is(error) ? error.errors[0]?.extensions : undefined;
  const { keyspace, key, writeId } = (details ?? {}) as Partial<UncertainWrite>;
  return keyspace && key && writeId ? { keyspace, key, writeId } : undefined;
}

/** Throws unless a gateway responds. Unlike a failed commit, a failed query leaves no unknown outcome. */
async function reachGateway(connection: Connection): Promise<void> {
  await connection.request(reachQuery, {}).catch((error: unknown) => {
    if (!CombinedGraphQLErrors.is(error)) throw error;
  });
}
