import { parseDateTime } from '../../../base/runtime/date-time.ts';
import { levels } from '../../../data/metadata/levels.ts';
import { type Flags, UsageError, stringFlag } from '../args.ts';
import { type Action, type SendQuery, runAction } from '../client/action.ts';
import { newField } from '../client/graphql-client.ts';
import type { CliContext } from '../context.ts';
import { printable } from '../output/printable.ts';
import { formatTable } from '../output/table.ts';
import {
  type ProviderData,
  formatProviders,
  providerFields,
  readProviders,
} from './identity-providers.ts';

interface ApiKeyData {
  readonly prefix: string;
  /** Absent, like `expired`, in responses from older gateways. */
  readonly name?: string | null;
  readonly role: string;
  readonly keyspaces: readonly string[] | null;
  readonly createdAt: string;
  readonly expiresAt: string | null;
  readonly expired?: boolean;
  readonly revokedAt: string | null;
}
interface TenantData {
  readonly name: string;
  readonly createdAt: string;
  readonly quota: Readonly<Record<string, unknown>>;
  readonly apiKeys: readonly ApiKeyData[];
  /** Absent in responses from older gateways. */
  readonly identityProviders?: readonly ProviderData[];
}

const quotaFields = `quota { requestsPerSecond costPerSecond storedBytes keys keyspaces valueBytes concurrentRequests sockets subscriptions documentTokens documentDepth documentCost weight allowedLevels ${newField('userRequestsPerSecond')} ${newField('userSubscriptions')} ${newField('indexes')} }`;
const apiKeyFields = `prefix role keyspaces createdAt expiresAt revokedAt ${newField('name')} ${newField('expired')}`;
const tenantFields = `name createdAt ${quotaFields} apiKeys { ${apiKeyFields} } ${newField('identityProviders', providerFields)}`;

/** The fields that `CreateTenantInput` and `UpdateTenantInput` share. */
interface TenantInput {
  readonly quota: unknown;
  readonly identityProviders: unknown;
}

export async function tenantCommand(
  flags: Flags,
  ctx: CliContext,
  operands: readonly string[],
): Promise<number> {
  const input = { quota: parseQuota(flags), identityProviders: await readProviders(flags, ctx) };
  return runAction(parseAction(operands, flags, input), flags, ctx);
}

function parseAction(operands: readonly string[], flags: Flags, input: TenantInput): Action<never> {
  const isKeyCommand = operands[0] === 'key';
  const [verb, name = ''] = isKeyCommand ? operands.slice(1) : operands;
  return isKeyCommand
    ? keyActions[verb as keyof typeof keyActions](name, flags)
    : tenantActions[verb as keyof typeof tenantActions](name, input);
}

const tenantActions = {
  list: (): Action<{ tenants: readonly TenantData[] }> => ({
    query: `{ tenants { ${tenantFields} } }`,
    variables: {},
    format: ({ tenants }) =>
      formatTable(['TENANT', 'CREATED', 'API KEYS', 'QUOTA'], tenants.map(tenantRow)),
  }),
  show: (name: string): Action<{ tenants: readonly TenantData[] }> => ({
    ...selectTenant(
      name,
      (tenant) =>
        `Tenant: ${name}\nCreated: ${tenant.createdAt}\nQuota: ${formatQuota(tenant.quota)}\n${formatProviders(tenant.identityProviders ?? [])}`,
    ),
    toJson: ({ tenants }) => ({ tenant: tenants.find((tenant) => tenant.name === name) ?? null }),
  }),
  create: (name: string, input: TenantInput): Action<{ createTenant: TenantData }> => ({
    query: `mutation ($input: CreateTenantInput!) { createTenant(input: $input) { ${tenantFields} } }`,
    variables: { input: { name, ...input } },
    format: () =>
      `Created tenant "${name}". To create its first API key, run:\n\n  quorate tenant key create ${name} --role ADMIN\n\nThen set QUORATE_API_KEY to that key. Run "quorate push schema.graphql" to add models, or "quorate keyspace create NAME" for plain keys.\n`,
    confirm: async (sendQuery) => {
      const createTenant = await findTenant(sendQuery, name);
      return createTenant && { createTenant };
    },
  }),
  update: (name: string, input: TenantInput): Action<{ updateTenant: TenantData }> => ({
    query: `mutation ($name: String!, $input: UpdateTenantInput!) { updateTenant(name: $name, input: $input) { ${tenantFields} } }`,
    variables: { name, input },
    format: ({ updateTenant: { quota, identityProviders = [] } }) =>
      `Updated tenant "${name}". Quota: ${formatQuota(quota)}\n${input.identityProviders ? formatProviders(identityProviders) : ''}`,
  }),
  drop: (name: string): Action<{ dropTenant: boolean }> => ({
    query: 'mutation ($name: String!) { dropTenant(name: $name) }',
    variables: { name },
    format: ({ dropTenant }) =>
      dropTenant
        ? `Dropped tenant "${name}". Its data is being deleted in the background.\n`
        : `Tenant "${name}" not found.\n`,
    isNoop: ({ dropTenant }) => !dropTenant,
    confirm: async (sendQuery) =>
      (await findTenant(sendQuery, name)) ? undefined : { dropTenant: true },
  }),
};

