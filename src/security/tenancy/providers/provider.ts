import { z } from 'zod';
import { formatPath } from '../../../base/config/coerce.ts';
import {
  checkProviders,
  providerShape,
  type IdentityProvider,
  type ProviderId,
} from '../../../base/config/identity-providers.ts';
import { isRecord } from '../../../base/config/yaml.ts';
import { badInput } from '../../../base/errors.ts';
import type { Claims } from '../../../data/rules/rule.ts';

const maxProviders = 16;

const providersSchema = z
  .array(z.strictObject(providerShape))
  .max(maxProviders, `must list at most ${maxProviders} providers`)
  .superRefine(checkProviders);

/** Validates providers and drops their null fields. Throws BAD_USER_INPUT, and never quotes a value. */
export function parseProviders(input: readonly unknown[]): readonly IdentityProvider[] {
  const parsed = providersSchema.safeParse(input.map(withoutNulls), { error: describeIssue });
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const path = formatPath(['identityProviders', ...(issue?.path ?? [])]);
  throw badInput(`Argument "${path}" ${issue?.message ?? ''}.`, 'identityProviders');
}

function describeIssue(issue: z.core.$ZodRawIssue): string {
  if (issue.code === 'invalid_type') return `must be a JSON ${issue.expected}`;
  if (issue.code === 'too_small') return 'cannot be empty';
  if (issue.code === 'too_big') return `is too long (limit ${issue.maximum})`;
  return 'is invalid';
}

function withoutNulls(value: unknown): unknown {
  if (!isRecord(value)) return value;
  return Object.fromEntries(Object.entries(value).filter(([, field]) => (field ?? null) !== null));
}

/** Names a provider without its keys or secret, for errors and the audit log. */
export function describeProvider({ issuer, audience }: ProviderId): string {
  return `issuer "${issuer}" and ${audience ? `audience "${audience}"` : 'no audience'}`;
}

/**
 * Returns the audiences under which a token may be registered, as groups in order of precedence. `undefined` stands for
 * a provider without an audience.
 *
 * The client (`azp`, `client_id`) does not count if the token names an audience. Otherwise, another API that receives
 * the same client's tokens could replay them here.
 *
 * Keycloak is the exception: by default its `aud` lists every client in which the user has roles, and only `azp` names
 * the application. Its `aud` therefore counts only for an API: an absolute URI, as in RFC 8707, that is not among the
 * clients in `resource_access`.
 */
export function audiencesOf(claims: Claims): readonly (readonly (string | undefined)[])[] {
  const { aud, azp, client_id: clientId, resource_access: clients } = claims;
  if (aud === undefined) return [stringsIn(clientId ?? azp), [undefined]];
  if (!isKeycloakToken(claims)) return [stringsIn(aud)];
  const isClient = (name: string): boolean => isRecord(clients) && Object.hasOwn(clients, name);
  return [stringsIn(azp), stringsIn(aud).filter((name) => URL.canParse(name) && !isClient(name))];
}

/** Recognizes a Keycloak access token. */
export function isKeycloakToken({ aud, azp, typ }: Claims): boolean {
  return typeof azp === 'string' && (typ === 'Bearer' || stringsIn(aud).includes('account'));
}

function stringsIn(claim: unknown): readonly string[] {
  return [claim].flat().filter((value) => typeof value === 'string');
}
