import { useEffect, useMemo } from 'preact/hooks';
import type { RequestError } from '../api/client.ts';
import type { Index, Keyspace } from '../api/models.ts';
import { isViewingAsUser } from '../api/user-session.ts';
import { BuildProgress } from '../indexes/build-progress.tsx';
import { fieldLabel } from '../indexes/field-paths.ts';
import { buildPollMs, useProgress } from '../indexes/use-indexes.ts';
import { KeyRows } from './key-rows.tsx';
import { ViewChanges } from './view-changes.tsx';
import { ErrorMessage } from '../ui/error-message.tsx';
import { Pager } from '../ui/pager.tsx';
import { UserText } from '../ui/user-text.tsx';
import { Receipt } from '../write/receipt.tsx';
import { fieldValue } from '../data/field-values.ts';
import { toSearch, type IndexQuery } from './index-query.ts';
import type { Page } from '../data/paged-list.ts';
import { useFind } from '../find/use-find.ts';

interface FindResultsProps {
  readonly keyspace: Keyspace;
  readonly index: Index;
  readonly query: IndexQuery;
  readonly selected: string | undefined;
  /** Called when the gateway reports that the index does not exist. */
  readonly onIndexMissing: () => void;
}

export function FindResults({
  keyspace,
  index,
  query,
  selected,
  onIndexMissing,
}: FindResultsProps) {
  const found = useFind(keyspace, query);
  const { page, receipt, isCurrent, error, cursors } = found;
  useEffect(() => {
    if (error?.details['field'] === 'index') onIndexMissing();
  }, [error]);
  const current = isCurrent && !error ? page : undefined;
  return (
    <>
      {error && (
        <FindError {...{ error, index }} keyspace={keyspace.name} onRetry={found.refetch} />
      )}
      {isViewingAsUser() && <ViewChanges range={undefined} gap={found.gap} />}
      {!page && !error && <p aria-busy="true">Searching…</p>}
      {current?.nodes.length === 0 && <NoMatches page={current} isFirst={cursors.length === 0} />}
      {page && (
        <KeyRows
          keyspace={keyspace.name}
          nodes={page.nodes}
          isCurrent={current !== undefined}
          selected={selected}
          search={toSearch(query)}
          previewOf={(node) => <IndexedValues {...{ node, keyspace }} fields={index.fields} />}
        />
      )}
      <Pager cursors={cursors} next={current?.next} onChange={found.setCursors} />
      {receipt && !error && <Receipt receipt={receipt} operation="read" />}
    </>
  );
}

interface FindErrorProps {
  readonly error: RequestError;
  readonly keyspace: string;
  readonly index: Index;
  readonly onRetry: () => void;
}

function FindError({ error, keyspace, index, onRetry }: FindErrorProps) {
  if (error.code === 'INDEX_BUILDING') return <Building keyspace={keyspace} name={index.name} />;
  if (error.details['field'] === 'after' || error.details['field'] === 'before')
    return <ErrorMessage error={error} advice="Go to the first page." />;
  const canRetry = error.code !== 'BAD_USER_INPUT';
  return <ErrorMessage error={error} onRetry={canRetry ? onRetry : undefined} />;
}

function Building({ keyspace, name }: { readonly keyspace: string; readonly name: string }) {
  const progress = useProgress(keyspace, buildPollMs);
  return (
    <div class="empty">
      <h2>This index is still being built</h2>
      <p role="status">
        Too few replicas have finished it for this consistency level. Results appear here as soon as
        enough of them have.
      </p>
      <BuildProgress name={name} progress={progress.get(name)} />
    </div>
  );
}

function NoMatches({ page, isFirst }: { readonly page: Page; readonly isFirst: boolean }) {
  if (page.next !== undefined)
    return (
      <p role="status">
        The gateway reached its scan limit before it found a match. Continue on the next page.
      </p>
    );
  if (!isFirst) return <p role="status">No more keys match.</p>;
  return (
    <div class="empty" role="status">
      <h2>{isViewingAsUser() ? 'No matches that this user can read' : 'No keys match'}</h2>
      <p>Strings are case-sensitive, and a string never equals a number.</p>
    </div>
  );
}

interface IndexedValuesProps {
  readonly node: Page['nodes'][number];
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
