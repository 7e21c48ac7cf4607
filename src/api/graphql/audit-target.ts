import { createHash } from 'node:crypto';
import type { AuditEvent } from '../../security/audit/audit-record.ts';
import type { ChangeView } from '../../data/topology/change-view.ts';
import { RawJson } from '../../base/json/raw.ts';
import type {
  AccessRuleInput,
  IdentityProviderInput,
  SchemaPushPayload,
} from './resolver-types.generated.ts';

type Target = AuditEvent['target'];
type Arguments = Readonly<Record<string, unknown>>;

/** Describes an administrative mutation for the audit log, without secrets. `result` is undefined if it failed. */
export function mutationTarget(args: Arguments, result: unknown): Target {
  return {
    ...flattenArguments(args),
    ...createdKeyTarget(result),
    ...topologyChangeTarget(result),
    ...('sdl' in args && pushTarget(result)),
  };
}

/** Converts arguments to strings, moving the fields of input objects to the top level. */
function flattenArguments(args: Arguments): Target {
  const flattened: Target = {};
  for (const [name, value] of Object.entries(args))
    if (value !== null && value !== undefined) Object.assign(flattened, describe(name, value));
  return flattened;
}

/** The casts are safe because the schema gives each of these argument names one type. */
function describe(name: string, value: unknown): Target {
  if (name === 'rules') return describeRules(value as readonly AccessRuleInput[]);
  if (name === 'sdl')
    return {
      sha256: createHash('sha256')
        .update(value as string)
        .digest('hex'),
    };
  if (name === 'identityProviders')
    return { [name]: lines((value as readonly IdentityProviderInput[]).map(describeProvider)) };
  // Any other JSON argument could hold anything, so it is left out.
  if (value instanceof RawJson) return name === 'claims' ? describeClaims(value) : {};
  if (typeof value === 'string') return { [name]: value };
  if (Array.isArray(value)) return { [name]: value.map(describeItem).join(',') };
  if (typeof value === 'object') return flattenArguments(value as Arguments);
  return { [name]: JSON.stringify(value) };
}

/** Joins the fields of an input object with "=", as in `eu=3`. */
function describeItem(item: unknown): string {
  if (typeof item !== 'object' || item === null) return String(item);
  return Object.values(flattenArguments(item as Arguments)).join('=');
}

/** Includes the count, because a long list is truncated. */
function describeRules(rules: readonly AccessRuleInput[]): Target {
  const texts = rules.map(({ keys, allow, when }) => {
    const condition = typeof when === 'string' ? ` when ${when}` : '';
    return `allow ${allow.join(', ')} on ${keys}${condition}`;
  });
  return { ruleCount: String(rules.length), rules: lines(texts) };
}

/** Gives only the number of keys, because they can be shared secrets. */
function describeProvider(provider: IdentityProviderInput): string {
  const { issuer, audience, jwksUrl, keys, requiredClaims, refusedClaims } = provider;
  const parts = [
    withoutCredentials(issuer),
    audience && `audience ${audience}`,
    jwksUrl && `jwksUrl ${withoutCredentials(jwksUrl)}`,
    keys && `keyCount ${keys.length}`,
    requiredClaims && `requiredClaims ${requiredClaims.text}`,
    refusedClaims && `refusedClaims ${refusedClaims.text}`,
  ];
  return parts.filter(Boolean).join(', ');
}

/** Removes the user, password and query. Failed mutations are recorded too, so the text may not parse as a URL. */
function withoutCredentials(url: string): string {
  const [base = ''] = url.split(/[?#]/, 1);
  const scheme = /^\w{1,16}:\/\//.exec(base)?.[0] ?? '';
  return scheme + base.slice(Math.max(scheme.length, url.lastIndexOf('@') + 1));
}

/** Gives the `sub`, and only the names of the claims, because their values can be personal data. */
function describeClaims({ text }: RawJson): Target {
  const claims: unknown = JSON.parse(text);
  if (typeof claims !== 'object' || claims === null || Array.isArray(claims)) return {};
  const { sub } = claims as Arguments;
  return { ...(typeof sub === 'string' && { sub }), claims: Object.keys(claims).join(',') };
}

function lines(texts: readonly string[]): string {
  return texts.length === 0 ? 'none' : texts.map((text) => text.replace(/\s+/g, ' ')).join('\n');
}

/** Extracts the version and the plan of a push. The file itself is too long, so only its hash is recorded. */
function pushTarget(result: unknown): Target {
  if (!result) return {};
  const { version, changes } = result as SchemaPushPayload;
  return {
    version: String(version),
    changeCount: String(changes.length),
    changes: lines(changes.map(({ description }) => description)),
  };
}

/** Extracts the prefix of a new API key, leaving out the secret. */
function createdKeyTarget(result: unknown): Target {
  const created = result as { apiKey?: { prefix?: unknown } } | null | undefined;
  const prefix = created?.apiKey?.prefix;
  return typeof prefix === 'string' ? { prefix } : {};
}

/** Extracts the plan id and the joining, leaving and lost replicas of a topology change. */
function topologyChangeTarget(result: unknown): Target {
  const { plan, joining, leaving, lost } = (result ?? {}) as Partial<ChangeView>;
  const entries = Object.entries({ plan, joining, leaving, lost }).filter(
    ([, value]) => value?.length,
  );
  return flattenArguments(Object.fromEntries(entries));
}
