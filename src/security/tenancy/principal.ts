import type { Role } from '../../base/config/config.ts';
import type { Claims } from '../../data/rules/rule.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import type { Caller } from '../../data/service/store.ts';

export type { Role };

/** An authenticated caller. `tenant` is a stored name (see `storedNameOf`) and comes only from the credential. */
export interface Principal extends Caller {
  readonly role: Role;
  /** Expiry of the credential, in Unix milliseconds. */
  readonly expiresAtMs?: number | undefined;
  /** Public prefix of the directory key that is the credential, or that requested the USER token. */
  readonly apiKey?: string | undefined;
  /** Like `apiKey`, but identifies a key from the configuration. */
  readonly configuredKey?: string | undefined;
  /** Non-secret identifier of the credential, for the audit log. */
  readonly credential?: string | undefined;
  /** Set for a token from an identity provider. */
  readonly trust?: Trust | undefined;
}

/** Tracks whether a token's identity provider, and the key that signed it, are still trusted. */
export interface Trust {
  /** A hash of the token. */
  readonly id: string;
  /** Synchronous fast path of `renew`. If it returns false, call `renew`. */
  isCurrent(): boolean;
  /** Verifies the token again if the provider or its keys have changed. Throws like `authenticate`. */
  renew(use: CredentialUse): Promise<void>;
}

/** A new request needs keys that have not expired. An open connection outlasts an outage of the provider. */
export type CredentialUse = 'newRequest' | 'openConnection';

/** Roles from least to most privileged. Each includes the ones before it. */
export const roles = ['READER', 'WRITER', 'ADMIN', 'OPERATOR'] as const satisfies readonly Role[];

/** A role that another role can include. USER is outside this order: access rules decide what it may do. */
export type RankedRole = (typeof roles)[number];

export function hasRole(role: Role, required: RankedRole): boolean {
  return role !== 'USER' && roles.indexOf(role) >= roles.indexOf(required);
}

/**
 * Identifies a USER within a tenant. It includes the issuer, because two providers may use the same `sub`. All visitors
 * have the empty string.
 */
export function userIdOf({ claims }: Caller): string {
  return claims?.['sub'] === undefined ? '' : idOfClaims(claims);
}

const idOfClaims = memoize((claims: Claims) => JSON.stringify([claims['iss'], claims['sub']]));

/**
 * Returns the name that identifies a tenant in rows, contexts, cursors and sessions. A re-created tenant gets a new
 * one, such as `shop@2`, so it inherits nothing from its predecessor.
 */
export function storedNameOf(name: string, generation: number): string {
  return generation === 1 ? name : `${name}@${generation}`;
}

/** Strips the generation from a stored name. Tenant names cannot contain `@`. */
export function tenantNameOf(storedName: string): string {
  const end = storedName.indexOf('@');
  return end < 0 ? storedName : storedName.slice(0, end);
}
