import { useState } from 'preact/hooks';
import { AuditDocument, TenantsDocument, type AuditQuery } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import type { PageProps } from '../shell/page-props.ts';
import { hasRole } from '../shell/roles.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { formatCount } from '../ui/format.ts';
import { RelativeTime } from '../ui/relative-time.tsx';
import { Table, type Column } from '../ui/table.tsx';
import { UserText } from '../ui/user-text.tsx';

type Entry = AuditQuery['auditLog']['nodes'][number];

const first = 50;
const noVariables = {};
const unauthenticatedTenant = '$unknown';

export function AuditPage({ caller, route }: PageProps) {
  const [selected = caller.tenant] = route.path;
  return (
    <div class="audit">
      <div class="headline">
        <h1>Audit log</h1>
        <p class="muted">
          Administrative actions and rejected requests. Values and secrets are never logged.
        </p>
      </div>
      {hasRole(caller, 'OPERATOR') && <TenantSelect name={selected} />}
      <Entries key={selected} tenant={selected === caller.tenant ? undefined : selected} />
    </div>
  );
}

function TenantSelect({ name }: { readonly name: string }) {
  const { data } = useQuery(TenantsDocument, noVariables);
  const names = data?.tenants.map((tenant) => tenant.name) ?? [name];
  return (
    <label>
      Tenant
      <select
        value={name}
        onChange={({ currentTarget }) => navigate(linkTo(['audit', currentTarget.value]))}
      >
        {names.map((option) => (
          <option key={option}>{option}</option>
        ))}
        <option value={unauthenticatedTenant}>Unauthenticated requests</option>
      </select>
    </label>
  );
}

function Entries({ tenant }: { readonly tenant: string | undefined }) {
  /** A stack of page cursors, with the current page last. */
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const after = cursors.at(-1);
  const variables = {
    first,
    ...(after !== undefined && { after }),
    ...(tenant !== undefined && { tenant }),
  };
  const { data, isCurrent, error, refetch } = useQuery(AuditDocument, variables);
  const { nodes = [], pageInfo } = data?.auditLog ?? {};
  const next = pageInfo?.hasNextPage ? pageInfo.endCursor : null;
  return (
    <section class="entries" aria-busy={!isCurrent}>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {data && nodes.length === 0 && (
        <div class="empty">
          <h2>No audit events yet</h2>
          <p>Actions such as creating a keyspace or an API key appear here.</p>
        </div>
      )}
      {nodes.length > 0 && (
        <Table
          label="Audit log"
          columns={columns}
          rows={nodes}
          keyOf={({ at, actor, action }) => `${at} ${actor} ${action}`}
        />
      )}
      <p class="actions">
        {cursors.length > 0 && (
          <button type="button" onClick={() => setCursors(cursors.slice(0, -1))}>
            Newer
          </button>
        )}
        {next !== null && (
          <button type="button" onClick={() => setCursors([...cursors, next])}>
            Older
          </button>
        )}
      </p>
    </section>
  );
}

const columns: readonly Column<Entry>[] = [
  {
    title: 'Time',
    cell: ({ at, lastAt, count }) => (
      <>
        <RelativeTime at={lastAt} />
        {count > 1 && (
          <small title={`First seen ${new Date(at).toLocaleString()}`}>
            {' '}
            {formatCount(count)} times
          </small>
        )}
      </>
    ),
  },
  {
    title: 'Credential',
    cell: ({ actor, role }) => (
      <span>
        <code>
          <UserText>{actor}</UserText>
        </code>{' '}
        <small>{role?.toLowerCase()}</small>
      </span>
    ),
  },
  { title: 'Action', cell: ({ action }) => action.replace(/^(Mutation|Query|Subscription)\./, '') },
  {
    title: 'Target',
    cell: ({ target }) => (
      <ul class="target">
        {target.map(({ name, value }) => (
          <li key={name}>
            <small>{name}</small> {value === '' ? '–' : <UserText>{value}</UserText>}
          </li>
        ))}
      </ul>
    ),
  },
  {
    title: 'Outcome',
    cell: ({ outcome }) => (
      <span class={`state ${outcome === 'OK' ? 'good' : 'bad'}`}>
        {outcome === 'OK' ? 'success' : outcome}
      </span>
    ),
  },
];
