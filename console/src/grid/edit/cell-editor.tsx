import { createPortal } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { StateFragment } from '../../api/operations.generated.ts';
import type { Row } from '../../data/paged-list.ts';
import { versionsOf } from '../../data/versions.ts';
import { UserText } from '../../ui/user-text.tsx';
import { RaceWarning } from '../../write/concurrent-writes.tsx';
import { guardOf } from '../../data/guard.ts';
import type { Column } from '../columns.ts';
import { writeLevelOf, type Source } from '../source.ts';
import { DraftInput, submitOnEnter } from '../../data/draft-input.tsx';
import { fieldErrors } from './field-errors.ts';
import { hintOf, inputOf, readForm } from './row-draft.ts';
import type { Saved } from './save-row.ts';
import { newestState, useRowWrite } from './use-row-write.ts';
import { RowChange, RowFailure } from './write-notices.tsx';

interface CellEditorProps {
  readonly source: Source;
  readonly column: Column;
  /** The row as it was when the edit began. */
  readonly row: Row;
  /** The row's latest state, or undefined if it has left the page. */
  readonly live: StateFragment | undefined;
  /** The element below the grid that shows the edit's messages, for which a cell has no room. */
  readonly panel: HTMLElement | null;
  /** Reports whether closing the editor would lose typed text. */
  readonly onDirty: (isDirty: boolean) => void;
  readonly onSaved: (saved: Saved) => void;
  readonly onClose: () => void;
}

function useCellDraft({ source, column, row, onDirty, onSaved, onClose }: CellEditorProps) {
  const [input] = useState(() => inputOf(source, column, versionsOf(row.current)[0]));
  const [draft, setDraft] = useState(input.initial);
  const [submitted, setSubmitted] = useState<string>();
  const write = useRowWrite(source, onSaved);
  const { changes, problems } = readForm([input], new Map([[column.path, draft]]));
  const refused = write.error && fieldErrors(write.error, source).get(column.path);
  const save = (base: StateFragment): void => {
    setSubmitted(draft);
    if (problems.size > 0) return;
    if (changes.size === 0) onClose();
    else write.run({ key: row.key, base, changes });
  };
  const onChange = (text: string): void => {
    if (write.isRunning) return;
    setDraft(text);
    onDirty(text !== input.initial);
  };
  const error = submitted === draft ? (problems.get(column.path) ?? refused) : undefined;
  return { input, draft, onChange, changes, error, isAtField: refused !== undefined, write, save };
}

/** Edits one cell in place. Enter saves and Escape cancels; nothing else closes an editor that has typed text. */
export function CellEditor(props: CellEditorProps) {
  const { source, column, row, live, panel, onClose } = props;
  const { input, draft, onChange, changes, error, isAtField, write, save } = useCellDraft(props);
  const form = useRef<HTMLFormElement>(null);
  const helpId = useId();
  useLayoutEffect(() => focusControl(form.current), []);
  const newest = newestState(row.current, live, write);
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Escape') submitOnEnter(event);
    else if (!write.isRunning && !event.isComposing) onClose();
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    save(row.current);
  };
  const messages = (
    <>
      <EditSummary
        {...props}
        isRunning={write.isRunning}
        onSave={() => form.current?.requestSubmit()}
      />
      <p
        id={helpId}
        key={error}
        class={error ? 'error-text' : 'muted'}
        role={error ? 'alert' : undefined}
      >
        {error ?? hintOf(source, input, draft)}
      </p>
      <RowChange
        {...{ source, newest, changes, name: row.key, base: row.current, columns: [column] }}
        onReplace={() => save(newest)}
      />
      <RowFailure {...{ source, write, isAtField }} />
      <RaceWarning guard={guardOf(source.keyspace.conflicts, writeLevelOf(source.keyspace))} />
    </>
  );
  return (
    <>
      <form ref={form} class="cell-editor" onSubmit={submit} onKeyDown={onKeyDown}>
        <DraftInput
          {...{ editor: input.editor, value: draft, onChange, readOnly: write.isRunning }}
          aria-label={`${column.label} of ${row.key}`}
          aria-describedby={helpId}
          aria-invalid={error !== undefined}
        />
      </form>
      {panel && createPortal(messages, panel)}
    </>
  );
}

function focusControl(form: HTMLFormElement | null): void {
  const control = form?.querySelector<HTMLElement>('textarea, input, select');
  control?.focus();
  if (control instanceof HTMLTextAreaElement) control.select();
}

interface EditSummaryProps extends CellEditorProps {
  readonly isRunning: boolean;
  readonly onSave: () => void;
}

function EditSummary({ column, row, live, isRunning, onSave, onClose }: EditSummaryProps) {
  return (
    <div class="edit-summary">
      <p>
        Editing{' '}
        <b>
          <UserText>{column.label}</UserText>
        </b>{' '}
        of{' '}
        <b>
          <UserText>{row.key}</UserText>
        </b>
        . <span role="status">{!live && 'The row is no longer on this page.'}</span>
      </p>
      <span class="actions">
        <button type="button" class="primary" aria-disabled={isRunning} onClick={onSave}>
          {isRunning ? 'Saving…' : 'Save'}
        </button>
        <button type="button" aria-disabled={isRunning} onClick={() => isRunning || onClose()}>
          Cancel
        </button>
      </span>
    </div>
  );
}
