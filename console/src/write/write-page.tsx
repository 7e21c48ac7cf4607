import { useState } from 'preact/hooks';
import { isViewingAsUser } from '../api/user-session.ts';
import { KeyspaceListError, UnknownKeyspace } from '../keys/keyspace-page.tsx';
import { KeyspaceSelect } from '../keys/keyspace-select.tsx';
import { useKeyspaces } from '../keys/use-keyspaces.ts';
import { NoKeyspaces } from '../keyspaces/no-keyspaces.tsx';
import type { PageProps } from '../shell/page-props.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { UserText } from '../ui/user-text.tsx';
import { Receipt } from './receipt.tsx';
import { WriteForm, type WriteOutcome } from './write-form.tsx';

export function WritePage({ caller, route }: PageProps) {
  const [outcome, setOutcome] = useState<WriteOutcome>();
  const [selected, key] = route.path;
  const list = useKeyspaces(selected);
  const { keyspaces } = list;
  // An unknown name must not send writes to another keyspace.
  const name = selected ?? keyspaces?.[0]?.name;
  const keyspace = keyspaces?.find((each) => each.name === name);
  return (
    <div class="write-page">
      <section>
        <div class="headline">
          <h1>Write</h1>
          <p class="muted">
            Every write is sent to all replicas of its key. The consistency level sets how many must
            acknowledge it.
          </p>
        </div>
        <KeyspaceListError list={list} />
        {keyspaces && name === undefined && <NoKeyspaces caller={caller} />}
        {keyspaces && name !== undefined && (
          <>
            <KeyspaceSelect
              keyspaces={keyspaces}
              name={name}
              onChange={(next) => navigate(linkTo(['write', next]))}
            />
            {keyspace ? (
              <WriteForm
                key={keyspace.name}
                keyspace={keyspace}
                initialKey={key}
                submitLabel="Write"
                onSubmit={() => setOutcome(undefined)}
                onWritten={setOutcome}
              />
            ) : (
              <UnknownKeyspace />
            )}
          </>
        )}
      </section>
      <section class="outcome" aria-live="polite">
        {outcome ? <Outcome outcome={outcome} /> : <NoReceipt />}
      </section>
    </div>
  );
}

function NoReceipt() {
  return (
    <div class="empty">
      <h2>No receipt yet</h2>
      <p>
        {isViewingAsUser()
          ? 'Write a value to see whether the rules allow it. An allowed write changes real data.'
          : 'Write a value to see which replicas acknowledged it and how quickly. With one of three replicas stopped, a write succeeds at QUORUM but fails at ALL.'}
      </p>
    </div>
  );
}

function Outcome({ outcome }: { readonly outcome: WriteOutcome }) {
  const { keyspace, key, receipt, inConflict, exists } = outcome;
  return (
    <>
      <h2>
        Saved{' '}
        <a href={linkTo(['keys', keyspace, key])}>
          <UserText>{key}</UserText>
        </a>
      </h2>
      {!exists && isViewingAsUser() && <p>The rules do not let this user read the saved value.</p>}
      {inConflict && (
        <p>
          The key already had a value that this page had not read, so both versions were kept.{' '}
          <a href={linkTo(['keys', keyspace, key])}>Resolve the conflict</a>
        </p>
      )}
      <Receipt receipt={receipt} operation="write" />
    </>
  );
}
