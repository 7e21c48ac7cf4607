import { hash } from 'node:crypto';
import { userTokenIssuer } from '../../base/config/identity-providers.ts';
import type { Claims } from '../../data/rules/rule.ts';
import type { TenantAdministration } from './administration.ts';
import type { TokenVerifier } from './json-web-tokens.ts';
import type { CredentialUse, Principal } from './principal.ts';
import { stillLists } from './providers/provider-tokens.ts';
import type { VerifiedSignature } from './signature-verifier.ts';
import { awaitDirectory, unauthenticated, type TenantLookup } from './tenant-lookup.ts';
import { checkSubject, invalidClaim, subjectCredential, unverifiedClaims } from './token-format.ts';

export type TokenDirectory = Pick<
  TenantAdministration,
  'tenants' | 'userTokens' | 'providers' | 'providerTokens'
>;

interface Deps {
  readonly lookup: TenantLookup;
  readonly directory?: TokenDirectory | undefined;
  /** The verifier for `auth.jwt`. */
  readonly tokens?: TokenVerifier | undefined;
}

/** The result of verifying an identity provider's token. */
interface Verification {
  readonly principal: Principal;
  /** Returns true if the caches show that the provider and its keys are unchanged. */
  readonly isCurrent: () => boolean;
  /** Returns whether the tenant still has the provider, unchanged. Reloads its record if necessary. */
  readonly isListed: () => Promise<boolean>;
  readonly keys: Pick<VerifiedSignature, 'isKeyCurrent' | 'isKeyLastKnown'>;
}

/**
 * Verifies a JWT from `createUserToken`, `auth.jwt` or a tenant's identity provider. For the first kind, the caller
 * must still check the tenant and the issuing key.
 */
export async function authenticateToken(token: string, deps: Deps): Promise<Principal> {
  const { directory, tokens } = deps;
  if (directory?.userTokens.recognizes(token)) return directory.userTokens.verify(token);
  const claims = unverifiedClaims(token);
  if (!claims) throw unauthenticated('Invalid token: it is not a well-formed JWT.');
  if (tokens && (!directory || tokens.accepts(claims)))
    return withTrust(token, () => verifyClusterToken(token, tokens, deps));
  if (!directory) throw unauthenticated('This gateway does not accept JWTs.');
  // The signing key is unknown, which `verify` explains.
  if (claims['iss'] === userTokenIssuer) return directory.userTokens.verify(token);
  return withTrust(token, () => verifyProviderToken({ token, claims }, directory, deps));
}

/** Verifies a token, and lets its principal repeat that once the provider or its keys have changed. */
async function withTrust(token: string, verify: () => Promise<Verification>): Promise<Principal> {
  let latest = await verify();
  const { principal } = latest;
  const renew = async (use: CredentialUse): Promise<void> => {
    const { keys } = latest;
    const isListed = await latest.isListed();
    const outlastsOutage = () => use === 'openConnection' && isListed && keys.isKeyLastKnown();
    // `isKeyCurrent` retries the fetch in the background, so a connection never waits for a provider that is down.
    if ((isListed && keys.isKeyCurrent()) || outlastsOutage()) return;
    const next = await verify().catch((error: unknown) => {
      if (outlastsOutage()) return latest;
      throw error;
    });
    if (next.principal.tenant !== principal.tenant)
      throw unauthenticated("The token's identity provider now belongs to another tenant.");
    latest = next;
  };
  const id = hash('sha256', token, 'base64');
  return { ...principal, trust: { id, isCurrent: () => latest.isCurrent(), renew } };
}

async function verifyClusterToken(
  token: string,
  tokens: TokenVerifier,
  { lookup }: Deps,
): Promise<Verification> {
  const { tenant, isKeyCurrent, isKeyLastKnown, ...grant } = await tokens.verify(token);
  return {
    principal: { tenant: await lookup.resolveTenant(tenant, false), ...grant },
    isCurrent: isKeyCurrent,
    isListed: () => Promise.resolve(true),
    keys: { isKeyCurrent, isKeyLastKnown },
  };
}

async function verifyProviderToken(
  { token, claims: unverified }: { token: string; claims: Claims },
  { tenants, providers, providerTokens }: TokenDirectory,
  { lookup }: Deps,
): Promise<Verification> {
  const { iss } = unverified;
  if (typeof iss !== 'string') throw invalidClaim('iss', 'a string', iss);
  checkSubject(unverified);
  const { tenant: name, provider, isConfigured } = await providers.select(iss, unverified);
  // Resolve the generation first: the tenant could be re-created while its keys are being fetched.
  const tenant = await lookup.resolveTenant(name, isConfigured);
  const verified = await providerTokens.verify(token, unverified, provider);
  const { claims, expiresAtMs, isKeyCurrent } = verified;
  const lists = stillLists(provider);
  return {
    principal: { tenant, role: 'USER', claims, expiresAtMs, credential: subjectCredential(claims) },
    isCurrent() {
      if (isConfigured) return isKeyCurrent();
      const record = tenants.findCached(name);
      return record !== undefined && lists(record) && isKeyCurrent();
    },
    async isListed() {
      if (isConfigured) return true;
      const record = (await awaitDirectory(tenants.find(name)))?.record;
      return record !== undefined && lists(record);
    },
    keys: verified,
  };
}
