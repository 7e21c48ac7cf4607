import type { ApolloLink } from '@apollo/client';
import type { Model } from '../models/schema/catalog.ts';
import { extendOperation, extensionOf } from './extension.ts';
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

/**
 * Restarts a custom subscription with its original document and variables. It may be a typed one whose model the client
 * does not know yet. The gateway then supplies cursors, from which it resumes.
 */
export function restartingSubscription(
  operation: ApolloLink.Operation,
  options: RetryPolicyOptions,
): Reconnectable {
  const backoff = new ReconnectBackoff(options);
  let startedAtMs = 0;
  let after: unknown;
  return {
    nextOperation() {
      backoff.countAttempt();
      startedAtMs = Date.now();
      const request = cloneOperation(operation);
      if (extensionOf(operation)) extendOperation(request, { resume: { after } });
      if (after) request.setContext({ quorateHasExtension: true });
      return request;
    },
    onEvent(result, deliver) {
      backoff.markLive();
      after = extensionOf(result)?.['cursor'] ?? after;
      deliver(result);
    },
    delayAfter(error) {
      if (Date.now() - startedAtMs >= liveAfterMs) backoff.markLive();
      return backoff.delayAfter(error);
    },
  };
}
