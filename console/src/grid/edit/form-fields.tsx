import { creationDefault } from '../../../../src/data/models/stored-forms.ts';
import { printFieldType } from '../../../../src/data/models/field-types.ts';
import { TextField } from '../../ui/text-field.tsx';
import { UserText } from '../../ui/user-text.tsx';
import { inCurrentForm, readOnlyReason, type Column } from '../columns.ts';
import type { Source } from '../source.ts';
import { DraftField, type DraftFieldProps } from '../../data/draft-input.tsx';
import { isTimeEditor, plainText } from '../../data/drafts.ts';
import { hintOf, newFieldId, type Input, type NewField } from './row-draft.ts';

interface ColumnFieldProps extends Pick<DraftFieldProps, 'value' | 'onChange' | 'error'> {
  readonly source: Source;
  readonly input: Input;
}

export function ColumnField({ source, input, ...props }: ColumnFieldProps) {
  const { column, editor, isNew } = input;
  const { field } = column;
  if (!isNew && readOnlyReason(column))
    return (
      <DraftField
        {...props}
        readOnly
        label={<Label source={source} column={column} trait="read-only" />}
        // A select cannot be read-only, and a disabled one cannot be focused or copied.
        editor={editor.kind === 'choice' ? { kind: 'text' } : editor}
        hint={hintOf(source, input, props.value)}
      />
    );
  const fallback = isNew ? inCurrentForm(column, field && creationDefault(field)) : undefined;
  const isRequired = !!field?.isRequired && fallback === undefined && field.type.kind !== 'list';
  const placeholder = fallback === undefined ? undefined : `Default: ${plainText(fallback)}`;
  const hint = !field && props.value === '' ? '' : hintOf(source, input, props.value);
  return (
    <DraftField
      {...props}
      label={<Label source={source} column={column} trait={isRequired && 'required'} />}
      editor={editor}
      isRequired={isRequired}
      placeholder={placeholder}
      hint={isTimeEditor(editor) && placeholder ? `${hint} ${placeholder}`.trim() : hint}
    />
  );
}

interface LabelProps {
  readonly source: Source;
  readonly column: Column;
  readonly trait: 'required' | 'read-only' | false;
}

function Label({ source, column, trait }: LabelProps) {
  const { field } = column;
  const isUnique = source.indexes.some(
    ({ unique, fields }) => unique && fields.length === 1 && fields[0] === column.indexPath,
  );
  const type = field && printFieldType({ ...field, isRequired: false });
  const traits = [type, field?.merge, trait, isUnique && 'unique'].filter(Boolean);
  return (
    <>
      <UserText>{column.label}</UserText> <small>{traits.join(' · ')}</small>
    </>
  );
}

interface NewFieldsProps {
  readonly fields: readonly NewField[];
  readonly errorOf: (id: string) => string | undefined;
  readonly onChange: (fields: readonly NewField[]) => void;
}

/** Inputs for fields that an untyped keyspace has no column for yet. */
export function NewFields({ fields, errorOf, onChange }: NewFieldsProps) {
  const add = ({ currentTarget }: { currentTarget: HTMLElement }): void => {
    onChange([...fields, { name: '', draft: '' }]);
    requestAnimationFrame(() => {
      if (document.activeElement === currentTarget)
        currentTarget.previousElementSibling?.querySelector('input')?.focus();
    });
  };
  return (
    <>
      {fields.map((field, position) => (
        <div key={position} class="new-field">
          <TextField
            label="Field name"
            value={field.name}
            onChange={(name) => onChange(fields.with(position, { ...field, name }))}
          />
          <TextField
            label="Field value"
            value={field.draft}
            error={errorOf(newFieldId(position))}
            onChange={(draft) => onChange(fields.with(position, { ...field, draft }))}
          />
        </div>
      ))}
      <button type="button" onClick={add}>
        Add field
      </button>
      <p class="muted">
        <code>5</code>, <code>true</code>, <code>null</code>, lists and objects are read as JSON.
        Other text is a string, and so is <code>"5"</code>. A blank field is left out.
      </p>
    </>
  );
}
