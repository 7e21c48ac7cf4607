import { fromSearch, toSearch } from './index-query.ts';
import { NoKeyspaces } from '../keyspaces/no-keyspaces.tsx';
import type { PageProps } from '../shell/page-props.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { KeyList } from './key-list.tsx';
import { KeyView } from './key-view.tsx';
import { KeyspaceListError, UnknownKeyspace } from './keyspace-page.tsx';
import { KeyspaceSelect } from './keyspace-select.tsx';
import { useKeyspaces, type KeyspaceList } from './use-keyspaces.ts';

export function KeysPage({ caller, route }: PageProps) {
  const [selected, key] = route.path;
  const list = useKeyspaces(selected);
  const { keyspaces } = list;
  const keyspace = keyspaces?.find(({ name }) => name === (selected ?? name));
  if (!keyspaces || !keyspace) return <WithoutKeyspace {...{ caller, list }} />;
  const { prefix = '' } = route.search;
  const query = fromSearch(route.search);
  return (
    <div class={`keys ${key === undefined ? '' : 'has-key'}`}>
      <KeyList
        key={keyspace.name}
        keyspaces={keyspaces}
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

function WithoutKeyspace({
  caller,
  list,
}: Pick<PageProps, 'caller'> & { readonly list: KeyspaceList }) {
  const { keyspaces, error } = list;
  return (
    <div class="entries" aria-busy={!keyspaces && !error}>
      <h1>Keys</h1>
      <KeyspaceListError list={list} />
      {keyspaces?.length === 0 && <NoKeyspaces caller={caller} />}
      {keyspaces?.[0] && (
        <>
          <KeyspaceSelect
            keyspaces={keyspaces}
            name=""
            onChange={(name) => navigate(linkTo(['keys', name]))}
          />
          <UnknownKeyspace />
        </>
      )}
    </div>
  );
}
