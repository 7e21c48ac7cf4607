import { gatewayNowMs, request } from '../api/client.ts';
import type { Caller } from '../api/models.ts';
import {
  AllKeysDocument,
  OwnKeysDocument,
  RevokeKeyDocument,
  type ApiKeyFragment,
} from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { useQuery } from '../api/use-query.ts';
import { hasRole } from '../shell/roles.ts';
import { ConfirmButton } from '../ui/confirm-button.tsx';
import { ErrorMessage } from '../ui/error-message.tsx';
import { RelativeTime } from '../ui/relative-time.tsx';
import { Table, type Column } from '../ui/table.tsx';
import { UserText } from '../ui/user-text.tsx';
import { CreateKeyForm } from './create-key-form.tsx';
import { keyStatus } from './key-expiry.ts';

interface ApiKeysProps {
  readonly caller: Caller;
  readonly tenant: string;
}

const noVariables = {};

export function ApiKeys({ caller, tenant }: ApiKeysProps) {
  const isOperator = hasRole(caller, 'OPERATOR');
  const { keys, error, refetch } = useKeys(tenant, isOperator);
  const revoke = useAction('revoke the API key', async (prefix: string) => {
    await request(RevokeKeyDocument, { prefix });
    refetch();
  });
  const columns = isOperator
    ? [...baseColumns, actionsColumn((prefix) => void revoke.run(prefix))]
    : baseColumns;
  return (
    <section class="api-keys">
      <h2>API keys</h2>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {revoke.error && <ErrorMessage error={revoke.error} />}
      {!keys && !error && <p class="muted">Loading…</p>}
      {keys?.length === 0 && <p class="muted">No API keys yet.</p>}
      {keys && keys.length > 0 && (
        <Table
          label="API keys"
          columns={columns}
          rows={keys}
          keyOf={({ prefix }) => prefix}
          classOf={(key) => (isUsable(key) ? undefined : 'revoked')}
        />
      )}
      {isOperator && <CreateKeyForm tenant={tenant} onCreated={refetch} />}
    </section>
  );
}

function useKeys(tenant: string, isOperator: boolean) {
  const all = useQuery(AllKeysDocument, isOperator ? noVariables : undefined);
  const own = useQuery(OwnKeysDocument, isOperator ? undefined : noVariables);
  const match = all.data?.tenants.find(({ name }) => name === tenant);
  return { ...(isOperator ? all : own), keys: (match ?? own.data?.tenant)?.apiKeys };
}

const baseColumns: readonly Column<ApiKeyFragment>[] = [
  {
    title: 'Name',
    cell: ({ name }) =>
      name === null ? <span class="muted">Unnamed</span> : <UserText>{name}</UserText>,
  },
  { title: 'Key', cell: ({ prefix }) => <code>{prefix}…</code> },
  { title: 'Role', cell: ({ role }) => role.toLowerCase() },
  {
    title: 'Keyspaces',
    cell: ({ keyspaces }) => (keyspaces ? <code>{keyspaces.join(', ')}</code> : 'every keyspace'),
  },
  { title: 'Created', cell: ({ createdAt }) => <RelativeTime at={createdAt} /> },
  { title: 'Expires', cell: renderExpiry },
];

const dateFormat = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' });

function renderExpiry(key: ApiKeyFragment) {
  const { expiresAt, revokedAt } = key;
  if (revokedAt !== null)
    return (
      <span>
        Revoked <RelativeTime at={revokedAt} />
      </span>
    );
  if (expiresAt === null) return 'never';
  const time = <time dateTime={expiresAt}>{dateFormat.format(new Date(expiresAt))}</time>;
  const status = keyStatus(key, gatewayNowMs());
  if (status === 'active') return time;
  return (
    <span>
      <span class={`state ${status === 'expired' ? 'bad' : 'warn'}`}>
        {status === 'expired' ? 'Expired' : 'Soon'}
      </span>{' '}
      {time}
    </span>
  );
}

function isUsable(key: ApiKeyFragment): boolean {
  return ['active', 'expiring'].includes(keyStatus(key, gatewayNowMs()));
}

function actionsColumn(revoke: (prefix: string) => void): Column<ApiKeyFragment> {
  return {
    title: 'Actions',
    cell: (key) =>
      isUsable(key) && (
        <ConfirmButton
          label="Revoke"
          confirmLabel="Confirm revoke"
          onConfirm={() => revoke(key.prefix)}
        />
      ),
  };
}
