import { useMemo } from 'preact/hooks';
import { requestAsSelf } from '../api/client.ts';
import type { Keyspace } from '../api/models.ts';
import { ModelShapesDocument } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { useIndexes } from '../indexes/use-indexes.ts';
import { KeyspacePage, UnknownKeyspace } from '../keys/keyspace-page.tsx';
import type { PageProps } from '../shell/page-props.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { KeyspaceGrid } from './keyspace-grid.tsx';
import { fromSearch } from './query/grid-query.ts';
import { RecordPage } from './record-page.tsx';
import { parseModels } from './source.ts';

const modelsPollMs = 30_000;

export function DataPage(props: PageProps) {
  if (props.route.path.length > 1) return <RecordPage {...props} />;
  return (
    <KeyspacePage
      page="data"
      class="data-page"
      title="Data"
      description="Browse and edit records as they change. Open one to see its history and undo a change."
      selected={props.route.path[0]}
    >
      {(keyspace) => <KeyspaceData key={keyspace.name} keyspace={keyspace} {...props} />}
    </KeyspacePage>
  );
}

/** Loads the indexes and the model of a keyspace, which decide how its rows are read and written. */
function KeyspaceData({ keyspace, caller, route }: PageProps & { readonly keyspace: Keyspace }) {
  const { name } = keyspace;
  const indexes = useIndexes(name, { poll: true });
  const catalog = useQuery(ModelShapesDocument, {}, modelsPollMs, requestAsSelf);
  const json = catalog.data?.models.json;
  const model = useMemo(
    () => parseModels(json ?? '[]').find((one) => one.name === name),
    [json, name],
  );
  if (indexes.data === null) return <UnknownKeyspace />;
  if (!indexes.data || !catalog.data) {
    const failed = [indexes, catalog].find(({ error }) => error);
    if (failed?.error) return <ErrorMessage error={failed.error} onRetry={failed.refetch} />;
    return (
      <p class="muted" aria-busy="true">
        Loading…
      </p>
    );
  }
  const usable = indexes.data.filter(({ wordFields }) => wordFields.length === 0);
  return (
    <KeyspaceGrid
      caller={caller}
      source={{ keyspace, model, indexes: usable, isUser: caller.role === 'USER' }}
      query={fromSearch(route.search)}
      onIndexCreated={indexes.refetch}
    />
  );
}
