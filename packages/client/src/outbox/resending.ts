import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { asError, isUnauthenticated } from '../errors.ts';
import type { Identity } from '../identity/identity.ts';
import { isTransientWriteError } from '../links/retry-policy.ts';

/** Gateways retain an idempotency key for ten minutes. */
export const safeRetryMs = 9 * 60_000;

export function expiredKeyError(): Error {
  return new Error(
    'No gateway has confirmed this write for 9 minutes. It may have been applied, so it was not retried. Check the current value before you write again.',
  );
}

/** Returns whether a queued write should be sent again after this error. */
export function isTemporaryFailure(error: unknown, identity: Identity): boolean {
  if (isUnauthenticated(error)) return identity.canRenew;
  // The session link has already dropped the rejected token.
  const isSessionRejected =
    CombinedGraphQLErrors.is(error) && error.errors[0]?.extensions?.['field'] === 'session';
  return (
    isSessionRejected || asError(error).name === 'IdentityError' || isTransientWriteError(error)
  );
}
