import type { ApolloLink } from '@apollo/client';
import { Identity } from './identity/identity.ts';
import { createLinkChain, type QuorateLinkOptions } from './links/link-chain.ts';

export { isDenied } from './access.ts';
export { ConflictError, fieldErrors, IdentityError } from './errors.ts';
export { signIn, signOut, type SignOutOptions } from './links/identity-link.ts';
export { indexedDbOutbox, type IndexedDbOutboxOptions } from './outbox/indexed-db-outbox.ts';
export type { QuorateLinkOptions } from './links/link-chain.ts';
export type { OutboxStorage, StoredWrite } from './outbox/outbox-storage.ts';
export { isRepeatable } from './links/operation.ts';
export { find, type FindPage, type FindPageOptions } from './find.ts';
export type { ReadReceipt } from './keys/documents.ts';
export type { Transaction } from './transactions/attempt.ts';
export type { RequestOptions } from './transactions/connection.ts';
export type {
  Expectation,
  TransactionCheck,
  TransactionWrite,
  TransactRequest,
} from './transactions/documents.ts';
export { ContentionError, UnknownOutcomeError } from './transactions/errors.ts';
export type { ExactNumber } from './exact-json.ts';
export {
  snapshot,
  transact,
  type SnapshotEntry,
  type TransactResult,
} from './transactions/transact.ts';
export { transaction, type TransactionOptions } from './transactions/transaction.ts';
export { pagedFinds, pagedRanges } from './cache/paged-ranges.ts';
export { resumeLink, type ResumeLinkOptions } from './links/resume-link.ts';
export { retryLink, type RetryLinkOptions } from './links/retry-link.ts';
export {
  retryPolicy,
  type FailedAttempt,
  type RetryPolicy,
  type RetryPolicyOptions,
} from './links/retry-policy.ts';
export { sessionLink, SessionLink, type SessionLinkOptions } from './links/session-link.ts';
export { type TokenStorage } from './links/session-tokens.ts';
export { newestRevision, possibleTypes, typePolicies } from './cache/type-policies.ts';

/** Adds user tracking, subscription resumption, retries and sessions in front of `transport`, the terminating link. */
export function quorateLink(transport: ApolloLink, options: QuorateLinkOptions = {}): ApolloLink {
  return createLinkChain(transport, new Identity(options), options);
}
