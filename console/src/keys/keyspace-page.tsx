import type { ComponentChildren } from 'preact';
import { useContext } from 'preact/hooks';
import type { Keyspace } from '../api/models.ts';
import { NoKeyspaces } from '../keyspaces/no-keyspaces.tsx';
import { RoleContext } from '../shell/role-context.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { KeyspaceSelect } from './keyspace-select.tsx';
import { useKeyspaces, type KeyspaceList } from './use-keyspaces.ts';

interface KeyspacePageProps {
  /** The first segment of the page's route. */
  readonly page: string;
  readonly class: string;
  readonly title: string;
  readonly description: ComponentChildren;
  /** The keyspace that the route names. Default: the tenant's first model, or else its first keyspace. */
  readonly selected: string | undefined;
  readonly children: (keyspace: Keyspace) => ComponentChildren;
}

/** Lays out a page that shows one keyspace at a time. */
export function KeyspacePage(props: KeyspacePageProps) {
  const list = useKeyspaces(props.selected);
  const { keyspaces } = list;
  const role = useContext(RoleContext);
  // An unknown name must not open another keyspace.
  const name = props.selected ?? keyspaces?.[0]?.name;
  const keyspace = keyspaces?.find((each) => each.name === name);
  return (
    <div class={props.class} aria-busy={!keyspaces && !list.error}>
      <div class="headline">
        <h1>{props.title}</h1>
        <p class="muted">{props.description}</p>
      </div>
      <KeyspaceListError list={list} />
      {keyspaces && name === undefined && <NoKeyspaces caller={{ role }} />}
      {keyspaces && name !== undefined && (
        <>
          <KeyspaceSelect
            keyspaces={keyspaces}
            name={name}
            onChange={(next) => navigate(linkTo([props.page, next]))}
          />
          {keyspace ? props.children(keyspace) : <UnknownKeyspace />}
        </>
      )}
    </div>
  );
}

export function KeyspaceListError({ list }: { readonly list: KeyspaceList }) {
  const { keyspaces, error, refetch } = list;
  if (!error) return null;
  if (!keyspaces || error.code === 'UNREACHABLE')
    return <ErrorMessage error={error} onRetry={refetch} />;
  return (
    <p class="caution" role="status">
      The other keyspaces cannot be listed, because too few replicas are responding. This one may
      still work at a weaker consistency level, such as ONE.
    </p>
  );
}

export function UnknownKeyspace() {
  return <p role="alert">This keyspace does not exist. Choose another one.</p>;
}
