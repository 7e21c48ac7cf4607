import { hash } from 'node:crypto';
import { z } from 'zod';
import { claimRestrictionsShape } from './claim-restrictions.ts';
import {
  checkProviders,
  isSameProvider,
  providerShape,
  providersOverlap,
  type ProviderId,
} from './identity-providers.ts';
import { keyUrlSchema, publicKeysSchema } from './public-keys.ts';

/** The name of a tenant, replica or zone. */
export const nameSchema = z
  .string()
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9_-]{0,62}$/,
    'must be 1 to 63 letters, digits, "_" or "-", starting with a letter or digit',
  );

/** All roles, from the weakest to the strongest. */
export const rolesByStrength = ['USER', 'READER', 'WRITER', 'ADMIN', 'OPERATOR'] as const;
const keyspacePatternSchema = z
  .string()
  .regex(/^[A-Za-z0-9_.*-]{1,63}$/, 'must be a keyspace name, in which "*" matches any characters');

/** Returns whether any valid keyspace name matches `pattern`, where `*` is a wildcard. */
export function canMatchKeyspace(pattern: string): boolean {
  return /^[A-Za-z0-9*][A-Za-z0-9_.*-]*$/.test(pattern) && pattern.replaceAll('*', '').length <= 63;
}

const minSecretLength = 32;

const apiKeySchema = z
  .strictObject({
    tenant: nameSchema.describe('The tenant that the key belongs to.'),
    secret: z
      .string()
      .trim()
      .regex(/^[!-~]{1,512}$/, 'must be 1 to 512 ASCII characters without spaces')
      .optional()
      .describe(
        `The key, usually as \`\${NAME}\`. At least ${minSecretLength} characters, unless the role is USER, whose keys are public.`,
      ),
    secretHash: z
      .string()
      .regex(/^[0-9a-f]{64}$/, 'must be a SHA-256 hash (64 lowercase hexadecimal digits)')
      .optional()
      .describe(
        'Instead of `secret`, the SHA-256 hash of the key: `printf %s "$KEY" | sha256sum`.',
      ),
    role: z.enum(rolesByStrength).describe('The role that the key grants.'),
    keyspaces: z
      .array(keyspacePatternSchema)
      .min(1)
      .max(32)
      .refine(
        (patterns) => patterns.length === 0 || patterns.some(canMatchKeyspace),
        'matches no keyspace, because keyspace names start with a letter or digit',
      )
      .readonly()
      .optional()
      .describe('Restricts the key to keyspaces that match these patterns, such as `shop-*`.'),
  })
  .refine(({ role, keyspaces }) => role !== 'OPERATOR' || keyspaces === undefined, {
    path: ['keyspaces'],
    error: 'cannot be set for an OPERATOR key, which can access all keyspaces',
  })
  .refine(({ secret, secretHash }) => (secret === undefined) !== (secretHash === undefined), {
    path: ['secret'],
    error: 'set exactly one of secret and secretHash',
  })
  .refine(
    ({ secret, role }) =>
      secret === undefined || role === 'USER' || secret.length >= minSecretLength,
    {
      path: ['secret'],
      error: `must be at least ${minSecretLength} characters; generate one with "openssl rand -hex 32"`,
    },
  )
  .readonly();

const apiKeysSchema = z
  .array(apiKeySchema)
  .superRefine((keys, context) => {
    for (const [index, { secret }] of keys.entries())
      if (secret !== undefined && keys.findIndex((key) => key.secret === secret) < index)
        context.addIssue({
          code: 'custom',
          path: [index, 'secret'],
          message: 'must differ from that of every other key',
        });
  })
  .transform((keys) =>
    keys.map(({ secret = '', secretHash = hash('sha256', secret), ...grant }) => ({
      ...grant,
      secretHash,
    })),
  );

/** Only asymmetric algorithms are allowed, so a gateway that verifies tokens cannot forge them. */
const algorithms = ['RS256', 'ES256', 'EdDSA'] as const;

