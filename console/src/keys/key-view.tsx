import { useState } from 'preact/hooks';
import type { Caller, Keyspace } from '../api/models.ts';
import { KeyDocument, type StateFragment } from '../api/operations.generated.ts';
import { useChanges } from '../api/use-changes.ts';
import { useQuery } from '../api/use-query.ts';
import { hasRole, mayWrite } from '../shell/roles.ts';
import { linkTo } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { formatAgo, plural } from '../ui/format.ts';
import { UserText } from '../ui/user-text.tsx';
import { LevelSelect } from '../write/level-select.tsx';
import { Receipt } from '../write/receipt.tsx';
import { Copies } from './copies.tsx';
import { History } from './history.tsx';
import { KeyState } from './key-state.tsx';

interface KeyViewProps {
  readonly caller: Caller;
  readonly keyspace: Keyspace;
  readonly name: string;
  readonly back: string;
  readonly backLabel?: string;
}

export function KeyView({ caller, keyspace, name, back, backLabel = 'All keys' }: KeyViewProps) {
  const [level, setLevel] = useState(keyspace.defaultReadLevel);
  const variables = { keyspace: keyspace.name, key: name, consistency: level };
  const { data, error, refetch } = useQuery(KeyDocument, variables);
  const [refreshCount, setRefreshCount] = useState(0);
  const refresh = (): void => {
    refetch();
    setRefreshCount((count) => count + 1);
  };
  useChanges({ keyspace: keyspace.name, key: name }, refresh);
  const canWrite = mayWrite(caller);
  const isUser = caller.role === 'USER';
  return (
    <section class="details" aria-label="Key">
      <a class="back" href={back}>
        {backLabel}
      </a>
      <header>
        <h1 class="mono">
          <UserText>{name}</UserText>
        </h1>
        {data && <p class="muted">{summarize(data.get.entry.current, isUser)}</p>}
        <p>
          <a href={linkTo(['data', keyspace.name], { prefix: name })}>Show in the data grid</a>
        </p>
      </header>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {data && (
        <KeyState
          keyspace={keyspace}
          name={name}
          state={data.get.entry.current}
          canWrite={canWrite}
          onChanged={refresh}
        />
      )}
      {hasRole(caller, 'ADMIN') && (
        <>
          <History {...{ keyspace, name, refreshCount }} onRestored={refresh} />
          <Copies keyspace={keyspace.name} name={name} refreshCount={refreshCount} />
        </>
      )}
      {isUser && (
        <p class="muted">
          Users cannot see a key’s history or its copies on the replicas. Exit the user view to see
          them.
        </p>
      )}
      {data && (
        <section>
          <h2>Read receipt</h2>
          <LevelSelect keyspace={keyspace} operation="read" level={level} onChange={setLevel} />
          <Receipt receipt={data.get.receipt} operation="read" />
        </section>
      )}
    </section>
  );
}

function summarize(state: StateFragment, isUser: boolean): string {
  const { exists, inConflict, siblings, updatedAt, expiresAt } = state;
  if (!exists && isUser)
    return 'Not visible to this user: the key does not exist, or the rules hide it.';
  const updated = updatedAt === null ? '' : `, updated ${formatAgo(updatedAt)}`;
  if (!exists)
    return updatedAt === null
      ? 'Never written'
      : `Deleted or expired (last updated ${formatAgo(updatedAt)})`;
  const summary = inConflict ? `${plural(siblings.length, 'version')} in conflict` : 'One value';
  const expiry = expiresAt === null ? '' : `, expires ${new Date(expiresAt).toLocaleString()}`;
  return `${summary}${updated}${expiry}`;
}
