import { ApolloLink } from '@apollo/client';
import { isDenied, isIssuedToUser } from '../access.ts';
import { isRefreshing, refreshQueries } from '../cache/refresh.ts';
import { resetRevisions } from '../cache/type-policies.ts';
import {
  isRestartable,
  restartingSubscription,
  type SubscriptionContext,
} from './custom-subscription.ts';
import {
  extendOperation,
  extensionOf,
  lacksExtension,
  type ExtensionContext,
} from './extension.ts';
import { getFeedDocument, readEvent, type FeedDocument } from './feed-document.ts';
import { bypassGatewayCache } from './no-cache.ts';
import { operationTypeOf, usesCache } from './operation.ts';
import {
  cloneOperation,
  ReconnectBackoff,
  withReconnects,
  type Reconnectable,
} from './reconnect.ts';
import { classifyFeedError } from './resume-policy.ts';
import type { RetryContext } from './retry-link.ts';
import { sendOnce } from './send-once.ts';

export interface ResumeLinkOptions {
  /**
   * The number of attempts before a subscription that has never received an event fails. After the first event,
   * attempts are unlimited.
   *
   * @default 5
   */
  readonly maxAttempts?: number;
  /** @deprecated Use `maxAttempts`. */
  readonly attemptsMax?: number;
  /**
   * The base delay in milliseconds. It doubles with each attempt since the last event.
   *
   * @default 100
   */
  readonly firstDelayMs?: number;
  /**
   * The maximum backoff delay, in milliseconds.
   *
   * @default 10_000
   */
  readonly maxDelayMs?: number;
  /** @deprecated Use `maxDelayMs`. */
  readonly delayMsMax?: number;
  /**
   * The source of jitter, returning a number in [0, 1). Jitter keeps clients from reconnecting in lockstep.
   *
   * @default Math.random
   */
  readonly random?: () => number;
  /**
   * Whether to refetch the client's active queries after a `FeedGap`.
   *
   * @default true
   */
  readonly refetchAfterGap?: boolean;
}

type Operation = ApolloLink.Operation;
type Result = ApolloLink.Result;

/**
 * Creates a link that resumes `changes` subscriptions from the last delivered event.
 *
 * On its own, a WebSocket client resends the original subscription, which skips the changes made while disconnected,
 * and eventually gives up. This link retries indefinitely and supplies the latest cursor when the message is
 * serialized. If the gateway reports a `FeedGap`, the link refetches active queries. If neither the document nor the
 * gateway can take a cursor, the subscription fails instead of skipping changes.
 *
 * A custom subscription has no cursor, so the link restarts it unmodified.
 */
export function resumeLink(options: ResumeLinkOptions = {}): ApolloLink {
  return new ApolloLink((operation, forward) => {
    // A result from before the gap would lack the changes that the feed skipped.
    if (isRefreshing(operation.client)) bypassGatewayCache(operation);
    if (extensionOf(operation)?.['follow']) return forward(operation);
    if (isRestartable(operation))
      return withReconnects(forward, () => restartingSubscription(operation, options));
    const { quorateModel } = operation.getContext() as SubscriptionContext;
    const feed =
      operationTypeOf(operation) === 'subscription'
        ? getFeedDocument(operation.query, quorateModel)
        : undefined;
    if (!feed) return forward(operation);
    return withReconnects(forward, () => new ResumableSubscription({ operation, feed, options }));
  });
}

const unresumableMessage =
  'The connection was lost and the subscription has no "after" variable to resume from, so changes may have been missed. Refetch your data and subscribe again.';

interface ResumableDeps {
  readonly operation: Operation;
  readonly feed: FeedDocument;
  readonly options: ResumeLinkOptions;
}

/** A `changes` subscription that tracks its cursor. */
class ResumableSubscription implements Reconnectable {
  readonly #deps: ResumableDeps;
  readonly #backoff: ReconnectBackoff;
  #cursor: string | undefined;
  /** Set unless the gateway may be an older one, for which the document itself must take and select cursors. */
  #useOriginalDocument: boolean;
  #refusals = 0;

