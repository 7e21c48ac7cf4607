import { useState } from 'preact/hooks';
import type { StateFragment } from '../../api/operations.generated.ts';
import { newestState, type EditorState } from '../../data/editor.ts';
import type { Row } from '../../data/paged-list.ts';
import { versionsOf } from '../../data/versions.ts';
import type { Column } from '../columns.ts';
import type { Source } from '../source.ts';
import { fieldErrors, keyInput } from './field-errors.ts';
import type { RecordEdit } from './record-mutation.ts';
import { inputOf, readForm, type NewField } from './row-draft.ts';
import { useRowEditor, type Saved } from './save-row.ts';

export interface RowEditProps {
  readonly source: Source;
  /** The row as it was when the edit began. Undefined adds a row. */
  readonly row: Row | undefined;
  /** The row's latest state, or undefined if it has left the page. */
  readonly live: StateFragment | undefined;
  readonly onSaved: (saved: Saved) => void;
  readonly onClose: () => void;
}

export type RowDraft = ReturnType<typeof useRowDraft>;

/** Holds the text typed for some columns of a row, and saves it. A cell is a draft with one column. */
export function useRowDraft(
  { source, row, live, onSaved, onClose }: RowEditProps,
  columns: readonly Column[],
  newFields: readonly NewField[] = [],
) {
  const [inputs] = useState(() =>
    columns.map((column) => inputOf(source, column, row && versionsOf(row.current)[0])),
  );
  const [drafts, setDrafts] = useState<ReadonlyMap<string, string>>(new Map());
  // Problems are shown only after a submission, because half-typed text is often invalid.
  const [submitted, setSubmitted] = useState<{ readonly drafts: typeof drafts }>();
  const editor = useRowEditor(source, onSaved);
  const key = row?.key ?? drafts.get(keyInput) ?? '';
  const { changes, problems } = readForm(inputs, drafts, newFields);
  const missingKey = key === '' && !source.model ? 'Enter a key.' : undefined;
  const refused = refusalsOf(editor, source);
  const errorOf = (id: string): string | undefined =>
    submitted &&
    ((id === keyInput ? missingKey : problems.get(id)) ??
      (submitted.drafts.get(id) === drafts.get(id) ? refused.get(id) : undefined));
  /** Saves the draft over `base`, which is a newer state only if the user has accepted it. */
  const save = (base = row?.current): void => {
    setSubmitted({ drafts });
    if (problems.size > 0 || missingKey) return;
    if (row && changes.size === 0) onClose();
    else editor.run({ key, base, changes });
  };
  const bind = (id: string, initial = '') => ({
    value: drafts.get(id) ?? initial,
    error: errorOf(id),
    onChange: (text: string) => setDrafts((previous) => new Map(previous).set(id, text)),
  });
  const hasKeyInput = !row && !source.model?.shape.isGenerated;
  const ids = [...(hasKeyInput ? [keyInput] : []), ...inputs.map(({ column }) => column.path)];
  const isErrorAtField = isShownAtFields(editor, refused, ids);
  const newest = row && newestState(editor.rejection?.current ?? row.current, live);
  return {
    inputs,
    hasKeyInput,
    bind,
    errorOf,
    submitted,
    changes,
    newest,
    editor,
    isErrorAtField,
    save,
  };
}

function refusalsOf({ error, rejection, lastEdit }: EditorState<RecordEdit>, source: Source) {
  if (rejection && !rejection.isUncertain && !lastEdit?.base)
    return new Map([[keyInput, `A row with this ${source.model ? 'ID' : 'key'} already exists.`]]);
  return error ? fieldErrors(error, source) : new Map<string, string>();
}

/** The fields of a unique index share one message, but each failed check has its own. */
function isShownAtFields(
  { error }: EditorState<RecordEdit>,
  refused: ReadonlyMap<string, string>,
  ids: readonly string[],
): boolean {
  const shown = ids.filter((id) => refused.has(id)).length;
  if (!error || shown === 0) return false;
  return shown === refused.size || ['UNIQUE_VIOLATION', 'CONFLICT'].includes(error.code);
}
