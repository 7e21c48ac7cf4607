import type { ComponentChildren } from 'preact';
import { useContext } from 'preact/hooks';
import { NoKeyspaces } from '../keyspaces/no-keyspaces.tsx';
import { RoleContext } from '../shell/role-context.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { KeyspaceSelect } from './keyspace-select.tsx';
import { useKeyspaces } from './use-keyspaces.ts';

interface KeyspacePageProps {
  /** The first segment of the page's route. */
  readonly page: string;
  readonly class: string;
  readonly title: string;
  readonly description: ComponentChildren;
  /** The keyspace that the route names. Default: the tenant's first. */
  readonly selected: string | undefined;
  readonly children: (name: string) => ComponentChildren;
}

/** Lays out a page that shows one keyspace at a time. */
export function KeyspacePage(props: KeyspacePageProps) {
  const { data, error, refetch } = useKeyspaces();
  const role = useContext(RoleContext);
  // An unknown name must not open another keyspace.
  const name = props.selected ?? data?.keyspaces[0]?.name;
  return (
    <div class={props.class} aria-busy={!data && !error}>
      <div class="headline">
        <h1>{props.title}</h1>
        <p class="muted">{props.description}</p>
      </div>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {data && name === undefined && <NoKeyspaces caller={{ role }} />}
      {data && name !== undefined && (
        <>
          <KeyspaceSelect
            keyspaces={data.keyspaces}
            name={name}
            onChange={(next) => navigate(linkTo([props.page, next]))}
          />
          {props.children(name)}
        </>
      )}
    </div>
  );
}

export function UnknownKeyspace() {
  return <p role="alert">This keyspace does not exist. Choose another one.</p>;
}
