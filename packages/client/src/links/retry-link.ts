import { ApolloLink, Observable } from '@apollo/client';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { Stopwatch } from '../stopwatch.ts';
import { isCustomMutation, isRepeatable, operationTypeOf } from './operation.ts';
import {
  markTransportError,
  retryPolicy,
  type RetryPolicy,
  type RetryPolicyOptions,
} from './retry-policy.ts';
import { sendOnce } from './send-once.ts';

export interface RetryLinkOptions extends RetryPolicyOptions {
  /**
   * A custom policy, which makes the link ignore the other options.
   *
   * @default retryPolicy(options)
   */
  readonly policy?: RetryPolicy;
}

/** The part of an operation's context that lets the caller observe retries or make its own. */
export interface RetryContext {
  readonly quorateOnRetry?: (error: unknown) => void;
  /** No retry starts after this Unix time, nor once the device has slept or its clock was set. */
  readonly quorateRetryUntilMs?: number;
  readonly quorateSkipsRetries?: boolean;
}

type Result = ApolloLink.Result;

/** The clients whose latest request has failed without a response from a gateway. */
export const unansweredClients = new WeakSet();

function unknownOutcomeMessage(operation: ApolloLink.Operation): string {
  const advice = isCustomMutation(operation)
    ? 'Check its effect before you send it again.'
    : 'Add an idempotencyKey to have it retried automatically.';
  return `The connection was lost before the mutation returned, so it may have been applied. ${advice}`;
}

/**
 * Creates a link that retries queries and mutations according to `retryPolicy`.
 *
 * Unlike Apollo's RetryLink, it inspects GraphQL errors as well as network errors, and it never resends a mutation that
 * could be applied twice. Place it before `sessionLink` so that retries carry the latest session. Subscriptions pass
 * through; see `resumeLink`.
 */
export function retryLink(options: RetryLinkOptions = {}): ApolloLink {
  const policy = options.policy ?? retryPolicy(options);
  return new ApolloLink((operation, forward) => {
    if (operationTypeOf(operation) === 'subscription') return forward(operation);
    if ((operation.getContext() as RetryContext).quorateSkipsRetries) return forward(operation);
    return new Observable<Result>((observer) => {
      let stop = (): void => {};
      let attempt = 0;
      const { quorateRetryUntilMs: untilMs } = operation.getContext() as RetryContext;
      const wait = new Stopwatch();
      const isLate = () => untilMs !== undefined && (Date.now() > untilMs || wait.hasDrifted);

      const run = (): void => {
        attempt++;
        if (!isRepeatable(operation)) sendOnce(operation, unknownOutcomeMessage(operation));
        let isAbandoned = false;
        const hasEnded = (): boolean => isAbandoned;
        const scheduleRetry = (delayMs: number, error: unknown, giveUp: () => void): void => {
          (operation.getContext() as RetryContext).quorateOnRetry?.(error);
          isAbandoned = true;
          stop();
          // A device can sleep until gateways have forgotten the idempotency key.
          const timer = setTimeout(() => (isLate() ? giveUp() : run()), delayMs);
          stop = () => clearTimeout(timer);
        };
        const subscription = forward(operation).subscribe({
          next(result) {
            if (isAbandoned) return;
            unansweredClients.delete(operation.client);
            const errors = 'errors' in result ? result.errors : undefined;
            const delayMs = errors?.length ? policy({ operation, attempt, errors }) : undefined;
            if (delayMs === undefined) observer.next(result);
            else
              scheduleRetry(delayMs, new CombinedGraphQLErrors({ errors: errors ?? [] }), () => {
                observer.next(result);
                observer.complete();
              });
          },
          error(error: unknown) {
            if (isAbandoned) return;
            const delayMs = policy({ operation, attempt, error });
            if (delayMs !== undefined) unansweredClients.add(operation.client);
            const fail = (): void => {
              markTransportError(error);
              observer.error(error);
            };
            if (delayMs === undefined) fail();
            else scheduleRetry(delayMs, error, fail);
          },
          complete() {
            if (!isAbandoned) observer.complete();
          },
        });
        // The attempt may have failed and scheduled a retry before `subscribe` returned.
        if (!hasEnded()) stop = () => subscription.unsubscribe();
      };

      run();
      return () => stop();
    });
  });
}
