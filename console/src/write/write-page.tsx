import { useState } from 'preact/hooks';
import { isViewingAsUser } from '../api/user-session.ts';
import { KeyspaceSelect } from '../keys/keyspace-select.tsx';
import { useKeyspaces } from '../keys/use-keyspaces.ts';
import { NoKeyspaces } from '../keyspaces/no-keyspaces.tsx';
import type { PageProps } from '../shell/page-props.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { UserText } from '../ui/user-text.tsx';
import { Receipt } from './receipt.tsx';
import { WriteForm, type WriteOutcome } from './write-form.tsx';

export function WritePage({ caller, route }: PageProps) {
  const { data, error, refetch } = useKeyspaces();
  const [outcome, setOutcome] = useState<WriteOutcome>();
  const [selected, key] = route.path;
  const keyspace = data?.keyspaces.find(({ name }) => name === selected) ?? data?.keyspaces[0];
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
        {error && <ErrorMessage error={error} onRetry={refetch} />}
        {data && !keyspace && <NoKeyspaces caller={caller} />}
        {keyspace && (
          <>
            <KeyspaceSelect
              keyspaces={data?.keyspaces ?? []}
              name={keyspace.name}
              onChange={(name) => navigate(linkTo(['write', name]))}
            />
            <WriteForm
              key={keyspace.name}
              keyspace={keyspace}
              initialKey={key}
              submitLabel="Write"
              onWritten={setOutcome}
            />
          </>
        )}
      </section>
      <section class="outcome" aria-live="polite">
        {outcome && keyspace ? (
          <Outcome keyspace={keyspace.name} outcome={outcome} />
        ) : (
          <div class="empty">
            <h2>No receipt yet</h2>
            <p>
              {isViewingAsUser()
                ? 'Write a value to see whether the rules allow it. An allowed write changes real data.'
                : 'Write a value to see which replicas acknowledged it and how quickly. With one of three replicas stopped, a write succeeds at QUORUM but fails at ALL.'}
            </p>
          </div>
        )}
      </section>
    </div>
  );
}

function Outcome({
  keyspace,
  outcome,
}: {
  readonly keyspace: string;
  readonly outcome: WriteOutcome;
}) {
  const { key, receipt, inConflict, exists } = outcome;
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
