import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { focusInvalid, TextField } from '../ui/text-field.tsx';
import { UserText } from '../ui/user-text.tsx';
import {
  equalInput,
  findProblems,
  fitToFields,
  parseScalar,
  withEqual,
  type Conditions,
} from './conditions.ts';

interface QueryField {
  readonly label: string;
  /** Set on the first field if the query must have a condition. */
  readonly isRequired?: boolean;
}

/** Returns a message for each invalid input, by the input's name. */
function problemsOf(draft: Conditions, fields: readonly QueryField[]): ReadonlyMap<string, string> {
  const conditions = fitToFields(draft, fields);
  const { equal, from, to, prefix } = conditions;
  if (fields[0]?.isRequired && [...equal, from, to, prefix].join('') === '')
    return new Map([[equalInput(0), 'Enter a value.']]);
  return findProblems(
    conditions,
    fields.map(({ label }) => label),
  );
}

/**
 * Edits a draft of `query`, and starts again when it or the fields change. The caller puts `inputs` in a form. `run`
 * passes a valid draft to `onRun`, or shows the problems and focuses the first one.
 */
export function useQueryForm<Query extends Conditions>(
  fields: readonly QueryField[],
  query: Query,
  onRun: (query: Query) => void,
) {
  const container = useRef<HTMLDivElement>(null);
  const [draft, setDraft] = useState(query);
  // Problems are shown only for a submitted draft, because half-typed text is often invalid.
  const [submitted, setSubmitted] = useState(query);
  useLayoutEffect(() => {
    setDraft(query);
    setSubmitted(query);
  }, [JSON.stringify([query, fields])]);
  useLayoutEffect(() => focusInvalid(container.current), [submitted]);
  // The query that the form starts with can be invalid, if it comes from a URL, but it may be blank.
  const initialFields = fields.map((field) => ({ ...field, isRequired: false }));
  const shown = problemsOf(submitted, submitted === query ? initialFields : fields);
  const remaining = problemsOf(draft, fields);
  const errorOf = (input: string): string | undefined =>
    shown.has(input) ? remaining.get(input) : undefined;
  const run = (changes?: Partial<Query>): void => {
    const next = fitToFields({ ...draft, ...changes }, fields);
    setDraft(next);
    setSubmitted(next);
    if (problemsOf(next, fields).size === 0) onRun(next);
  };

  const bounded = fields[draft.equal.length];
  const boundProps = (input: 'from' | 'to' | 'prefix') => ({
    value: draft[input],
    error: errorOf(input),
    onChange: (text: string) => setDraft({ ...draft, [input]: text }),
  });
  const inputs = (
    <>
      <div ref={container} class="conditions">
        {fields.map(({ label }, position) => (
          <Operand
            key={label}
            label={
              <>
                <UserText>{label}</UserText> equals
              </>
            }
            placeholder="any value"
            value={draft.equal[position] ?? ''}
            error={errorOf(equalInput(position))}
            onChange={(text) => setDraft(withEqual(draft, position, text))}
          />
        ))}
        {bounded && (
          <fieldset>
            <legend>
              Range of <UserText>{bounded.label}</UserText>
            </legend>
            <Operand label="From" {...boundProps('from')} />
            <Operand label="Before" {...boundProps('to')} />
            <TextField label="Starts with" {...boundProps('prefix')} />
          </fieldset>
        )}
      </div>
      <p class="muted">
        <code>5</code>, <code>true</code> and <code>null</code> are read as JSON. Other text is a
        string, and so is <code>"5"</code>. Strings are case-sensitive.
      </p>
    </>
  );
  return { draft, inputs, run };
}

interface OperandProps {
  readonly label: ComponentChildren;
  readonly placeholder?: string;
  readonly value: string;
  readonly error: string | undefined;
  readonly onChange: (text: string) => void;
}

function Operand(props: OperandProps) {
  return <TextField {...props} hint={describe(props.value)} />;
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

interface PrefixInputProps {
  readonly label: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
}

/** The only condition of a list in key order. */
export function PrefixInput({ label, value, onChange }: PrefixInputProps) {
  // `value` comes from the URL, and so lags behind typing. A render in between must not undo a keystroke.
  const [text, setText] = useState(value);
  useLayoutEffect(() => setText(value), [value]);
  const update = (next: string): void => {
    setText(next);
    onChange(next);
  };
  return (
    <label>
      {label}
      <input
        type="search"
        dir="auto"
        autocomplete="off"
        spellcheck={false}
        value={text}
        onInput={({ currentTarget }) => update(currentTarget.value)}
      />
    </label>
  );
}
