import { useEffect, useState } from 'preact/hooks';
import { StorageDocument, type StorageQuery } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { ReplicaNames } from '../cluster/ranges.tsx';
import { ErrorMessage } from '../ui/error-message.tsx';
import { formatBytes, formatCount, plural } from '../ui/format.ts';
import { ReplicaName } from '../ui/replica.tsx';
import { Table, type Column } from '../ui/table.tsx';
import { TextField } from '../ui/text-field.tsx';
import { RangesEditor, type RangeFormProps } from './ranges-editor.tsx';

type Sizes = StorageQuery['cluster']['storage'];
type Tenant = Sizes['tenants'][number];

const pollIntervalMs = 30_000;
const listedTenants = 10;

/** Shows how full each replica is, and leads from a tenant to its keyspaces and their ranges. */
export function Storage(props: RangeFormProps & { readonly tenant: string }) {
  const [search, setSearch] = useState('');
  const [chosen, setChosen] = useState(props.tenant);
  const variables = { search: search.trim(), first: listedTenants };
  const { data, error, refetch } = useQuery(StorageDocument, variables, pollIntervalMs);
  useEffect(refetch, [props.isMoving]);
  const storage = data?.cluster.storage;
  const tenant = storage?.tenants.find(({ name }) => name === chosen) ?? storage?.tenants[0];
  return (
    <>
      <section aria-labelledby="storage-title">
        <h2 id="storage-title">Storage</h2>
        {error && <ErrorMessage error={error} onRetry={refetch} />}
        {storage && (
          <>
            <ReplicaSizes {...storage} />
            <div class="inline-form">
              <TextField label="Find a tenant" value={search} onChange={setSearch} />
            </div>
            <Tenants {...storage} chosen={tenant?.name} onChoose={setChosen} />
          </>
        )}
        {tenant && <Keyspaces tenant={tenant} members={props.members.length} />}
      </section>
      {tenant && (
        <RangesEditor
          {...props}
          key={tenant.name}
          tenant={tenant.name}
          keyspaces={tenant.keyspaces.flatMap(({ name, ranges }) => (ranges > 0 ? name : []))}
        />
      )}
    </>
  );
}

function ReplicaSizes({ replicas, isComplete }: Sizes) {
  const largest = Math.max(1, ...replicas.map(({ bytes }) => bytes));
  const columns: readonly Column<Sizes['replicas'][number]>[] = [
    { title: 'Replica', cell: ({ id }) => <ReplicaName id={id} /> },
    {
      title: 'Size',
      cell: ({ bytes }) => (
        <span class="fullness">
          <span>{formatBytes(bytes)}</span>
          <span class="bar" style={{ '--fraction': bytes / largest }} aria-hidden="true" />
        </span>
      ),
    },
    {
      title: 'Of its share',
      isNumber: true,
      cell: ({ bytes, shareBytes }) =>
        shareBytes === 0 ? '–' : `${Math.round((100 * bytes) / shareBytes)}%`,
    },
  ];
  return (
    <>
      <Table label="Replica sizes" columns={columns} rows={replicas} keyOf={({ id }) => id} />
      <p class="muted">
        Sizes are estimates, without indexes. A share is what the replica would store if the data
        were spread evenly.
        {!isComplete && ' Some keyspaces are left out, because their replicas did not respond.'}
      </p>
    </>
  );
}

interface TenantsProps extends Sizes {
  readonly chosen: string | undefined;
  readonly onChoose: (name: string) => void;
}

function Tenants({ tenants, tenantCount, replicas, chosen, onChoose }: TenantsProps) {
  if (tenantCount === 0) return <p class="muted">No tenant with keyspaces was found.</p>;
  const columns: readonly Column<Tenant>[] = [
    {
      title: 'Tenant',
      cell: ({ name }) => (
        <button type="button" aria-pressed={name === chosen} onClick={() => onChoose(name)}>
          {name}
        </button>
      ),
    },
    ...placementColumns(replicas.length),
  ];
  return (
    <>
      <Table label="Tenants" columns={columns} rows={tenants} keyOf={({ name }) => name} />
      {tenantCount > tenants.length && (
        <p class="muted">
          These are the {tenants.length} largest of {formatCount(tenantCount)} tenants.
        </p>
      )}
    </>
  );
}

function Keyspaces({ tenant, members }: { readonly tenant: Tenant; readonly members: number }) {
  const columns: readonly Column<Tenant['keyspaces'][number]>[] = [
    { title: 'Model or keyspace', cell: ({ name }) => name },
    { title: 'Placement', cell: ({ ranges }) => (ranges > 0 ? plural(ranges, 'range') : 'Hashed') },
    ...placementColumns(members),
  ];
  const title = `Data of ${tenant.name}`;
  return (
    <>
      <h3>{title}</h3>
      <Table label={title} columns={columns} rows={tenant.keyspaces} keyOf={({ name }) => name} />
    </>
  );
}

const maxNamedReplicas = 6;

function placementColumns(members: number): readonly Column<Pick<Tenant, 'replicas' | 'bytes'>>[] {
  return [
    {
      title: 'Replicas',
      cell: ({ replicas }) =>
        replicas.length > maxNamedReplicas ? (
          `${replicas.length} of ${members}`
        ) : (
          <ReplicaNames ids={replicas} />
        ),
    },
    {
      title: 'Size',
      isNumber: true,
      cell: ({ bytes }) => (bytes === null ? '–' : formatBytes(bytes)),
    },
  ];
}
