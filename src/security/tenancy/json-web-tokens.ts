import { canMatchKeyspace, rolesByStrength } from '../../base/config/auth.ts';
import type { JwtConfig } from '../../base/config/config.ts';
import type { Claims } from '../../data/rules/rule.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { silentLog, type Log } from '../../base/runtime/log.ts';
import { checkClaims, getClaim } from './claims.ts';
import type { Role } from './principal.ts';
import { SignatureVerifier, type VerifiedSignature } from './signature-verifier.ts';
import { unauthenticated } from './tenant-lookup.ts';
import { checkSubject, invalidClaim, subjectCredential } from './token-format.ts';

interface Grant {
  readonly tenant: string;
  readonly role: Role;
  readonly keyspaces: readonly string[] | undefined;
  /** Set only for a USER. */
  readonly claims?: Claims;
  readonly credential: string;
}

export type TokenClaims = Grant & Omit<VerifiedSignature, 'claims'>;

export interface TokenVerifier {
  /** Returns whether a token's unverified claims name this verifier's issuer and audience. */
  accepts(claims: Claims): boolean;
  /** Throws UNAUTHENTICATED, or OVERLOADED if the public keys are unavailable. */
  verify(token: string): Promise<TokenClaims>;
}

export function looksLikeToken(text: string): boolean {
  return /^[\w-]+\.[\w-]+\.[\w-]*$/.test(text);
}

/** Creates the verifier for `auth.jwt`, whose tokens can have any tenant and role. */
export function createTokenVerifier(
  config: JwtConfig,
  clock: Clock,
  log: Log = silentLog,
): TokenVerifier {
  const { issuer, audience, algorithms, clockToleranceSeconds, jwksUrl, keys } = config;
  const staleMs = config.jwksStaleMinutes * 60_000;
  const name = jwksUrl === undefined ? 'auth.jwt.keys' : 'auth.jwt.jwksUrl';
  const options = { jwksUrl, keys, staleMs, name, prefetches: true, clock, log };
  const signatures = new SignatureVerifier(options);
  return {
    accepts: ({ iss, aud }) => iss === issuer && [aud].flat().includes(audience),
    async verify(token) {
      const requirements = { issuer, audience, algorithms, clockToleranceSeconds };
      const { claims, ...validity } = await signatures.verify(token, requirements);
      checkClaims(claims, config);
      return { ...grantOf(claims, config), ...validity };
    },
  };
}

/** Warns if a role that merely has the name OPERATOR at the identity provider would control the cluster. */
export function warnOfOperatorTokens({ roleClaim, roleMap, maxRole }: JwtConfig, log: Log): void {
  if (roleMap !== undefined || maxRole !== undefined) return;
  log.warn(
    { roleClaim },
    'any token whose role claim says OPERATOR controls the cluster; set auth.jwt.maxRole or auth.jwt.roleMap (maxRole: OPERATOR if this is intended)',
  );
}

function grantOf(claims: Claims, config: JwtConfig): Grant {
  const tenant = config.tenant ?? getClaim(claims, config.tenantClaim);
  if (typeof tenant !== 'string') throw invalidClaim(config.tenantClaim, 'a string', tenant);
  const role = roleOf(claims, config);
  const keyspaces = keyspacesOf(claims, role, config);
  const grant = { tenant, role, keyspaces, credential: subjectCredential(claims) };
  if (role !== 'USER') return grant;
  checkSubject(claims);
  return { ...grant, claims };
}

function roleOf(claims: Claims, { roleClaim, roleMap, defaultRole, maxRole }: JwtConfig): Role {
  const claim = getClaim(claims, roleClaim);
  const names = [claim].flat().filter((name) => typeof name === 'string');
  const claimed: readonly unknown[] = roleMap ? names.map((name) => roleMap[name]) : names;
  const role = rolesByStrength.findLast((candidate) => claimed.includes(candidate)) ?? defaultRole;
  if (role === undefined) {
    const expected = roleMap
      ? 'a name in auth.jwt.roleMap'
      : 'USER, READER, WRITER, ADMIN or OPERATOR';
    throw invalidClaim(roleClaim, expected, claim);
  }
  return rolesByStrength.find((candidate) => candidate === role || candidate === maxRole) ?? role;
}

function keyspacesOf(
  claims: Claims,
  role: Role,
  { keyspacesClaim }: JwtConfig,
): readonly string[] | undefined {
  if (keyspacesClaim === undefined) return undefined;
  const keyspaces = getClaim(claims, keyspacesClaim);
  // Fail closed if the claim is missing. Items that are not patterns, such as group names, are harmless.
  if (!isStringArray(keyspaces) || !keyspaces.some(canMatchKeyspace))
    throw invalidClaim(
      keyspacesClaim,
      'a list of keyspace names or patterns, such as ["carts", "shop-*"]',
      keyspaces,
    );
  // An OPERATOR can create keys for any tenant, so a keyspace limit would be ineffective.
  if (role === 'OPERATOR' && !keyspaces.includes('*'))
    throw unauthenticated(
      'An OPERATOR token cannot be limited to keyspaces. Set its keyspaces claim to ["*"], or use another role.',
    );
  return keyspaces;
}

function isStringArray(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}
