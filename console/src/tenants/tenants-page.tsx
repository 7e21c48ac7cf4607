import { useState } from 'preact/hooks';
import { request } from '../api/client.ts';
import type { Caller, Tenant } from '../api/models.ts';
import {
  CreateTenantDocument,
  OwnTenantDocument,
  TenantsDocument,
} from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { useQuery } from '../api/use-query.ts';
import type { PageProps } from '../shell/page-props.ts';
import { hasRole } from '../shell/roles.ts';
import { linkTo } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { formatBytes, formatCount } from '../ui/format.ts';
import { Table, type Column } from '../ui/table.tsx';
import { TenantView } from './tenant-view.tsx';

const noVariables = {};
const pollIntervalMs = 5_000;

/** Shows usage and limits: all tenants for an operator, and the caller's tenant for other roles. */
export function TenantsPage({ caller, route }: PageProps) {
  const isOperator = hasRole(caller, 'OPERATOR');
  const { tenants, error, refetch } = useTenants(isOperator);
  const [selectedName = isOperator ? undefined : caller.tenant] = route.path;
  const selected = tenants?.find(({ name }) => name === selectedName);
  return (
    <div class="tenants">
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {!tenants && !error && <h1 aria-busy="true">Tenants</h1>}
      {selected && (
        <TenantView
          key={selected.name}
          caller={caller}
          tenant={selected}
          showBackLink={isOperator}
          onChanged={refetch}
        />
      )}
      {!selected && tenants && <AllTenants caller={caller} tenants={tenants} onCreated={refetch} />}
    </div>
  );
}

function useTenants(isOperator: boolean) {
  const all = useQuery(TenantsDocument, isOperator ? noVariables : undefined, pollIntervalMs);
  const own = useQuery(OwnTenantDocument, isOperator ? undefined : noVariables, pollIntervalMs);
  const tenants = isOperator ? all.data?.tenants : own.data && [own.data.tenant];
  return { ...(isOperator ? all : own), tenants };
}

const columns: readonly Column<Tenant>[] = [
  { title: 'Tenant', cell: ({ name }) => <a href={linkTo(['tenants', name])}>{name}</a> },
  ...(
    [
      ['Requests per second', 'requestsPerSecond', (value) => formatCount(Math.round(value))],
      ['Storage', 'storedBytes', formatBytes],
      ['Keys', 'keys', formatCount],
      ['Keyspaces', 'keyspaces', formatCount],
    ] as const satisfies readonly (readonly [
      string,
      keyof Tenant['quota'] & keyof Tenant['usage'],
      (value: number) => string,
    ])[]
  ).map(([title, name, format]): Column<Tenant> => ({
    title,
    isNumber: true,
    cell: ({ usage, quota }) => {
      const limit = quota[name];
      return limit === null ? format(usage[name]) : `${format(usage[name])} of ${format(limit)}`;
    },
  })),
  { title: 'Rejected requests', isNumber: true, cell: ({ usage }) => formatCount(usage.refused) },
];

interface AllTenantsProps {
  readonly caller: Caller;
  readonly tenants: readonly Tenant[];
  readonly onCreated: () => void;
}

function AllTenants({ caller, tenants, onCreated }: AllTenantsProps) {
  const [name, setName] = useState('');
  const create = useAction('create the tenant', async () => {
    await request(CreateTenantDocument, { name });
    setName('');
    onCreated();
  });
  const submit = (event: Event): void => {
    event.preventDefault();
    void create.run();
  };
  return (
    <>
      <div class="headline">
        <h1>Tenants</h1>
        <p class="muted">
          Each tenant has its own isolated keyspaces. You are signed in to {caller.tenant}.
        </p>
      </div>
      <Table label="Tenants" columns={columns} rows={tenants} keyOf={(tenant) => tenant.name} />
      <form class="inline-form" onSubmit={submit}>
        <label>
          New tenant name
          <input
            required
            autocomplete="off"
            spellcheck={false}
            value={name}
            onInput={({ currentTarget }) => setName(currentTarget.value)}
          />
        </label>
        <button disabled={create.isRunning}>Create tenant</button>
      </form>
      {create.error && <ErrorMessage error={create.error} />}
    </>
  );
}
