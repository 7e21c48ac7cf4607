import type { Caller } from '../api/models.ts';
import {
  AllProvidersDocument,
  OwnProvidersDocument,
  type ProviderFragment,
} from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { hasRole } from '../shell/roles.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { plural } from '../ui/format.ts';
import { Table, type Column } from '../ui/table.tsx';
import { UserText } from '../ui/user-text.tsx';

interface IdentityProvidersProps {
  readonly caller: Caller;
  readonly tenant: string;
}

const noVariables = {};

export function IdentityProviders({ caller, tenant }: IdentityProvidersProps) {
  const isOperator = hasRole(caller, 'OPERATOR');
  const all = useQuery(AllProvidersDocument, isOperator ? noVariables : undefined);
  const own = useQuery(OwnProvidersDocument, isOperator ? undefined : noVariables);
  const { error, refetch } = isOperator ? all : own;
  const match = all.data?.tenants.find(({ name }) => name === tenant);
  const providers = (match ?? own.data?.tenant)?.identityProviders;
  return (
    <section class="providers">
      <h2>Identity providers</h2>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {providers?.length === 0 && (
        <p class="muted">
          None yet. An operator can add one with <code>updateTenant</code>. Its tokens then sign
          users in with the USER role.
        </p>
      )}
      {providers && providers.length > 0 && (
        <Table
          label="Identity providers"
          columns={columns}
          rows={providers}
          keyOf={({ issuer, audience }) => JSON.stringify([issuer, audience])}
        />
      )}
    </section>
  );
}

const columns: readonly Column<ProviderFragment>[] = [
  { title: 'Issuer', cell: ({ issuer }) => <UserText>{issuer}</UserText> },
  {
    title: 'Audience',
    cell: ({ audience }) => (audience === null ? 'none' : <UserText>{audience}</UserText>),
  },
  { title: 'Signing keys', cell: renderKeys },
  { title: 'Claims', cell: renderClaims },
  { title: 'Set by', cell: ({ isConfigured }) => (isConfigured ? 'configuration file' : 'API') },
];

function renderKeys({ jwksUrl, keyCount, hasSecret }: ProviderFragment) {
  const sources = [
    jwksUrl,
    keyCount > 0 && plural(keyCount, 'stored key'),
    hasSecret && 'shared secret',
  ];
  return <UserText>{sources.filter(Boolean).join(', ') || 'OpenID Connect discovery'}</UserText>;
}

/** These fields arrive parsed, because they are not aliased to `json`. */
function renderClaims({ requiredClaims, refusedClaims }: ProviderFragment) {
  const parts = [
    requiredClaims && `requires ${JSON.stringify(requiredClaims)}`,
    refusedClaims && `refuses ${JSON.stringify(refusedClaims)}`,
  ];
  return <UserText>{parts.filter(Boolean).join(', ') || 'any'}</UserText>;
}