const keyActions = {
  list: (name: string) =>
    selectTenant(name, ({ apiKeys }) =>
      formatTable(
        ['PREFIX', 'ROLE', 'KEYSPACES', 'CREATED', 'EXPIRES', 'NAME'],
        apiKeys.map(keyRow),
      ),
    ),
  create: (
    name: string,
    flags: Flags,
  ): Action<{ createApiKey: { secret: string; apiKey: ApiKeyData } }> => {
    const role = stringFlag(flags, 'role');
    if (role === undefined)
      throw new UsageError('--role is required: USER, READER, WRITER, ADMIN or OPERATOR.');
    const keyName = stringFlag(flags, 'name');
    // Older gateways reject the argument even if its value is null.
    const [variable, argument] =
      keyName === undefined ? ['', ''] : [', $name: String', ', name: $name'];
    return {
      query: `mutation ($tenant: String!, $role: Role!, $keyspaces: [String!], $expiresAt: DateTime${variable}) {
        createApiKey(tenant: $tenant, role: $role, keyspaces: $keyspaces, expiresAt: $expiresAt${argument}) { secret apiKey { ${apiKeyFields} } } }`,
      variables: {
        tenant: name,
        name: keyName,
        role: role.toUpperCase(),
        keyspaces: stringFlag(flags, 'keyspaces')?.split(','),
        expiresAt: parseExpiry(stringFlag(flags, 'expires')),
      },
      format: ({ createApiKey }) =>
        `Created an API key for tenant "${name}" with role ${createApiKey.apiKey.role}. Save it now; it is shown only once:\n\n${createApiKey.secret}\n`,
      retryWarning: `A response was lost, so an earlier attempt may have created another key whose secret was never shown. "quorate tenant key list ${name}" lists the keys, and "quorate tenant key revoke PREFIX" revokes one.`,
    };
  },
  revoke: (prefix: string): Action<{ revokeApiKey: boolean }> => ({
    query: 'mutation ($prefix: String!) { revokeApiKey(prefix: $prefix) }',
    variables: { prefix },
    format: ({ revokeApiKey }) =>
      revokeApiKey
        ? `Revoked API key "${prefix}". All gateways will reject it within 5 seconds.\n`
        : `API key "${prefix}" not found.\n`,
    isNoop: ({ revokeApiKey }) => !revokeApiKey,
  }),
};

function selectTenant(
  name: string,
  format: (tenant: TenantData) => string,
): Action<{ tenants: readonly TenantData[] }> {
  const findIn = (tenants: readonly TenantData[]) =>
    tenants.find((candidate) => candidate.name === name);
  return {
    query: `{ tenants { ${tenantFields} } }`,
    variables: {},
    format: ({ tenants }) => {
      const found = findIn(tenants);
      return found ? format(found) : `Tenant "${name}" not found.\n`;
    },
    isNoop: ({ tenants }) => !findIn(tenants),
  };
}

async function findTenant(sendQuery: SendQuery, name: string): Promise<TenantData | undefined> {
  const { tenants } = await sendQuery<{ tenants: readonly TenantData[] }>(
    `{ tenants { ${tenantFields} } }`,
  );
  return tenants.find((candidate) => candidate.name === name);
}

function tenantRow({ name, createdAt, apiKeys, quota }: TenantData): readonly string[] {
  const live = apiKeys.filter(({ revokedAt, expired }) => revokedAt === null && !expired);
  return [name, createdAt, String(live.length), formatQuota(quota)];
}

function keyRow(key: ApiKeyData): readonly string[] {
  const { prefix, role, keyspaces, createdAt, name } = key;
  const scope = keyspaces?.join(',') ?? 'all';
  return [prefix, role, scope, createdAt, formatExpiry(key), printable(name ?? '-')];
}

function formatExpiry({ expiresAt, expired, revokedAt }: ApiKeyData): string {
  if (revokedAt !== null) return `revoked ${revokedAt}`;
  if (expiresAt === null) return 'never';
  return expired ? `expired ${expiresAt}` : expiresAt;
}

function formatQuota(quota: TenantData['quota']): string {
  // A tenant that may use every level has no limit on levels.
  const isLimit = (value: unknown): boolean =>
    Array.isArray(value) ? value.length < Object.keys(levels).length : value !== null;
  const defined = Object.entries(quota).filter(([, value]) => isLimit(value));
  return defined.length === 0
    ? 'no limits'
    : defined.map(([limit, value]) => `${limit}=${String(value)}`).join(' ');
}

function parseQuota(flags: Flags): unknown {
  const text = stringFlag(flags, 'quota');
  if (text === undefined) return undefined;
  try {
    return JSON.parse(text);
  } catch {
    throw new UsageError(`--quota must be JSON, such as {"keys":1000}; got ${text}.`);
  }
}

function parseExpiry(text: string | undefined): string | undefined {
  if (text === undefined) return undefined;
  const isDay = /^\d{4}-\d\d-\d\d$/.test(text);
  const timeMs = parseDateTime(isDay ? `${text}T00:00:00Z` : text);
  if (timeMs === undefined)
    throw new UsageError(
      `--expires must be a date, such as 2027-01-31, or a time with an offset, such as 2027-01-31T18:00:00+02:00; got "${text}".`,
    );
  return new Date(timeMs).toISOString();
}
