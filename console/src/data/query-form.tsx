import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Keyspace } from '../api/models.ts';
import { fieldLabel } from '../indexes/field-paths.ts';
import { focusInvalid, TextField } from '../ui/text-field.tsx';
import { UserText } from '../ui/user-text.tsx';
import { LevelSelect } from '../write/level-select.tsx';
import { defaultRangeLevel } from '../write/levels.ts';
import {
  equalInput,
  findProblems,
  fitToFields,
  withEqual,
  type IndexQuery,
} from '../keys/index-query.ts';
import { parseScalar } from './conditions.ts';

interface QueryFormProps {
  readonly keyspace: Keyspace;
  readonly fields: readonly string[];
  /** The query in the URL. The form edits a draft of it. */
  readonly query: IndexQuery;
  readonly onRun: (query: IndexQuery) => void;
}

export function QueryForm({ keyspace, fields, query, onRun }: QueryFormProps) {
  const form = useRef<HTMLFormElement>(null);
  const [draft, setDraft] = useState(query);
  // Problems are shown only for a submitted draft, because half-typed text is often invalid.
  const [submitted, setSubmitted] = useState(query);
  useLayoutEffect(() => {
    setDraft(query);
    setSubmitted(query);
  }, [JSON.stringify(query)]);
  useLayoutEffect(() => focusInvalid(form.current), [submitted]);
  const problems = findProblems(fitToFields(submitted, fields), fields);
  const remaining = findProblems(draft, fields);
  const errorOf = (input: string): string | undefined =>
    problems.has(input) ? remaining.get(input) : undefined;
  const run = (edited: IndexQuery): void => {
    const next = fitToFields(edited, fields);
    setDraft(next);
    setSubmitted(next);
    if (findProblems(next, fields).size === 0) onRun(next);
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    run(draft);
  };
  return (
    <form ref={form} class="query-form" aria-label="Index query" onSubmit={submit}>
      <ConditionInputs {...{ fields, draft, errorOf }} onChange={setDraft} />
      <p class="muted">
        <code>5</code>, <code>true</code> and <code>null</code> are read as JSON. Other text is a
        string, and so is <code>"5"</code>.
      </p>
      <div class="query-options">
        <OrderSelect query={draft} onChange={run} />
        <LevelSelect
          keyspace={keyspace}
          operation="range"
          level={draft.level ?? defaultRangeLevel(keyspace)}
          onChange={(level) => run({ ...draft, level })}
        />
        <button class="primary">Run query</button>
      </div>
    </form>
  );
}

interface ConditionInputsProps {
  readonly fields: readonly string[];
  readonly draft: IndexQuery;
  readonly errorOf: (input: string) => string | undefined;
  readonly onChange: (draft: IndexQuery) => void;
}

function ConditionInputs({ fields, draft, errorOf, onChange }: ConditionInputsProps) {
  const bounded = fields[draft.equal.length];
  const boundProps = (input: 'from' | 'to' | 'prefix') => ({
    value: draft[input],
    error: errorOf(input),
    onChange: (text: string) => onChange({ ...draft, [input]: text }),
  });
  return (
    <div class="conditions">
      {fields.map((path, position) => (
        <TextField
          key={path}
          label={
            <>
              <UserText>{fieldLabel(path)}</UserText> equals
            </>
          }
          placeholder="any value"
          value={draft.equal[position] ?? ''}
          hint={describe(draft.equal[position] ?? '')}
          error={errorOf(equalInput(position))}
          onChange={(text) => onChange(withEqual(draft, position, text))}
        />
      ))}
      {bounded !== undefined && (
        <fieldset>
          <legend>
            Range of <UserText>{fieldLabel(bounded)}</UserText>
          </legend>
          <TextField label="From" hint={describe(draft.from)} {...boundProps('from')} />
          <TextField label="Before" hint={describe(draft.to)} {...boundProps('to')} />
          <TextField label="Starts with" {...boundProps('prefix')} />
        </fieldset>
      )}
    </div>
  );
}

/** Shows how typed text will be sent. */
function describe(text: string) {
  const scalar = parseScalar(text);
  if (text === '' || 'problem' in scalar) return undefined;
  if (scalar.type === 'null') return 'null, or a missing field';
  return (
    <>
      The {scalar.type} <UserText>{scalar.json}</UserText>
    </>
  );
}

interface OrderSelectProps {
  readonly query: IndexQuery;
  readonly onChange: (query: IndexQuery) => void;
}

function OrderSelect({ query, onChange }: OrderSelectProps) {
  return (
    <label>
      Order
      <select
        value={query.isDescending ? 'desc' : 'asc'}
        onChange={({ currentTarget }) =>
          onChange({ ...query, isDescending: currentTarget.value === 'desc' })
        }
      >
        <option value="asc">Ascending</option>
        <option value="desc">Descending</option>
      </select>
    </label>
  );
}
