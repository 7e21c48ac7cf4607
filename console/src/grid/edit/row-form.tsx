import { useLayoutEffect, useState } from 'preact/hooks';
import type { StateFragment } from '../../api/operations.generated.ts';
import type { Row } from '../../data/paged-list.ts';
import { isObject, versionsOf } from '../../data/versions.ts';
import { focusInvalid, TextField } from '../../ui/text-field.tsx';
import { UserText } from '../../ui/user-text.tsx';
import { RaceWarning } from '../../write/concurrent-writes.tsx';
import { guardOf } from '../../data/guard.ts';
import { appliesTo, type Column } from '../columns.ts';
import { ModalForm } from '../modal-form.tsx';
import { writeLevelOf, type Source } from '../source.ts';
import { fieldErrors, keyInput } from './field-errors.ts';
import { ColumnField, NewFields } from './form-fields.tsx';
import { inputOf, readForm, type NewField } from './row-draft.ts';
import type { Saved } from './save-row.ts';
import { newestState, useRowWrite, type RowWrite } from './use-row-write.ts';
import { RowChange, RowFailure } from './write-notices.tsx';

interface RowFormProps {
  readonly source: Source;
  readonly columns: readonly Column[];
  /** The row as it was when the form opened. Undefined adds a row. */
  readonly row: Row | undefined;
  readonly live: StateFragment | undefined;
  readonly onSaved: (saved: Saved) => void;
  readonly onClose: () => void;
}

function useRowForm({ source, columns, row, onSaved, onClose }: RowFormProps) {
  const [stored] = row ? versionsOf(row.current) : [];
  const [inputs] = useState(() =>
    columns
      .filter((column) => !column.isNested && (stored === undefined || appliesTo(column, stored)))
      .map((column) => inputOf(source, column, stored)),
  );
  const [drafts, setDrafts] = useState<ReadonlyMap<string, string>>(new Map());
  const [newFields, setNewFields] = useState<readonly NewField[]>(
    inputs.length === 0 ? [{ name: '', draft: '' }] : [],
  );
  // Problems are shown only after a submission, because half-typed text is often invalid.
  const [submitted, setSubmitted] = useState<{ readonly drafts: typeof drafts }>();
  const write = useRowWrite(source, onSaved);
  const key = row?.key ?? drafts.get(keyInput) ?? '';
  const { changes, problems } = readForm(inputs, drafts, newFields);
  const missingKey = key === '' && !source.model ? 'Enter a key.' : undefined;
  const refused = refusalsOf(write, source);
  const errorOf = (id: string): string | undefined =>
    submitted &&
    ((id === keyInput ? missingKey : problems.get(id)) ??
      (submitted.drafts.get(id) === drafts.get(id) ? refused.get(id) : undefined));
  useLayoutEffect(
    () => focusInvalid(document.querySelector('dialog[open] form')),
    [submitted, write.error, write.rejection],
  );
  const save = (base: StateFragment | undefined): void => {
    setSubmitted({ drafts });
    if (problems.size > 0 || missingKey) return;
    if (row && changes.size === 0) onClose();
    else write.run({ key, base, changes });
  };
  const bind = (id: string, initial = '') => ({
    value: drafts.get(id) ?? initial,
    error: errorOf(id),
    onChange: (text: string) => setDrafts((previous) => new Map(previous).set(id, text)),
  });
  const ids = [...(row ? [] : [keyInput]), ...inputs.map(({ column }) => column.path)];
  const isAtField = ids.some((id) => refused.has(id));
  const hasFields = !source.model && isObject(stored ?? '{}');
  const extra = hasFields && { fields: newFields, errorOf, onChange: setNewFields };
  return { inputs, bind, extra, changes, write, isAtField, save };
}

function refusalsOf({ error, rejection, lastEdit }: RowWrite, source: Source) {
  if (rejection && !rejection.isUncertain && !lastEdit?.base)
    return new Map([[keyInput, `A row with this ${source.model ? 'ID' : 'key'} already exists.`]]);
  return error ? fieldErrors(error, source) : new Map<string, string>();
}

/** Adds or edits a whole row. A model's fields get inputs of their types. */
export function RowForm(props: RowFormProps) {
  const { source, columns, row, live, onClose } = props;
  const { keyspace, model } = source;
  const { inputs, bind, extra, changes, write, isAtField, save } = useRowForm(props);
  const newest = row && newestState(row.current, live, write);
  const title = row ? (
    <>
      Edit <UserText>{row.key}</UserText>
    </>
  ) : (
    `New ${model?.name ?? 'row'}`
  );
  return (
    <ModalForm
      {...{ title, onClose, isRunning: write.isRunning }}
      submitLabel={write.isRunning ? 'Saving…' : 'Save'}
      onSubmit={() => save(row?.current)}
    >
      {!row && (
        <TextField
          label={model ? 'ID' : 'Key'}
          placeholder={model ? 'Generated if left blank' : ''}
          {...bind(keyInput)}
        />
      )}
      {inputs.map((input) => (
        <ColumnField
          key={input.column.path}
          {...{ source, input }}
          {...bind(input.column.path, input.initial)}
        />
      ))}
      {extra && <NewFields {...extra} />}
      {row && newest && (
        <RowChange
          {...{ source, columns, newest, changes, name: row.key, base: row.current }}
          onReplace={() => save(newest)}
        />
      )}
      <RowFailure {...{ source, write, isAtField }} />
      <RaceWarning guard={guardOf(keyspace.conflicts, writeLevelOf(keyspace))} />
    </ModalForm>
  );
}