const jwtSchema = z
  .strictObject({
    issuer: z.string().min(1).describe('The required `iss` claim.'),
    audience: z.string().min(1).describe('The required `aud` claim.'),
    jwksUrl: keyUrlSchema
      .optional()
      .describe('A JWKS or discovery URL. Set either this or `keys`. URLs in tokens are ignored.'),
    jwksStaleMinutes: z
      .int()
      .min(0)
      .max(10_080)
      .default(360)
      .describe('How long cached keys stay in use while `jwksUrl` is failing; 0 disables this.'),
    keys: publicKeysSchema.optional().describe('Public keys in JWK format.'),
    algorithms: z
      .array(z.enum([...algorithms, 'Ed25519']))
      .min(1)
      .readonly()
      .default(algorithms)
      .describe(
        'The accepted signature algorithms. EdDSA and Ed25519 are two names for the same one.',
      ),
    clockToleranceSeconds: z
      .int()
      .min(0)
      .max(300)
      .default(5)
      .describe('Allowed clock skew when checking the validity period of a token.'),
    ...claimRestrictionsShape,
    tenant: nameSchema
      .optional()
      .describe('The tenant of every token. If set, `tenantClaim` is ignored.'),
    tenantClaim: z
      .string()
      .min(1)
      .default('tenant')
      .describe('The claim that holds the tenant. Use `a.b` for member `b` of claim `a`.'),
    roleClaim: z
      .string()
      .min(1)
      .default('role')
      .describe('The claim that holds the role. If it is a list, the strongest role applies.'),
    roleMap: z
      .record(z.string(), z.enum(rolesByStrength))
      .readonly()
      .optional()
      .describe("Maps the provider's role names to roles. If set, all other names are ignored."),
    defaultRole: z
      .enum(rolesByStrength)
      .exclude(['OPERATOR'])
      .optional()
      .describe('The role of a token that claims no known role. If unset, it is rejected.'),
    maxRole: z
      .enum(rolesByStrength)
      .optional()
      .describe('Stronger roles are lowered to this one. If unset, a token can be an OPERATOR.'),
    keyspacesClaim: z
      .string()
      .min(1)
      .optional()
      .describe(
        'The claim that lists keyspace patterns. If set, every token must have it; otherwise tokens can access all keyspaces.',
      ),
  })
  .refine(({ jwksUrl, keys }) => (jwksUrl === undefined) !== (keys === undefined), {
    path: ['jwksUrl'],
    error: 'set exactly one of jwksUrl and keys',
  })
  .readonly();

function checkSharedIssuers(
  providers: readonly (ProviderId & { readonly tenant: string })[],
  context: z.RefinementCtx,
): void {
  for (const [index, provider] of providers.entries()) {
    if (provider.audience !== undefined) continue;
    const rival = providers.find(
      (other) => other.tenant !== provider.tenant && providersOverlap(other, provider),
    );
    if (!rival) continue;
    const message = `must be set, because tenant "${rival.tenant}" has the same issuer`;
    context.addIssue({ code: 'custom', path: [index, 'audience'], message });
  }
}

export const authSchema = z
  .strictObject({
    anonymousTenant: nameSchema
      .optional()
      .describe(
        'Requests without credentials act as an ADMIN of this tenant. If unset, they are rejected. For visitors, use an API key with the USER role instead.',
      ),
    apiKeys: apiKeysSchema
      .readonly()
      .default([])
      .describe('Static API keys, in addition to those created through the API.'),
    jwt: jwtSchema
      .optional()
      .describe('Accepts JWTs from one issuer, with the tenant and role in their claims.'),
    identityProviders: z
      .array(
        z.strictObject({
          tenant: nameSchema.describe('The tenant that users sign in to.'),
          ...providerShape,
        }),
      )
      .superRefine(checkProviders)
      .superRefine(checkSharedIssuers)
      .readonly()
      .default([])
      .describe(
        'Providers whose tokens have the USER role, in addition to those set through the API.',
      ),
  })
  .superRefine(({ jwt, identityProviders }, context) => {
    const index = identityProviders.findIndex((provider) => jwt && isSameProvider(jwt, provider));
    const message = 'has the same issuer and audience as auth.jwt';
    if (index >= 0)
      context.addIssue({ code: 'custom', path: ['identityProviders', index], message });
  })
  .readonly();

export type AuthConfig = z.output<typeof authSchema>;
