import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Index, Keyspace } from '../api/models.ts';
import { findProblems, toSelection } from '../data/conditions.ts';
import { fieldValue } from '../data/field-values.ts';
import { useRows, type Row } from '../data/paged-list.ts';
import { useQueryForm } from '../data/query-form.tsx';
import { fieldLabel } from '../indexes/field-paths.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { UserText } from '../ui/user-text.tsx';
import { LevelSelect } from '../write/level-select.tsx';
import { defaultRangeLevel } from '../write/levels.ts';
import { toSearch, type IndexQuery } from './index-query.ts';
import { KeyRows } from './key-rows.tsx';

interface IndexSearchProps {
  readonly keyspace: Keyspace;
  readonly indexes: readonly Index[];
  readonly query: IndexQuery;
  readonly selected: string | undefined;
  /** The route's path, which a new query keeps. */
  readonly path: readonly string[];
  /** Called when the gateway reports that the index does not exist. */
  readonly onIndexMissing: () => void;
}

/** The key list's content while an index is chosen: the query form and its live results. */
export function IndexSearch({ indexes, query, path, ...props }: IndexSearchProps) {
  const [reruns, setReruns] = useState(0);
  const index = indexes.find(({ name }) => name === query.index);
  if (!index) return <MissingIndex name={query.index} keyspace={props.keyspace.name} />;
  const { fields } = index;
  const link = linkTo(path, toSearch(query));
  const run = (next: IndexQuery): void => {
    const nextLink = linkTo(path, toSearch(next));
    if (nextLink === link) setReruns(reruns + 1);
    else navigate(nextLink);
  };
  // Remounting returns to the first page, and keeps the rows of one query from showing under another.
  const resultsKey = JSON.stringify([query, fields, reruns]);
  return (
    <>
      <IndexForm
        key={index.name}
        keyspace={props.keyspace}
        fields={fields}
        query={query}
        onRun={run}
      />
      {findProblems(query, fields).size === 0 && (
        <Matches key={resultsKey} fields={fields} query={query} {...props} />
      )}
    </>
  );
}

interface IndexFormProps {
  readonly keyspace: Keyspace;
  readonly fields: readonly string[];
  readonly query: IndexQuery;
  readonly onRun: (query: IndexQuery) => void;
}

function IndexForm({ keyspace, fields, query, onRun }: IndexFormProps) {
  const labeled = fields.map((path) => ({ label: fieldLabel(path) }));
  const { draft, inputs, run } = useQueryForm(labeled, query, onRun);
  const submit = (event: Event): void => {
    event.preventDefault();
    run();
  };
  return (
    <form class="query-form" aria-label="Index query" onSubmit={submit}>
      {inputs}
      <div class="query-options">
        <label>
          Order
          <select
            value={draft.isDescending ? 'desc' : 'asc'}
            onChange={({ currentTarget }) => run({ isDescending: currentTarget.value === 'desc' })}
          >
            <option value="asc">Ascending</option>
            <option value="desc">Descending</option>
          </select>
        </label>
        <LevelSelect
          keyspace={keyspace}
          operation="range"
          level={draft.level ?? defaultRangeLevel(keyspace)}
          onChange={(level) => run({ level })}
        />
        <button class="primary">Run query</button>
      </div>
    </form>
  );
}

interface MatchesProps extends Omit<IndexSearchProps, 'indexes' | 'path'> {
  readonly fields: readonly string[];
}

function Matches({ keyspace, fields, query, selected, onIndexMissing }: MatchesProps) {
  const { index, isDescending, level = defaultRangeLevel(keyspace) } = query;
  const list = useRows(
    keyspace.name,
    { selection: toSelection(index, query), isDescending },
    level,
  );
  useEffect(() => {
    if (list.error?.details['field'] === 'index') onIndexMissing();
  }, [list.error]);
  return (
    <KeyRows
      list={list}
      selected={selected}
      search={toSearch(query)}
      previewOf={(node) => <IndexedValues node={node} keyspace={keyspace} fields={fields} />}
    />
  );
}

interface IndexedValuesProps {
  readonly node: Row;
  readonly keyspace: Keyspace;
  readonly fields: readonly string[];
}

function IndexedValues({ node: { current }, keyspace, fields }: IndexedValuesProps) {
  const values = useMemo(() => {
    // In a MERGE keyspace, only the first sibling is indexed: it is the merged document.
    const indexed = current.siblings.slice(0, keyspace.conflicts === 'MERGE' ? 1 : undefined);
    const texts = indexed.flatMap(({ json }) => json ?? []);
    return fields.map((path) => {
      const distinct = new Set(texts.map((json) => fieldValue(json, path) ?? 'missing'));
      return { path, text: [...distinct].join(' | ') || 'null' };
    });
  }, [current.revision]);
  return (
    <span class="indexed-values">
      {values.map(({ path, text }) => (
        <span key={path}>
          <UserText>{fieldLabel(path)}</UserText>{' '}
          <b>
            <UserText>{text}</UserText>
          </b>{' '}
        </span>
      ))}
    </span>
  );
}

function MissingIndex({ name, keyspace }: { readonly name: string; readonly keyspace: string }) {
  return (
    <div class="empty" role="alert">
      <h2>This index does not exist</h2>
      <p>
        The keyspace has no index “<UserText>{name}</UserText>”. It may have been dropped, which
        deletes no keys.
      </p>
      <a class="button" href={linkTo(['keys', keyspace])}>
        Browse by key
      </a>
    </div>
  );
}
