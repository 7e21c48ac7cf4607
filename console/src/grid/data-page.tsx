import { useMemo } from 'preact/hooks';
import { requestAsSelf } from '../api/client.ts';
import { ModelShapesDocument } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { useIndexes } from '../indexes/use-indexes.ts';
import { KeyspacePage, UnknownKeyspace } from '../keys/keyspace-page.tsx';
import { useKeyspaces } from '../keys/use-keyspaces.ts';
import type { PageProps } from '../shell/page-props.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { KeyspaceGrid } from './keyspace-grid.tsx';
import { fromSearch } from './query/grid-query.ts';
import type { Source } from './source.ts';

const modelsPollMs = 30_000;

export function DataPage(props: PageProps) {
  return (
    <KeyspacePage
      page="data"
      class="data-page"
      title="Data"
      description="Browse and edit rows as they change. Open a key to see its replicas and history."
      selected={props.route.path[0]}
    >
      {(name) => <KeyspaceData key={name} name={name} {...props} />}
    </KeyspacePage>
  );
}

/** Loads the settings, indexes and model of a keyspace. All three decide how its rows are read and written. */
function KeyspaceData({ name, caller, route }: PageProps & { readonly name: string }) {
  const keyspaces = useKeyspaces();
  const indexes = useIndexes(name, { poll: true });
  const catalog = useQuery(ModelShapesDocument, {}, modelsPollMs, requestAsSelf);
  const json = catalog.data?.models.json;
  const model = useMemo(
    () => (JSON.parse(json ?? '[]') as Source['model'][]).find((each) => each?.name === name),
    [json],
  );
  const keyspace = keyspaces.data?.keyspaces.find((each) => each.name === name);
  if (indexes.data === null || (keyspaces.data && !keyspace)) return <UnknownKeyspace />;
  if (!keyspace || !indexes.data || !catalog.data) {
    const failed = [keyspaces, indexes, catalog].find(({ error }) => error);
    if (failed?.error) return <ErrorMessage error={failed.error} onRetry={failed.refetch} />;
    return (
      <p class="muted" aria-busy="true">
        Loading…
      </p>
    );
  }
  return (
    <KeyspaceGrid
      caller={caller}
      source={{ keyspace, model, indexes: indexes.data }}
      query={fromSearch(route.search)}
      onIndexCreated={indexes.refetch}
    />
  );
}
