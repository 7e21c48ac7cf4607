import { useEffect, useRef, useState } from 'preact/hooks';
import { gatewayNowMs, request, RequestError } from '../api/client.ts';
import type { Keyspace } from '../api/models.ts';
import {
  KeyDocument,
  ModelShapesDocument,
  type StateFragment,
} from '../api/operations.generated.ts';
import { useLoader } from '../api/use-query.ts';
import { Copyable } from '../connect/copyable.tsx';
import { useEditor } from '../data/editor.ts';
import { guardOf } from '../data/guard.ts';
import type { Write } from '../data/key-writer.ts';
import { versionsOf } from '../data/versions.ts';
import { WriteError } from '../data/write-error.tsx';
import { ModalForm } from '../grid/modal-form.tsx';
import { parseModels, readLevelOf, writeLevelOf } from '../grid/source.ts';
import { linkTo } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { listFormat } from '../ui/format.ts';
import { UserText } from '../ui/user-text.tsx';
import { RaceWarning } from '../write/concurrent-writes.tsx';
import { ChangeTable } from './change-table.tsx';
import { withConcurrentWrites } from './merged-version.ts';
import { findMissingParent, type MissingParent } from './parents.ts';
import {
  fitToModel,
  messageWithCurrentNames,
  planRestore,
  revertCommand,
  type Plan,
  type Restorable,
} from './plan.ts';

interface Subject {
  readonly keyspace: Keyspace;
  readonly name: string;
  readonly version: Restorable;
}

interface RestoreDialogProps extends Subject {
  readonly onRestored: () => void;
  readonly onClose: () => void;
}

const misfitAdvice = {
  BAD_USER_INPUT:
    'Nothing was restored. If the value no longer fits the model, write a corrected one by hand. If another record has taken the ID, delete that one first.',
};

/** Replaces exactly the state that it shows. If the key has changed, it shows the new changes and asks again. */
export function RestoreDialog({ onRestored, onClose, ...subject }: RestoreDialogProps) {
  const { keyspace, name } = subject;
  const { data, error, refetch } = useLoader(name, () => loadPreview(subject));
  const { editor, plan, parent, restore } = useRestore(subject, data, onRestored);
  const isRefused = [error, plan?.obstacle, parent].some(Boolean);
  const content = useRef<HTMLDivElement>(null);
  // The messages are above a table that can be long.
  useEffect(() => {
    content.current?.closest('dialog')?.scrollTo(0, 0);
  }, [editor.error, editor.rejection, parent]);
  return (
    <ModalForm
      title={
        <>
          Restore <UserText>{name}</UserText>?
        </>
      }
      submitLabel={isRefused ? 'Close' : 'Restore'}
      isRunning={editor.isRunning}
      onSubmit={isRefused ? onClose : restore}
      onClose={onClose}
    >
      <div ref={content} class="restore" aria-busy={!data && !error}>
        <p class="muted">
          This version was written on {new Date(subject.version.writtenAt).toLocaleString()}.
          {data?.version.isMerged &&
            ' It is restored together with the concurrent writes that were merged with it.'}
        </p>
        {error && <ErrorMessage error={error} onRetry={refetch} />}
        <WriteError
          keyspace={keyspace.name}
          editor={editor}
          rejected="Nothing was restored, because someone has changed it meanwhile. Check the changes again."
          advice={data?.shape && misfitAdvice}
        />
        {parent && <ParentProblem {...parent} />}
        {data && <CommandAdvice {...subject} {...data} />}
        {plan && <PlanView plan={plan} keyspace={keyspace} />}
      </div>
    </ModalForm>
  );
}

type Preview = Awaited<ReturnType<typeof loadPreview>>;

