import { isRecord } from '../../base/config/yaml.ts';
import type { StoreError } from '../../base/errors.ts';
import type { Claims } from '../../data/rules/rule.ts';
import { unauthenticated } from './tenant-lookup.ts';

/** The longest bearer credential, in characters. It leaves 2 KiB of Node's 16 KiB header limit for other headers. */
export const maxTokenLength = 14_336;

/** The limit of OpenID Connect Core 1.0, section 2. */
export const maxSubjectLength = 255;

export function isSubject(value: unknown): value is string {
  return typeof value === 'string' && value !== '' && value.length <= maxSubjectLength;
}

/** Rejects a USER token that names no user, such as Supabase's anon key. All such tokens would share one identity. */
export function checkSubject({ sub }: Claims): void {
  if (isSubject(sub)) return;
  const problem = invalidClaim('sub', `a string of 1 to ${maxSubjectLength} characters`, sub);
  throw unauthenticated(`${problem.message} For visitors, use an API key with the USER role.`);
}

export function invalidClaim(name: string, expected: string, value: unknown): StoreError {
  const got = value === undefined ? 'it is missing' : `got ${quoteClaim(value)}`;
  return unauthenticated(`JWT claim "${name}" must be ${expected}; ${got}.`);
}

export function quoteClaim(value: unknown): string {
  try {
    return JSON.stringify(value).slice(0, 100).toWellFormed();
  } catch {
    return 'a deeply nested value';
  }
}

/** Names a token in the audit log: `token:<sub>`, or `token` if it has no subject. */
export function subjectCredential({ sub }: Claims): string {
  return typeof sub === 'string' ? `token:${sub.slice(0, 80)}` : 'token';
}

/** Decodes a JWT's claims without verifying them. Use the result only to choose a verifier. */
export function unverifiedClaims(token: string): Claims | undefined {
  try {
    const [, payload = ''] = token.split('.');
    const claims: unknown = JSON.parse(Buffer.from(payload, 'base64url').toString());
    return isRecord(claims) ? claims : undefined;
  } catch {
    return undefined;
  }
}
