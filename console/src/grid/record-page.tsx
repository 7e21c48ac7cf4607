import { KeyView } from '../keys/key-view.tsx';
import { KeyspaceListError, UnknownKeyspace } from '../keys/keyspace-page.tsx';
import { useKeyspaces } from '../keys/use-keyspaces.ts';
import { useChooseKeyspace } from '../shell/chosen-keyspace.ts';
import type { PageProps } from '../shell/page-props.ts';
import { linkTo } from '../shell/route.ts';

/** Shows one record and its history. The record need not exist. */
export function RecordPage({ caller, route }: PageProps) {
  const [name = '', key = ''] = route.path;
  const list = useKeyspaces(name);
  const keyspace = list.keyspaces?.find((one) => one.name === name);
  useChooseKeyspace(keyspace?.name);
  return (
    <div class="record-page" aria-busy={!list.keyspaces && !list.error}>
      <KeyspaceListError list={list} />
      {list.keyspaces && !keyspace && <UnknownKeyspace />}
      {keyspace && (
        <KeyView
          key={`${name}/${key}`}
          {...{ caller, keyspace }}
          name={key}
          back={linkTo(['data', name])}
          backLabel={`All records of ${name}`}
        />
      )}
    </div>
  );
}
