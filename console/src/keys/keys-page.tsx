import { fromSearch, toSearch } from '../find/index-query.ts';
import { NoKeyspaces } from '../keyspaces/no-keyspaces.tsx';
import type { PageProps } from '../shell/page-props.ts';
import { linkTo } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { KeyList } from './key-list.tsx';
import { KeyView } from './key-view.tsx';
import { useKeyspaces } from './use-keyspaces.ts';

export function KeysPage({ caller, route }: PageProps) {
  const { data, error, refetch } = useKeyspaces();
  const [selected, key] = route.path;
  if (!data)
    return error ? (
      <ErrorMessage error={error} onRetry={refetch} />
    ) : (
      <h1 aria-busy="true">Keys</h1>
    );
  const keyspace = data.keyspaces.find(({ name }) => name === selected) ?? data.keyspaces[0];
  if (!keyspace)
    return (
      <>
        <h1>Keys</h1>
        <NoKeyspaces caller={caller} />
      </>
    );
  const { prefix = '' } = route.search;
  const query = fromSearch(route.search);
  return (
    <div class={`keys ${key === undefined ? '' : 'has-key'}`}>
      <KeyList
        key={keyspace.name}
        keyspaces={data.keyspaces}
        keyspace={keyspace}
        prefix={prefix}
        query={query}
        selected={key}
      />
      {key === undefined ? (
        <section class="details none">
          <h2>Select a key</h2>
          <p class="muted">
            {caller.role === 'USER'
              ? 'The list shows only the keys that this user can read. The keyspace menu is your own, because a user cannot list keyspaces.'
              : 'View or edit its value, compare its copies on the replicas, and resolve conflicting versions.'}
          </p>
        </section>
      ) : (
        <KeyView
          key={`${keyspace.name}/${key}`}
          caller={caller}
          keyspace={keyspace}
          name={key}
          back={linkTo(['keys', keyspace.name], query ? toSearch(query) : { prefix })}
        />
      )}
    </div>
  );
}
