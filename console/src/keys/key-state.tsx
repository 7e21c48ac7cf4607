import { useState } from 'preact/hooks';
import type { Keyspace } from '../api/models.ts';
import type { ReceiptFragment, StateFragment } from '../api/operations.generated.ts';
import { versionsOf } from '../data/versions.ts';
import { ConfirmButton } from '../ui/confirm-button.tsx';
import { RaceWarning } from '../write/concurrent-writes.tsx';
import { guardOf } from '../data/guard.ts';
import { Receipt } from '../write/receipt.tsx';
import { useValueEditor } from '../data/editor.ts';
import { WriteError } from '../data/write-error.tsx';
import { WriteForm } from '../write/write-form.tsx';
import { formatJson } from '../../../src/base/json/format.ts';
import { mergeJson } from './merge-json.ts';
import { Value } from './value.tsx';
import { Versions } from './versions.tsx';

interface KeyStateProps {
  readonly keyspace: Keyspace;
  readonly name: string;
  readonly state: StateFragment;
  readonly canWrite: boolean;
  /** Called when `state` is known to be stale. */
  readonly onChanged: () => void;
}

export function KeyState({ keyspace, name, state, canWrite, onChanged }: KeyStateProps) {
  // The key's state when the editor was opened.
  const [editorBase, setEditorBase] = useState<StateFragment>();
  const [receipt, setReceipt] = useState<ReceiptFragment>();
  const { siblings, exists, inConflict } = state;
  const onDone = (result: ReceiptFragment | undefined): void => {
    setReceipt(result);
    if (result) setEditorBase(undefined);
    onChanged();
  };
  const deletion = useDeletion({ keyspace, name, state }, onDone);
  const [onlyValue = null] = siblings.map(({ json }) => json);
  return (
    <>
      <Versions {...{ keyspace, name, state, canWrite }} onDone={onDone} />
      {exists && !inConflict && !editorBase && <Value json={onlyValue} />}
      {editorBase && (
        <WriteForm
          {...{ keyspace, name, state }}
          value={initialDraft(editorBase)}
          submitLabel={editorBase.exists ? 'Save changes' : 'Save'}
          onWritten={(outcome) => onDone(outcome.receipt)}
        />
      )}
      {canWrite && (
        <p class="actions">
          <button type="button" onClick={() => setEditorBase(editorBase ? undefined : state)}>
            {editorBase ? 'Close editor' : editLabel(state)}
          </button>
          {exists && !editorBase && deletion.button}
        </p>
      )}
      {!editorBase && deletion.messages}
      <div aria-live="polite">{receipt && <Receipt receipt={receipt} operation="write" />}</div>
    </>
  );
}

/**
 * Returns the delete button and its messages. The button deletes the versions shown at the first click, even if the
 * page updates before the user confirms.
 */
function useDeletion(
  { keyspace, name: key, state }: Pick<KeyStateProps, 'keyspace' | 'name' | 'state'>,
  onDone: (receipt: ReceiptFragment | undefined) => void,
) {
  const [baseState, setBaseState] = useState<StateFragment>();
  const [survivingRevision, setSurvivingRevision] = useState<string>();
  const editor = useValueEditor((result) => {
    const isWritten = result.kind === 'written';
    setSurvivingRevision(isWritten && result.current.exists ? result.current.revision : undefined);
    onDone(isWritten ? result.receipt : undefined);
  });
  const level = keyspace.defaultWriteLevel;
  const remove = (): void => {
    editor.run({
      keyspace: keyspace.name,
      key,
      json: null,
      baseState: baseState ?? state,
      level,
    });
    setBaseState(undefined);
  };
  const button = (
    <ConfirmButton
      label="Delete"
      confirmLabel="Confirm delete"
      disabled={editor.isRunning}
      onToggle={(isConfirming) => setBaseState(isConfirming ? state : undefined)}
      onConfirm={remove}
    />
  );
  const guard = guardOf(keyspace.conflicts, level);
  const messages = (
    <>
      {baseState && state.exists && guard === 'check-key' && <RaceWarning guard={guard} />}
      {survivingRevision === state.revision && (
        <p role="status">
          The key still exists: another client wrote a newer version, which was not deleted.
        </p>
      )}
      <WriteError keyspace={keyspace.name} editor={editor} />
    </>
  );
  return { button, messages };
}

function editLabel({ exists, inConflict }: StateFragment): string {
  if (inConflict) return 'Resolve manually';
  return exists ? 'Edit' : 'Write a value';
}

/** Returns the editor's initial text: the value, or a merge of the conflicting versions. */
function initialDraft(state: StateFragment): string {
  const texts = versionsOf(state);
  return texts.length === 0 ? '' : formatJson(mergeJson(texts));
}
