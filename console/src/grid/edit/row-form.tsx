import { useLayoutEffect, useState } from 'preact/hooks';
import { isObject, versionsOf } from '../../data/versions.ts';
import { focusInvalid, TextField } from '../../ui/text-field.tsx';
import { UserText } from '../../ui/user-text.tsx';
import { appliesTo, type Column } from '../columns.ts';
import { ModalForm } from '../modal-form.tsx';
import { keyInput } from './field-errors.ts';
import { ColumnField, NewFields } from './form-fields.tsx';
import { isSetByGateway, type NewField } from './row-draft.ts';
import { useRowDraft, type RowEditProps } from './use-row-draft.ts';
import { DraftNotices } from './write-notices.tsx';

/** Adds or edits a whole row. A model's fields get inputs of their types. */
export function RowForm(props: RowEditProps & { readonly columns: readonly Column[] }) {
  const { source, row, onClose } = props;
  const { model } = source;
  const [stored] = row ? versionsOf(row.current) : [];
  const filledIn = row ? [] : props.columns.filter((column) => isSetByGateway(source, column));
  const columns = props.columns.filter(
    (column) =>
      !column.isNested &&
      !filledIn.includes(column) &&
      (stored === undefined || appliesTo(column, stored)),
  );
  const [newFields, setNewFields] = useState<readonly NewField[]>(
    columns.length === 0 ? [{ name: '', draft: '' }] : [],
  );
  const draft = useRowDraft(props, columns, newFields);
  const { inputs, bind, editor, hasKeyInput } = draft;
  useLayoutEffect(
    () => focusInvalid(document.querySelector('dialog[open] form')),
    [draft.submitted, editor.error, editor.rejection],
  );
  const title = row ? (
    <>
      Edit <UserText>{row.key}</UserText>
    </>
  ) : (
    `New ${model?.name ?? 'row'}`
  );
  return (
    <ModalForm
      title={title}
      submitLabel={editor.isRunning ? 'Saving…' : 'Save'}
      isRunning={editor.isRunning}
      onSubmit={() => draft.save()}
      onClose={onClose}
    >
      {hasKeyInput && (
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
      {!row && <GatewayNote columns={filledIn} setsId={!hasKeyInput} />}
      {!model && isObject(stored ?? '{}') && (
        <NewFields fields={newFields} errorOf={draft.errorOf} onChange={setNewFields} />
      )}
      <DraftNotices source={source} row={row} draft={draft} />
    </ModalForm>
  );
}

/** Names what a new row gets from the gateway, and so has no input. */
function GatewayNote({ columns, setsId }: { columns: readonly Column[]; setsId: boolean }) {
  const names = [...(setsId ? ['the ID'] : []), ...columns.map(({ label }) => label)];
  if (names.length === 0) return null;
  return <p class="muted">The gateway sets {new Intl.ListFormat('en').format(names)}.</p>;
}
