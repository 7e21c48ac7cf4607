import { useState } from 'preact/hooks';
import type { Column } from '../columns.ts';
import { editorOfType, parseDraft, plainText, type Editor } from '../../data/drafts.ts';
import { DraftField } from '../edit/form-fields.tsx';
import { ModalForm } from '../modal-form.tsx';
import type { Source } from '../source.ts';
import { withFilter, type Filter, type GridQuery, type Operator } from './grid-query.ts';
import { planQuery, problemOf } from './plan-query.ts';

export const operatorLabels: Readonly<Record<Operator, string>> = {
  eq: 'equals',
  from: 'is at least',
  to: 'is less than',
  starts: 'starts with',
};

type Condition = Operator | 'null';

const conditionLabels = { ...operatorLabels, null: 'is null or missing' };

interface FilterDialogProps {
  readonly source: Source;
  readonly columns: readonly Column[];
  readonly query: GridQuery;
  readonly onQuery: (query: GridQuery) => void;
  readonly onClose: () => void;
}

export function FilterDialog({ source, columns, query, onQuery, onClose }: FilterDialogProps) {
  const paths = columns.flatMap(({ indexPath }) => indexPath ?? []);
  const isIndexed = (path: string): boolean => {
    const probe = withFilter(
      { ...query, prefix: '', sort: undefined },
      { path, operator: 'eq', text: '0' },
    );
    return planQuery(probe, source.indexes).scan !== undefined;
  };
  const [form, setForm] = useState({
    path: paths.find(isIndexed) ?? paths[0] ?? '',
    condition: 'eq' as Condition,
    draft: '',
  });
  const [error, setError] = useState<string>();
  const { path, condition, draft } = form;
  const editor = operandEditor(
    source,
    columns.find(({ indexPath }) => indexPath === path),
  );
  const update = (changes: Partial<typeof form>): void => {
    setForm({ ...form, ...changes });
    setError(undefined);
  };
  const apply = (): void => {
    const filter = toFilter(form, editor);
    if (typeof filter === 'string') return setError(filter);
    onQuery(withFilter(query, filter));
    onClose();
  };
  const options = columns.flatMap(({ indexPath, label }) => {
    if (indexPath === undefined) return [];
    const name = indexPath.endsWith('/*') ? `any item of ${label}` : label;
    return [[indexPath, isIndexed(indexPath) ? name : `${name} (no index)`] as const];
  });
  return (
    <ModalForm title="Add filter" submitLabel="Apply filter" onSubmit={apply} onClose={onClose}>
      <Choice
        label="Field"
        value={path}
        options={options}
        onChange={(next) => update({ path: next, condition: 'eq', draft: '' })}
      />
      <Choice
        label="Condition"
        value={condition}
        options={conditionsFor(editor)}
        onChange={(next) => update({ condition: next as Condition })}
      />
      {condition !== 'null' && (
        <DraftField
          {...{ label: 'Value', editor, error, value: draft }}
          hint={condition === 'starts' ? '' : (hints[editor.kind] ?? '')}
          onChange={(text) => update({ draft: text })}
        />
      )}
    </ModalForm>
  );
}

const hints: Readonly<Partial<Record<Editor['kind'], string>>> = {
  any: '5 is a number and "5" is a string. Strings are case-sensitive.',
  text: 'Case-sensitive.',
  date: 'In UTC.',
};

/** A list is filtered by its items. */
function operandEditor({ model }: Source, column: Column | undefined): Editor {
  if (!model || !column?.field) return { kind: 'any' };
  const editor = editorOfType(column.field.type, model.shape);
  return editor.kind === 'lines' ? editor.item : editor;
}

function conditionsFor({ kind }: Editor) {
  const isText = kind === 'any' || kind === 'text';
  return Object.entries(conditionLabels).filter(([name]) =>
    name === 'starts' ? isText : kind !== 'choice' || name === 'eq' || name === 'null',
  );
}

/** Returns the filter, or the problem with its operand. */
function toFilter(
  { path, condition, draft }: { path: string; condition: Condition; draft: string },
  editor: Editor,
): Filter | string {
  if (condition === 'null') return { path, operator: 'eq', text: 'null' };
  const parsed = condition === 'starts' ? { json: draft || undefined } : parseDraft(editor, draft);
  if ('problem' in parsed) return parsed.problem;
  if (parsed.json === undefined) return 'Enter a value.';
  const text = condition === 'starts' ? draft : plainText(parsed.json);
  const filter = { path, operator: condition, text };
  return problemOf(filter) ?? filter;
}

interface ChoiceProps {
  readonly label: string;
  readonly value: string;
  readonly options: readonly (readonly [value: string, label: string])[];
  readonly onChange: (value: string) => void;
}

function Choice({ label, value, options, onChange }: ChoiceProps) {
  return (
    <label>
      {label}
      <select value={value} onChange={({ currentTarget }) => onChange(currentTarget.value)}>
        {options.map(([option, text]) => (
          <option key={option} value={option}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}
