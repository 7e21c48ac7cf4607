import { createPortal } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { DraftInput, submitOnEnter } from '../../data/draft-input.tsx';
import type { Row } from '../../data/paged-list.ts';
import { UserText } from '../../ui/user-text.tsx';
import type { Column } from '../columns.ts';
import { hintOf } from './row-draft.ts';
import { useRowDraft, type RowEditProps } from './use-row-draft.ts';
import { DraftNotices } from './write-notices.tsx';

interface CellEditorProps extends RowEditProps {
  readonly row: Row;
  readonly column: Column;
  /** The element below the grid that shows the edit's messages, for which a cell has no room. */
  readonly panel: HTMLElement | null;
  /** Reports whether closing the editor would lose typed text. */
  readonly onDirty: (isDirty: boolean) => void;
}

/** Edits one cell in place. Enter saves and Escape cancels; nothing else closes an editor that has typed text. */
export function CellEditor(props: CellEditorProps) {
  const { source, column, row, panel, onDirty, onClose } = props;
  const draft = useRowDraft(props, [column]);
  const form = useRef<HTMLFormElement>(null);
  const helpId = useId();
  useLayoutEffect(() => focusControl(form.current), []);
  const [input] = draft.inputs;
  if (!input) return null;
  const { isRunning } = draft.editor;
  const { value, error, onChange } = draft.bind(column.path, input.initial);
  const onInput = (text: string): void => {
    if (isRunning) return;
    onChange(text);
    onDirty(text !== input.initial);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Escape') submitOnEnter(event);
    else if (!isRunning && !event.isComposing) onClose();
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    draft.save();
  };
  const messages = (
    <>
      <EditSummary {...props} isRunning={isRunning} onSave={() => form.current?.requestSubmit()} />
      <p
        id={helpId}
        key={error}
        class={error ? 'error-text' : 'muted'}
        role={error ? 'alert' : undefined}
      >
        {error ?? hintOf(source, input, value)}
      </p>
      <DraftNotices source={source} row={row} draft={draft} />
    </>
  );
  return (
    <>
      <form ref={form} class="cell-editor" onSubmit={submit} onKeyDown={onKeyDown}>
        <DraftInput
          editor={input.editor}
          value={value}
          onChange={onInput}
          readOnly={isRunning}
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
