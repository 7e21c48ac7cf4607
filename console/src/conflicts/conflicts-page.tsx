import { useEffect, useRef, useState } from 'preact/hooks';
import type { Keyspace } from '../api/models.ts';
import {
  KeyDocument,
  type ConflictPolicy,
  type ReceiptFragment,
} from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { isViewingAsUser } from '../api/user-session.ts';
import { KeyspaceListError, UnknownKeyspace } from '../keys/keyspace-page.tsx';
import { KeyspaceSelect } from '../keys/keyspace-select.tsx';
import { useKeyspaces } from '../keys/use-keyspaces.ts';
import { NoKeyspaces } from '../keyspaces/no-keyspaces.tsx';
import { Versions } from '../keys/versions.tsx';
import type { PageProps } from '../shell/page-props.ts';
import { mayWrite } from '../shell/roles.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { plural } from '../ui/format.ts';
import { UserText } from '../ui/user-text.tsx';
import { Receipt } from '../write/receipt.tsx';
import type { ListedConflict } from './conflict-list.ts';
import { useConflicts } from './use-conflicts.ts';

export function ConflictsPage({ caller, route }: PageProps) {
  const [selected] = route.path;
  const list = useKeyspaces(selected);
  const keyspaces = list.keyspaces ?? [];
  const fallback = keyspaces.find(({ conflicts }) => conflicts === 'SIBLINGS') ?? keyspaces[0];
  const name = selected ?? fallback?.name;
  const keyspace = keyspaces.find((each) => each.name === name);
  return (
    <div class="conflicts">
      <div class="headline">
        <h1>Conflicts</h1>
        <p class="muted">
          Concurrent writes to a key are kept as separate versions, so no write is lost. Resolve a
          conflict by keeping one version or by merging them.
        </p>
      </div>
      <KeyspaceListError list={list} />
      {list.keyspaces && name === undefined && <NoKeyspaces caller={caller} />}
      {list.keyspaces && name !== undefined && (
        <>
          <KeyspaceSelect
            keyspaces={keyspaces}
            name={name}
            onChange={(next) => navigate(linkTo(['conflicts', next]))}
          />
          {!keyspace ? (
            <UnknownKeyspace />
          ) : keyspace.conflicts === 'SIBLINGS' ? (
            <OpenConflicts key={keyspace.name} keyspace={keyspace} canWrite={mayWrite(caller)} />
          ) : (
            <div class="empty">
              <h2>This keyspace cannot have conflicts</h2>
              <p>{noConflictReasons[keyspace.conflicts]}</p>
            </div>
          )}
        </>
      )}
    </div>
  );
}

const noConflictReasons: Readonly<Record<Exclude<ConflictPolicy, 'SIBLINGS'>, string>> = {
  LAST_WRITE_WINS: 'It uses LAST_WRITE_WINS, so only the latest write to each key is kept.',
  MERGE: 'It uses MERGE, so concurrent changes are merged automatically.',
};

interface OpenConflictsProps {
  readonly keyspace: Keyspace;
  readonly canWrite: boolean;
}

function OpenConflicts({ keyspace, canWrite }: OpenConflictsProps) {
  const { visible, count, state, error, loadMore } = useConflicts(keyspace.name);
  return (
    <section class="conflict-list" aria-busy={state === 'loading'}>
      <p role="status">
        {plural(count, 'conflict')}
        {state === 'loading' && ' so far'}
      </p>
      {error && <ErrorMessage error={error} onRetry={loadMore} />}
      {state === 'done' && visible.length === 0 && (
        <div class="empty">
          <h2>No open conflicts</h2>
          {keyspace.minimumWriteLevel !== 'LINEARIZABLE' && (
            <p>
              To create a conflict, <a href={linkTo(['write', keyspace.name])}>write</a> the same
              key twice at a level below LINEARIZABLE.
            </p>
          )}
        </div>
      )}
      <ul>
        {visible.map((listed) => (
          <Conflict key={listed.key} {...{ keyspace, canWrite, listed }} />
        ))}
      </ul>
      {state === 'more' && !error && (
        <button type="button" onClick={loadMore}>
          Show more
        </button>
      )}
    </section>
  );
}

function Conflict({
  keyspace,
  canWrite,
  listed,
}: OpenConflictsProps & { readonly listed: ListedConflict }) {
  const { key: name, changes } = listed;
  const { data, error, refetch } = useQuery(KeyDocument, { keyspace: keyspace.name, key: name });
  const [receipt, setReceipt] = useState<ReceiptFragment>();
  const lastChanges = useRef(changes);
  useEffect(() => {
    if (lastChanges.current !== changes) refetch();
    lastChanges.current = changes;
  }, [changes, refetch]);
  const state = data?.get.entry.current;
  return (
    <li>
      <h2 class="mono">
        <a href={linkTo(['keys', keyspace.name, name])}>
          <UserText>{name}</UserText>
        </a>
      </h2>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {state && (
        <Versions
          {...{ keyspace, name, state, canWrite }}
          onDone={(result) => {
            setReceipt(result);
            refetch();
          }}
        />
      )}
      {state && !state.inConflict && !receipt && (
        <p class="muted">
          {!state.exists && isViewingAsUser()
            ? 'This key has left the user’s view.'
            : 'This conflict has been resolved.'}
        </p>
      )}
      <div aria-live="polite">
        {receipt && !state?.inConflict && <Receipt receipt={receipt} operation="write" />}
      </div>
    </li>
  );
}
