import { useState } from 'preact/hooks';
import type { Caller } from '../api/models.ts';
import { KeyspaceListDocument, type KeyspaceListQuery } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import type { PageProps } from '../shell/page-props.ts';
import { hasRole } from '../shell/roles.ts';
import { linkTo } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { formatCount, plural } from '../ui/format.ts';
import { Table, type Column } from '../ui/table.tsx';
import { CreateKeyspace } from './create-keyspace.tsx';
import { KeyspaceView } from './keyspace-view.tsx';
import { matchNames } from './match-names.ts';
import { createKeyspaceLink, NoKeyspaces } from './no-keyspaces.tsx';

export function KeyspacesPage({ caller, route }: PageProps) {
  const [name] = route.path;
  if (name !== undefined) return <KeyspaceView key={name} caller={caller} name={name} />;
  if ('create' in route.search && hasRole(caller, 'ADMIN')) return <CreateKeyspace />;
  return <KeyspaceList caller={caller} />;
}

function KeyspaceList({ caller }: { readonly caller: Caller }) {
  const { data, error, refetch } = useQuery(KeyspaceListDocument, {});
  const isEmpty = data?.keyspaces.length === 0;
  return (
    <div class="keyspaces" aria-busy={!data && !error}>
      <div class="title-row">
        <div class="headline">
          <h1>Keyspaces</h1>
          <p class="muted">Each keyspace has its own keys, settings, indexes and access rules.</p>
        </div>
        {data && !isEmpty && hasRole(caller, 'ADMIN') && (
          <a class="button primary" href={createKeyspaceLink}>
            Create a keyspace
          </a>
        )}
      </div>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {isEmpty && <NoKeyspaces caller={caller} />}
      {data && !isEmpty && <SearchableTable keyspaces={data.keyspaces} />}
    </div>
  );
}

type Row = KeyspaceListQuery['keyspaces'][number];

const columns: readonly Column<Row>[] = [
  { title: 'Name', cell: ({ name }) => <a href={linkTo(['keyspaces', name])}>{name}</a> },
  { title: 'Concurrent writes', cell: ({ conflicts }) => conflicts },
  { title: 'Copies', cell: ({ replicationFactor }) => replicationFactor },
  { title: 'Reads', cell: ({ defaultReadLevel }) => defaultReadLevel },
  { title: 'Writes', cell: ({ defaultWriteLevel }) => defaultWriteLevel },
  { title: 'Defined by', cell: originOf },
];

function originOf({ storesModel, configured }: Row): string {
  if (storesModel) return 'Model';
  return configured ? 'Configuration' : 'Administrator';
}

const pageSize = 50;

function SearchableTable({ keyspaces }: KeyspaceListQuery) {
  const [search, setSearch] = useState('');
  const [limit, setLimit] = useState(pageSize);
  const matches = matchNames(keyspaces, search);
  const rows = matches.slice(0, limit);
  const total = plural(keyspaces.length, 'keyspace');
  return (
    <>
      <div class="search-row">
        <input
          type="search"
          aria-label="Search keyspaces"
          placeholder="Search keyspaces"
          spellcheck={false}
          value={search}
          onInput={({ currentTarget }) => setSearch(currentTarget.value)}
        />
        <p class="muted" role="status">
          {rows.length === keyspaces.length ? total : `${formatCount(rows.length)} of ${total}`}
        </p>
      </div>
      {rows.length === 0 ? (
        <p class="muted">No keyspace has this name.</p>
      ) : (
        <Table label="Keyspaces" columns={columns} rows={rows} keyOf={({ name }) => name} />
      )}
      {rows.length < matches.length && (
        <p>
          <button type="button" onClick={() => setLimit(limit + pageSize)}>
            Show more
          </button>
        </p>
      )}
    </>
  );
}
