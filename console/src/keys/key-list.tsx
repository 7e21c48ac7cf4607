import type { Index, Keyspace } from '../api/models.ts';
import type { IndexQuery } from './index-query.ts';
import { IndexSearch } from './index-search.tsx';
import { useIndexes } from '../indexes/use-indexes.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { KeyspaceSelect } from './keyspace-select.tsx';
import { RangeList } from './range-list.tsx';

interface KeyListProps {
  readonly keyspaces: readonly Keyspace[];
  readonly keyspace: Keyspace;
  readonly prefix: string;
  /** Undefined lists the keys in key order. */
  readonly query: IndexQuery | undefined;
  readonly selected: string | undefined;
}

export function KeyList({ keyspaces, keyspace, prefix, query, selected }: KeyListProps) {
  const { data, error, refetch } = useIndexes(keyspace.name, { poll: query !== undefined });
  const indexes = (data ?? []).filter(({ wordFields }) => wordFields.length === 0);
  // Changing the list keeps the selected key open.
  const path = ['keys', keyspace.name, ...(selected === undefined ? [] : [selected])];
  return (
    <section class="list" aria-label="Keys">
      <div class="list-title">
        {selected === undefined ? <h1>Keys</h1> : <h2 class="page-title">Keys</h2>}
        <a href={linkTo(['data', keyspace.name], query ? {} : { prefix })}>View as grid</a>
      </div>
      <div class="list-source">
        <KeyspaceSelect
          keyspaces={keyspaces}
          name={keyspace.name}
          onChange={(name) => navigate(linkTo(['keys', name]))}
        />
        {indexes.length > 0 && (
          <IndexSelect
            indexes={indexes}
            name={query?.index ?? ''}
            onChange={(index) => navigate(linkTo(path, { index }))}
          />
        )}
      </div>
      {!query && <RangeList keyspace={keyspace.name} {...{ prefix, selected, path }} />}
      {query && error && !data && <ErrorMessage error={error} onRetry={refetch} />}
      {query && data !== undefined && (
        <IndexSearch {...{ keyspace, indexes, query, selected, path }} onIndexMissing={refetch} />
      )}
    </section>
  );
}

interface IndexSelectProps {
  readonly indexes: readonly Index[];
  /** Empty for key order. */
  readonly name: string;
  readonly onChange: (name: string) => void;
}

function IndexSelect({ indexes, name, onChange }: IndexSelectProps) {
  return (
    <label>
      Index
      <select value={name} onChange={({ currentTarget }) => onChange(currentTarget.value)}>
        <option value="">None (key order)</option>
        {indexes.map((index) => (
          <option key={index.name} value={index.name}>
            {index.state === 'READY' ? index.name : `${index.name} (${index.state.toLowerCase()})`}
          </option>
        ))}
      </select>
    </label>
  );
}
