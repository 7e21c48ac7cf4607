import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { isDenied, isZeroRevision } from '../access.ts';
import { asError, isUnauthenticated } from '../errors.ts';
import type { Identity } from '../identity/identity.ts';
import { isKeyUsed } from '../links/extension.ts';
import { isTransientWriteError } from '../links/retry-policy.ts';

/** Gateways retain an idempotency key for ten minutes. */
export const safeRetryMs = 9 * 60_000;

/** Covers the drift of a device's clock while a write waits, and the differences between gateways. */
export const clockMarginMs = 60_000;

/** The first attempt of a write, as a gateway dates it. */
export interface FirstAttempt {
  /** In cluster time, or 0 if the gateway does not reveal that. */
  readonly atMs: number;
  /** True if every deletion since then still has its tombstone, by which a gateway knows that a key was used. */
  readonly hasTombstones: boolean;
  /** True if an earlier release stored only the device's time. If that clock was set back since, `atMs` is too late. */
  readonly isByDevice: boolean;
}

/** Allows a late repeat. A gateway must refuse it if one of the `unused` keys has been written. */
export interface LateRepeat {
  /** By keyspace. */
  readonly unused?: Readonly<Record<string, readonly string[]>>;
  /** By ID. Without its seed, a gateway checks only a key that the user may read whatever it holds. */
  readonly seeds?: Readonly<Record<string, string>>;
}

class ExpiredKeyError extends Error {}

export function expiredKeyError(): Error {
  return new ExpiredKeyError(
    'No gateway has confirmed this write, and it may be too late for one to recognize a retry. It may have been applied, so it was not retried. Check the current value before you write again.',
  );
}

/** Returns whether the outbox lists a write that failed with this error, so that the application can recover its input. */
export function keepsInput(error: Error): boolean {
  return isDenied(error) || isKeyUsed(error) || error instanceof ExpiredKeyError;
}

/**
 * Returns whether a revision shows that nothing was written since a write's first attempt. A gateway forgets a write
 * only after all replicas have held it, so that write has either not been applied, or is still recognized.
 */
export function isUnchanged(revision: unknown, before: unknown, first: FirstAttempt): boolean {
  if (typeof revision !== 'string' || isZeroRevision(revision)) return false;
  if (before !== undefined) return revision === before;
  // The first 13 digits of a revision are the time of its write.
  return Number(revision.slice(0, 13)) < first.atMs - clockMarginMs;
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