  constructor(deps: ResumableDeps) {
    this.#deps = deps;
    this.#backoff = new ReconnectBackoff(deps.options);
    this.#useOriginalDocument = this.#hasExtension;
  }

  get #hasExtension(): boolean {
    return (this.#deps.operation.getContext() as ExtensionContext).quorateHasExtension === true;
  }

  get #hasEmitted(): boolean {
    return this.#backoff.wasLive;
  }

  /** Whether the document being sent accepts a cursor. */
  get #takesCursor(): boolean {
    return !this.#useOriginalDocument || this.#deps.feed.hasAfterVariable;
  }

  /** Builds the operation for one attempt. Its cursor is read lazily, when the message is serialized. */
  nextOperation(): Operation {
    this.#backoff.countAttempt();
    const { operation, feed } = this.#deps;
    const { afterVariable, afterLiteral } = feed;
    const request = cloneOperation(operation);
    if (!this.#useOriginalDocument) request.query = feed.query;
    else {
      const toJSON = () => (this.#takesCursor ? undefined : this.#cursor);
      extendOperation(request, { resume: { after: { toJSON } } });
    }
    if (this.#takesCursor) {
      const initialCursor: unknown = operation.variables[afterVariable] ?? afterLiteral;
      const after = { toJSON: (): unknown => this.#cursor ?? initialCursor };
      request.variables = { ...operation.variables, [afterVariable]: after };
    } else sendOnce(request, unresumableMessage, () => this.#hasEmitted && !this.#hasExtension);
    return request;
  }

  onEvent(result: Result, deliver: (result: Result) => void): void {
    const { feed } = this.#deps;
    this.#backoff.markLive();
    this.#refusals = 0;
    deliver(this.#trackCursor(result));
    const data = (result as { data?: Readonly<Record<string, unknown>> | null }).data;
    const event = data?.[feed.responseKey] as { readonly __typename?: string } | null | undefined;
    // The type gains an underscore if the schema declares its name.
    if (/^FeedGap_*$/.test(event?.__typename ?? '')) this.#onGap();
  }

  onReported(error: unknown): void {
    // Access was revoked while the subscription was disconnected.
    if (this.#hasEmitted && isDenied(error) && isIssuedToUser(this.#cursor)) this.#onGap();
  }

  #onGap(): void {
    const { operation, options } = this.#deps;
    if (options.refetchAfterGap === false) return resetRevisions(operation.client.cache);
    const evicts = usesCache(operation) && isIssuedToUser(this.#cursor);
    refreshQueries(operation.client, { evicts });
  }

  #trackCursor(result: Result): Result {
    const { cursor: replied } = extensionOf(result) ?? {};
    if (typeof replied === 'string') {
      this.#cursor = replied;
      this.#deps.operation.setContext({ quorateHasExtension: true });
      return result;
    }
    const { responseKey } = this.#deps.feed;
    const data = (result as { data?: Readonly<Record<string, unknown>> | null }).data;
    const payload = data?.[responseKey];
    if (typeof payload !== 'object' || payload === null) return result;
    const { cursor, event } = readEvent(payload as Readonly<Record<string, unknown>>);
    this.#cursor = cursor ?? this.#cursor;
    return event === payload ? result : { ...result, data: { ...data, [responseKey]: event } };
  }

  delayAfter(error: unknown): number | undefined {
    const isUntrusted = classifyFeedError(error) === 'document';
    const mayUseOriginal = !this.#hasEmitted || this.#hasExtension;
    if (this.#useOriginalDocument ? lacksExtension(error) : isUntrusted && mayUseOriginal) {
      this.#useOriginalDocument = isUntrusted;
      // An older gateway that requires trusted documents refuses both forms.
      return this.#refusals++ === 0 ? 0 : undefined;
    }
    const isResumable = this.#takesCursor || this.#hasExtension;
    // Resubscribing without a cursor would skip changes.
    if (this.#hasEmitted && !(isResumable && this.#cursor !== undefined)) return undefined;
    const delayMs = this.#backoff.delayAfter(error);
    const { quorateOnRetry } = this.#deps.operation.getContext() as RetryContext;
    if (delayMs !== undefined) quorateOnRetry?.(error);
    return delayMs;
  }
}
