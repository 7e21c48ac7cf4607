import { StoreError } from '../../base/errors.ts';
import type { Authenticator } from '../tenancy/authenticate.ts';
import type { AuditLog } from './audit-log.ts';

/** Wraps an authenticator to record failed authentication in the audit log. */
export function auditedAuthenticator(inner: Authenticator, audit: AuditLog): Authenticator {
  return {
    async authenticate(authorization) {
      try {
        return await inner.authenticate(authorization);
      } catch (error) {
        if (error instanceof StoreError && error.code === 'UNAUTHENTICATED') {
          const target = { reason: error.message };
          const event = { action: 'authenticate', target, outcome: error.code };
          audit.recordRejection({ actor: describeCredential(authorization) }, event);
        }
        throw error;
      }
    },
    authenticateCached: (authorization) => inner.authenticateCached(authorization), // a cache miss is not a rejection
    lastTenantOf: (authorization) => inner.lastTenantOf(authorization),
    recheck: (principal) => inner.recheck(principal),
    isValidCached: (principal) => inner.isValidCached(principal),
  };
}

/** Describes a rejected credential by its public prefix or its kind, without revealing the secret. */
function describeCredential(authorization: string | undefined): string {
  if (authorization === undefined || authorization === '') return 'no credential';
  const secret = authorization.replace(/^Bearer /i, '');
  const prefix = /^(qk_[0-9a-f]{12})_/.exec(secret)?.[1];
  if (prefix !== undefined) return prefix;
  return secret.split('.').length === 3 ? 'a token' : 'an unknown credential';
}
