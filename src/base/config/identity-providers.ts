import { createPublicKey } from 'node:crypto';
import { z } from 'zod';
import { claimRestrictionsShape, type ClaimRestrictions } from './claim-restrictions.ts';
import { isTrustedKeyUrl, keyUrlSchema, publicKeysSchema } from './public-keys.ts';

/** The `iss` claim of the tokens that `createUserToken` issues. */
export const userTokenIssuer = 'quorate';

const minRsaBits = 2_048;
const maxKeysBytes = 32_768;

const claimValue = z
  .string()
  .regex(/^[^\s\p{C}]{1,255}$/u, 'must be 1 to 255 characters without white space');

/** The settings of an identity provider, in the configuration file and in the API. */
export const providerShape = {
  issuer: claimValue.describe("The `iss` claim of the provider's tokens."),
  audience: claimValue
    .optional()
    .describe(
      'The `aud` claim, or the `client_id` or `azp` of tokens that have none. If unset, only tokens without `aud` are accepted.',
    ),
  jwksUrl: keyUrlSchema
    .max(2_048)
    .optional()
    .describe('The URL of the public keys. If unset, they are discovered from `issuer`.'),
  keys: publicKeysSchema.optional().describe('Public keys in JWK format, instead of `jwksUrl`.'),
  secret: z
    .string()
    .regex(/^[^]{32,512}$/, 'must be 32 to 512 characters')
    .refine((secret) => !secret.includes('-----BEGIN'), 'must be a shared secret, not a PEM key')
    .optional()
    .describe('The shared secret of HS256 tokens. Setting it turns discovery off.'),
  ...claimRestrictionsShape,
};

/** The pair that selects a tenant. */
export interface ProviderId {
  readonly issuer: string;
  readonly audience?: string | undefined;
}

export interface IdentityProvider extends ProviderId, ClaimRestrictions {
  readonly jwksUrl?: string | undefined;
  readonly keys?: readonly Readonly<Record<string, unknown>>[] | undefined;
  readonly secret?: string | undefined;
}

/** Drops a trailing slash, which some providers put in `iss` (Auth0, Entra v1.0) and people often omit. */
export function normalizeIssuer(issuer: string): string {
  return issuer.endsWith('/') ? issuer.slice(0, -1) : issuer;
}

export function isSameProvider(a: ProviderId, b: ProviderId): boolean {
  return a.audience === b.audience && normalizeIssuer(a.issuer) === normalizeIssuer(b.issuer);
}

/**
 * Returns whether the same token could match both providers, in which case they must belong to one tenant. A provider
 * without an audience accepts the tokens of every client, so it overlaps all others with its issuer.
 */
export function providersOverlap(a: ProviderId, b: ProviderId): boolean {
  if (normalizeIssuer(a.issuer) !== normalizeIssuer(b.issuer)) return false;
  return a.audience === b.audience || a.audience === undefined || b.audience === undefined;
}

export function usesDiscovery({ jwksUrl, keys, secret }: IdentityProvider): boolean {
  return jwksUrl === undefined && keys === undefined && secret === undefined;
}

/** Reports problems that involve several settings or several providers. */
export function checkProviders(
  providers: readonly IdentityProvider[],
  context: z.RefinementCtx,
): void {
  for (const [index, provider] of providers.entries()) {
    const report = (path: (string | number)[], message: string): void => {
      context.addIssue({ code: 'custom', path: [index, ...path], message });
    };
    const { jwksUrl, keys = [] } = provider;
    const first = providers.findIndex((other) => isSameProvider(other, provider));
    if (first < index) report([], `has the same issuer and audience as provider ${first}`);
    const problem = issuerProblem(provider);
    if (problem !== undefined) report(['issuer'], problem);
    if (jwksUrl !== undefined && keys.length > 0) report(['keys'], 'cannot be set with jwksUrl');
    if (Buffer.byteLength(JSON.stringify(keys)) > maxKeysBytes)
      report(['keys'], `must be at most ${maxKeysBytes} bytes; remove "x5c" or use jwksUrl`);
    for (const [position, key] of keys.entries())
      if (!isUsableKey(key))
        report(['keys', position], `must be a complete JWK (at least ${minRsaBits} bits for RSA)`);
  }
}

function issuerProblem(provider: IdentityProvider): string | undefined {
  const { issuer } = provider;
  if (normalizeIssuer(issuer) === userTokenIssuer) return 'is reserved for createUserToken';
  if (issuer.includes('/.well-known/'))
    return 'must be the "iss" claim of the tokens, without "/.well-known/…"';
  if (usesDiscovery(provider) && (!isTrustedKeyUrl(issuer) || /[?#]/.test(issuer)))
    return 'must be an https:// URL without a query for discovery; otherwise set jwksUrl, keys or secret';
  return undefined;
}

function isUsableKey(key: Readonly<Record<string, unknown>>): boolean {
  try {
    const { asymmetricKeyDetails } = createPublicKey({ key, format: 'jwk' });
    return (asymmetricKeyDetails?.modulusLength ?? minRsaBits) >= minRsaBits;
  } catch {
    return false;
  }
}
