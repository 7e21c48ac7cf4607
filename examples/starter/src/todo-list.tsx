import { useQuery } from '@apollo/client/react';
import { useOutbox } from 'quorate-client/react';
import { useState, type ReactNode } from 'react';
import { CountsDocument, TodosDocument, type TodoFieldsFragment } from './api.generated.ts';

const filters = [
  { name: 'all', label: 'All', where: {}, empty: 'Nothing to do yet.' },
  { name: 'open', label: 'Open', where: { isDone: { eq: false } }, empty: 'Nothing left to do.' },
  { name: 'done', label: 'Done', where: { isDone: { eq: true } }, empty: 'Nothing is done yet.' },
] as const;

interface TodoListProps {
  ownerId: string;
  children: (todo: TodoFieldsFragment) => ReactNode;
}

/** Quorate filters, sorts and counts. Both queries stay live without further code. */
export function TodoList({ ownerId, children }: TodoListProps) {
  const [filter, setFilter] = useState<(typeof filters)[number]>(filters[0]);
  const counts = useQuery(CountsDocument, { variables: { ownerId } });
  const list = useQuery(TodosDocument, { variables: { ownerId, where: filter.where } });
  const page = list.data?.todosByOwner;
  const { isOffline } = useOutbox();
  const error = isOffline ? undefined : (list.error ?? counts.error);
  const retry = () => Promise.allSettled([list.refetch(), counts.refetch()]);
  const showMore = () => list.fetchMore({ variables: { after: page?.pageInfo.endCursor } });
  return (
    <section className="card" aria-label="Items">
      <div className="filters" role="group" aria-label="Filter">
        {filters.map((each) => (
          <button key={each.name} aria-pressed={each === filter} onClick={() => setFilter(each)}>
            {each.label} <span>{counts.data?.[each.name].totalCount ?? '–'}</span>
          </button>
        ))}
      </div>
      {error && (
        <p role="alert">
          Could not load the list. {error.message}
          <button onClick={retry}>Try again</button>
        </p>
      )}
      {!page && !error && (
        <p role="status" className="empty">
          {isOffline ? 'This list will load when you are back online.' : 'Loading…'}
        </p>
      )}
      {page?.nodes.length === 0 && <p className="empty">{filter.empty}</p>}
      <ul>{page?.nodes.map((todo) => todo && children(todo))}</ul>
      {page?.pageInfo.hasNextPage && (
        <button className="more" onClick={showMore}>
          Show more
        </button>
      )}
    </section>
  );
}
