import { useRef, useState } from 'preact/hooks';
import { request } from '../api/client.ts';
import type { Index } from '../api/models.ts';
import { DropIndexDocument } from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { JobsPanel } from '../jobs/jobs-panel.tsx';
import { KeyspacePage, UnknownKeyspace } from '../keys/keyspace-page.tsx';
import type { PageProps } from '../shell/page-props.ts';
import { hasRole } from '../shell/roles.ts';
import { linkTo } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { UserText } from '../ui/user-text.tsx';
import { BuildFailure } from './build-failure.tsx';
import { CreateIndexForm } from './create-index-form.tsx';
import { fieldLabel } from './field-paths.ts';
import { IndexTable } from './index-table.tsx';
import { SkippedKeys } from './skipped-keys.tsx';
import { useIndexes } from './use-indexes.ts';
import { VerifyIndex } from './verify-index.tsx';

export function IndexesPage({ caller, route }: PageProps) {
  const [selected, index] = route.path;
  const canManage = hasRole(caller, 'ADMIN');
  if (canManage && selected !== undefined && index !== undefined)
    return <IndexDetails key={`${selected}/${index}`} keyspace={selected} name={index} />;
  return (
    <KeyspacePage
      page="indexes"
      class="indexes"
      title="Indexes"
      description="An index finds keys by the fields of their values. Reads and writes continue while it is built."
      selected={selected}
    >
      {({ name }) => <KeyspaceIndexes key={name} keyspace={name} canManage={canManage} />}
    </KeyspacePage>
  );
}

interface KeyspaceIndexesProps {
  readonly keyspace: string;
  readonly canManage: boolean;
}

function KeyspaceIndexes({ keyspace, canManage }: KeyspaceIndexesProps) {
  const { data: indexes, error, refetch } = useIndexes(keyspace, { poll: true });
  const [isCreating, setCreating] = useState(false);
  const [status, setStatus] = useState('');
  const newButton = useRef<HTMLButtonElement>(null);
  // The control that had the focus is about to disappear.
  const finish = (message: string): void => {
    setStatus(message);
    refetch();
    newButton.current?.focus();
  };
  const closeForm = (message: string): void => {
    setCreating(false);
    finish(message);
  };
  const drop = useAction('drop the index', async (name: string) => {
    setStatus('');
    const { dropIndex } = await request(DropIndexDocument, { keyspace, name });
    finish(dropIndex ? `Dropped index “${name}”.` : `Index “${name}” was already dropped.`);
  });
  const onDrop = canManage ? (name: string) => void drop.run(name) : undefined;
  if (indexes === null) return <UnknownKeyspace />;
  return (
    <>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {indexes?.length === 0 && <p>This keyspace has no indexes.</p>}
      {indexes?.[0] && <IndexTable {...{ keyspace, indexes, onDrop }} />}
      <JobsPanel
        isAdmin={canManage}
        filter={(job) => job.obstacle !== null && job.keyspaces.includes(keyspace)}
      />
      {drop.error && <ErrorMessage error={drop.error} />}
      {canManage && (
        <p class="actions">
          <button
            ref={newButton}
            type="button"
            aria-expanded={isCreating}
            onClick={() => setCreating(!isCreating)}
          >
            New index
          </button>
          <span role="status">{drop.isRunning ? 'Dropping…' : status}</span>
        </p>
      )}
      {isCreating && (
        <CreateIndexForm
          keyspace={keyspace}
          onCreated={(name) => closeForm(`Created index “${name}”.`)}
          onCancel={() => closeForm('')}
        />
      )}
      {indexes && <BuildFailures {...{ keyspace, indexes }} />}
    </>
  );
}

function BuildFailures({
  keyspace,
  indexes,
}: {
  readonly keyspace: string;
  readonly indexes: readonly Index[];
}) {
  const failed = indexes.filter(({ state }) => state === 'FAILED');
  return (
    <>
      {failed.map(({ name }) => (
        <BuildFailure key={name} keyspace={keyspace} index={name} />
      ))}
    </>
  );
}

function IndexDetails({ keyspace, name }: { readonly keyspace: string; readonly name: string }) {
  const { data, error, refetch } = useIndexes(keyspace, { poll: true });
  const index = data?.find((candidate) => candidate.name === name);
  return (
    <div class="indexes">
      <div class="headline">
        <a href={linkTo(['indexes', keyspace])}>
          All indexes of <UserText>{keyspace}</UserText>
        </a>
        <h1>
          <UserText>{name}</UserText>
        </h1>
        {index && <Summary index={index} />}
      </div>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {data !== undefined && !index && (
        <p role="alert">This index does not exist. It may have been dropped.</p>
      )}
      {index?.state === 'FAILED' && <BuildFailure keyspace={keyspace} index={name} />}
      {index && index.state !== 'FAILED' && (
        <>
          <VerifyIndex keyspace={keyspace} index={name} />
          <SkippedKeys key={index.state} keyspace={keyspace} index={name} />
        </>
      )}
    </div>
  );
}

function Summary({ index: { fields, unique, state } }: { readonly index: Index }) {
  return (
    <p class="muted">
      Sorted by <UserText>{fields.map(fieldLabel).join(', ')}</UserText>.
      {unique && state === 'READY' && ' No two keys can have the same values.'}
      {state === 'BUILDING' && ' The index is still being built.'}
    </p>
  );
}
