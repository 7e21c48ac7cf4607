import type { ApolloLink } from '@apollo/client';
import type { Model } from '../models/schema/catalog.ts';
import { isCustomSubscription } from './operation.ts';
import { cloneOperation, ReconnectBackoff, type Reconnectable } from './reconnect.ts';
import type { RetryPolicyOptions } from './retry-policy.ts';

/** A custom subscription may never send an event, so an attempt that stays open this long also counts as live. */
const liveAfterMs = 5_000;

export interface SubscriptionContext {
  readonly quorateRestart?: boolean;
  /** The model of a typed subscription, which has cursors like `changes`. */
  readonly quorateModel?: Model;
}

/** Returns whether an operation is a custom subscription whose context does not set `quorateRestart: false`. */
export function isRestartable(operation: ApolloLink.Operation): boolean {
  const { quorateRestart, quorateModel } = operation.getContext() as SubscriptionContext;
  return quorateRestart !== false && quorateModel === undefined && isCustomSubscription(operation);
}

/** Restarts a custom subscription with its original document and variables, because it has no cursor to resume from. */
export function restartingSubscription(
  operation: ApolloLink.Operation,
  options: RetryPolicyOptions,
): Reconnectable {
  const backoff = new ReconnectBackoff(options);
  let startedAtMs = 0;
  return {
    nextOperation() {
      backoff.countAttempt();
      startedAtMs = Date.now();
      return cloneOperation(operation);
    },
    onEvent(result, deliver) {
      backoff.markLive();
      deliver(result);
    },
    delayAfter(error) {
      if (Date.now() - startedAtMs >= liveAfterMs) backoff.markLive();
      return backoff.delayAfter(error);
    },
  };
}
