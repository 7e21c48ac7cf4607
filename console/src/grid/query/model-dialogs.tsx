import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { DraftField } from '../../data/draft-input.tsx';
import { focusInvalid } from '../../ui/text-field.tsx';
import { ModalForm } from '../modal-form.tsx';
import {
  caseHintOf,
  conditionsOf,
  firstCondition,
  readFilter,
  type Condition,
} from './filter-draft.ts';
import { takesList, withModelFilter, type GridQuery } from './grid-query.ts';
import type { ModelField } from './model-fields.ts';

interface DialogProps {
  readonly fields: readonly ModelField[];
  readonly query: GridQuery;
  readonly onQuery: (query: GridQuery) => void;
  readonly onClose: () => void;
}

/** Adds one condition on a field of a model, with the operators and the input that fit its type. */
export function ModelFilterDialog({ fields, query, onQuery, onClose }: DialogProps) {
  const container = useRef<HTMLDivElement>(null);
  const [path, setPath] = useState<string>();
  const [label, setLabel] = useState<string>();
  const [draft, setDraft] = useState('');
  const [ignoresCase, setIgnoresCase] = useState(false);
  const [refusal, setRefusal] = useState<{ readonly problem: string }>();
  useLayoutEffect(() => focusInvalid(container.current), [refusal]);
  const offered = fields.filter((each) => conditionsOf(each).length > 0);
  const field = offered.find((each) => each.path === path) ?? offered[0];
  const conditions = field ? conditionsOf(field) : [];
  const condition =
    conditions.find((each) => each.label === label) ?? (field && firstCondition(field));
  if (!field || !condition) return null;
  const edit = (text: string): void => {
    setDraft(text);
    setRefusal(undefined);
  };
  const chooseField = (next: string): void => {
    setPath(next);
    setLabel(undefined);
    edit('');
  };
  const chooseCondition = (next: string): void => {
    setLabel(next);
    const { operator = 'eq' } = conditions.find((each) => each.label === next) ?? {};
    edit(takesList(operator) === takesList(condition.operator) ? draft : '');
  };
  const asksCase = field.canIgnoreCase && !caseHintOf(field, condition) && !condition.isNullTest;
  const submit = (): void => {
    const filter = readFilter(field, condition, draft);
    if ('problem' in filter) return setRefusal(filter);
    onQuery(withModelFilter(query, asksCase && ignoresCase ? { ...filter, ignoresCase } : filter));
    onClose();
  };
  return (
    <ModalForm title="Add filter" submitLabel="Apply filter" onSubmit={submit} onClose={onClose}>
      <FieldSelect fields={offered} path={field.path} onChange={chooseField} />
      <label>
        Condition
        <select
          value={condition.label}
          onChange={({ currentTarget }) => chooseCondition(currentTarget.value)}
        >
          {conditions.map((each) => (
            <option key={each.label}>{each.label}</option>
          ))}
        </select>
      </label>
      {!condition.isNullTest && (
        <div ref={container} class="conditions">
          <Operand {...{ field, condition, draft }} error={refusal?.problem} onChange={edit} />
        </div>
      )}
      {asksCase && <Check label="Ignore case" isChecked={ignoresCase} onChange={setIgnoresCase} />}
    </ModalForm>
  );
}

/** Sorts by any field, including those of embedded types, which have no column of their own. */
export function ModelSortDialog({ fields, query, onQuery, onClose }: DialogProps) {
  const sortable = fields.filter(({ isSortable }) => isSortable);
  const [path, setPath] = useState(
    sortable.find((each) => each.path === query.sort)?.path ?? '/id',
  );
  const [isDescending, setDescending] = useState(query.isDescending);
  const submit = (): void => {
    onQuery({ ...query, sort: path === '/id' ? undefined : path, isDescending });
    onClose();
  };
  return (
    <ModalForm title="Sort" submitLabel="Apply sort order" onSubmit={submit} onClose={onClose}>
      <FieldSelect fields={sortable} path={path} onChange={setPath} />
      <Check label="Descending" isChecked={isDescending} onChange={setDescending} />
    </ModalForm>
  );
}

interface FieldSelectProps {
  readonly fields: readonly ModelField[];
  readonly path: string;
  readonly onChange: (path: string) => void;
}

function FieldSelect({ fields, path, onChange }: FieldSelectProps) {
  return (
    <label>
      Field
      <select value={path} onChange={({ currentTarget }) => onChange(currentTarget.value)}>
        {fields.map((field) => (
          <option key={field.path} value={field.path}>
            {field.names.join('.')}
          </option>
        ))}
      </select>
    </label>
  );
}

interface OperandProps {
  readonly field: ModelField;
  readonly condition: Condition;
  /** Several values are on a line each. */
  readonly draft: string;
  readonly error: string | undefined;
  readonly onChange: (draft: string) => void;
}

function Operand({ field, condition, draft, error, onChange }: OperandProps) {
  const { editor } = field;
  const input = { value: draft, error, onChange };
  const hint = editor.kind === 'date' ? 'In UTC.' : caseHintOf(field, condition);
  if (!takesList(condition.operator))
    return <DraftField {...input} label="Value" editor={editor} hint={hint} />;
  if (editor.kind !== 'choice') {
    const lines = { kind: 'lines', item: editor } as const;
    return <DraftField {...input} label="Values" editor={lines} hint={`One per line. ${hint}`} />;
  }
  const chosen = draft.split('\n');
  const toggle = (option: string, isOn: boolean): void =>
    onChange(
      editor.options.filter((each) => (each === option ? isOn : chosen.includes(each))).join('\n'),
    );
  return (
    <fieldset>
      <legend>Values</legend>
      {editor.options.map((option) => (
        <Check
          key={option}
          label={option}
          isChecked={chosen.includes(option)}
          onChange={(isOn) => toggle(option, isOn)}
        />
      ))}
      {error !== undefined && (
        <p class="error-text" role="alert">
          {error}
        </p>
      )}
    </fieldset>
  );
}

interface CheckProps {
  readonly label: string;
  readonly isChecked: boolean;
  readonly onChange: (isChecked: boolean) => void;
}

function Check({ label, isChecked, onChange }: CheckProps) {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={isChecked}
        onChange={({ currentTarget }) => onChange(currentTarget.checked)}
      />
      {label}
    </label>
  );
}
