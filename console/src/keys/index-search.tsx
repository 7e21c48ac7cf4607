import { useState } from 'preact/hooks';
import type { Index, Keyspace } from '../api/models.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { UserText } from '../ui/user-text.tsx';
import { FindResults } from './key-results.tsx';
import { findProblems, toSearch, type IndexQuery } from './index-query.ts';
import { QueryForm } from '../data/query-form.tsx';

interface IndexSearchProps {
  readonly keyspace: Keyspace;
  readonly indexes: readonly Index[];
  readonly query: IndexQuery;
  readonly selected: string | undefined;
  /** The route's path, which a new query keeps. */
  readonly path: readonly string[];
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
      <QueryForm key={index.name} keyspace={props.keyspace} {...{ fields, query }} onRun={run} />
      {findProblems(query, fields).size === 0 && (
        <FindResults key={resultsKey} {...{ index, query }} {...props} />
      )}
    </>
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