async function loadPreview({ keyspace, name: key, version: chosen }: Subject) {
  const consistency =
    writeLevelOf(keyspace) === 'LINEARIZABLE' ? 'LINEARIZABLE' : readLevelOf(keyspace);
  const [catalog, { get }, version] = await Promise.all([
    request(ModelShapesDocument, {}),
    request(KeyDocument, { keyspace: keyspace.name, key, consistency }),
    withConcurrentWrites(keyspace, key, chosen),
  ]);
  const models = parseModels(catalog.models.json);
  const shape = models.find(({ name }) => name === keyspace.name)?.shape;
  const { current } = get.entry;
  const json = fitToModel(shape, version.json);
  const findParent = async (state: StateFragment) =>
    shape && findMissingParent(shape, { key, json, stored: versionsOf(state) });
  const childModels = models
    .filter((model) => model.shape.cascades?.some(({ parent }) => parent === keyspace.name))
    .map(({ name, names }) => names.type ?? name);
  return {
    shape,
    version,
    current,
    json,
    childModels,
    findParent,
    parent: await findParent(current),
  };
}

function useRestore(subject: Subject, preview: Preview | undefined, onRestored: () => void) {
  const { keyspace, name: key } = subject;
  const [lateParent, setLateParent] = useState<MissingParent>();
  const editor = useEditor(
    () => 'restore the version',
    async (writer, write: Write & { readonly baseState: StateFragment }) => {
      // A parent may have been deleted while the dialog was open.
      const parent = await preview?.findParent(write.baseState);
      setLateParent(parent);
      if (parent) return undefined;
      const result = await writer.write(write).catch((error: unknown) => {
        if (!preview?.shape || !(error instanceof RequestError)) throw error;
        const message = messageWithCurrentNames(preview.shape, error);
        throw new RequestError(error.code, message, error.details, error.response);
      });
      if (result.kind === 'written') onRestored();
      return result;
    },
  );
  const current = editor.rejection?.current ?? editor.lastEdit?.baseState ?? preview?.current;
  const restore = (): void => {
    if (!preview || !current) return;
    const { version } = preview;
    editor.run({
      keyspace: keyspace.name,
      key,
      json: preview.json,
      baseState: current,
      level: writeLevelOf(keyspace),
      expiry: version.expiresAt === null ? undefined : { at: version.expiresAt },
      keepsChildren: !current.exists && (preview.shape?.isParent ?? preview.childModels.length > 0),
    });
  };
  const plan = preview && current && planRestore({ ...preview, keyspace, current }, gatewayNowMs());
  return { editor, plan, parent: lateParent ?? preview?.parent, restore };
}

function PlanView({ plan, keyspace }: { readonly plan: Plan; readonly keyspace: Keyspace }) {
  if (plan.obstacle !== undefined) return <p role="status">{plan.obstacle}</p>;
  return (
    <>
      <ChangeTable changes={plan.changes} />
      <RaceWarning guard={guardOf(keyspace.conflicts, writeLevelOf(keyspace))} />
    </>
  );
}

const parentProblems = {
  CASCADE: 'is deleted, so onDelete would delete this record again',
  SET_NULL: 'is deleted, so onDelete would clear the reference again',
} as const;

function ParentProblem({ keyspace, key, action }: MissingParent) {
  return (
    <p class="error-text" role="alert">
      This version cannot be restored. Its parent{' '}
      <a href={linkTo(['data', keyspace, key])}>
        {keyspace} <UserText>{key}</UserText>
      </a>{' '}
      {action ? parentProblems[action] : 'is missing, and must exist'}. Restore the parent first.
    </p>
  );
}

/** Offers the command for what one write cannot bring back. */
function CommandAdvice(props: Subject & Pick<Preview, 'childModels' | 'current'>) {
  const { keyspace, name, version, childModels, current } = props;
  const hasChildren = childModels.length > 0;
  if (!hasChildren && !version.wasConcurrent) return null;
  const command = revertCommand(keyspace.name, name, version);
  return (
    <>
      {version.wasConcurrent && (
        <p class="caution">
          Another version was written concurrently, and this one may lack its changes. The command
          below restores both.
        </p>
      )}
      {hasChildren && (
        <p class="caution">
          Only this record is restored. If onDelete has deleted or changed records of{' '}
          {listFormat.format(childModels)}, this command brings them back too:
        </p>
      )}
      <Copyable label="the command" text={hasChildren ? `${command} --with-children` : command} />
      {current.exists && (
        <p class="muted">
          To let the command replace the current value, add <code>--accept-loss</code>.
        </p>
      )}
    </>
  );
}
