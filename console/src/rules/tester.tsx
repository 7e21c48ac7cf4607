import { useState } from 'preact/hooks';
import { request } from '../api/client.ts';
import {
  CheckAccessDocument,
  type AccessOperation,
  type CheckAccessQuery,
} from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { IdentityFields } from '../view-as/identity-fields.tsx';
import { lastIdentity, parseIdentity } from '../view-as/identity.ts';
import { validateValue } from '../write/value-field.tsx';
import { KeyField } from '../write/write-form.tsx';
import { CheckResult } from './check-result.tsx';
import { operations, toInput, type Rule } from './rule.ts';

interface TesterProps {
  readonly keyspace: string;
  readonly rules: readonly Rule[];
  /** Handles an error about one of the rules, and rethrows any other. */
  readonly onError: (error: unknown) => void;
}

interface Checked {
  /** The serialized variables, which show whether the result still matches the form and the draft. */
  readonly fingerprint: string;
  readonly result: CheckAccessQuery['checkAccess'];
}

export function Tester({ keyspace, rules, onError }: TesterProps) {
  const [identity, setIdentity] = useState(lastIdentity.current);
  const [key, setKey] = useState('');
  const [operation, setOperation] = useState<AccessOperation>('READ');
  const [value, setValue] = useState('');
  const [checked, setChecked] = useState<Checked>();
  const isWrite = operation === 'CREATE' || operation === 'UPDATE';
  const json = isWrite && value.trim() !== '' ? value.trim() : undefined;
  const valueProblem = json === undefined ? undefined : validateValue(json, false);
  const parsed = parseIdentity(identity);
  const claimsJson = 'json' in parsed ? parsed.json : undefined;
  const variables = { keyspace, key, operation, claimsJson, json, rules: rules.map(toInput) };
  const fingerprint = JSON.stringify(variables);
  const check = useAction('check access', async () => {
    lastIdentity.current = identity;
    setChecked(undefined);
    const data = await request(CheckAccessDocument, variables).catch(onError);
    if (data) setChecked({ fingerprint, result: data.checkAccess });
  });
  const submit = (event: Event): void => {
    event.preventDefault();
    void check.run();
  };
  return (
    <section class="tester" aria-labelledby="tester-title">
      <h2 id="tester-title">Test the draft</h2>
      <p class="muted">Checks a request against the draft and stored data. Writes nothing.</p>
      <form onSubmit={submit}>
        <KeyField value={key} onChange={setKey} />
        <OperationSelect operation={operation} onChange={setOperation} />
        {isWrite && <NewValueField text={value} problem={valueProblem} onChange={setValue} />}
        <IdentityFields identity={identity} allowsVisitor onChange={setIdentity} />
        <p class="actions">
          <button disabled={'problem' in parsed || valueProblem !== undefined}>Check access</button>
        </p>
      </form>
      {check.error && <ErrorMessage error={check.error} />}
      <div aria-live="polite">
        {checked && (
          <CheckResult result={checked.result} isStale={checked.fingerprint !== fingerprint} />
        )}
      </div>
    </section>
  );
}

interface OperationSelectProps {
  readonly operation: AccessOperation;
  readonly onChange: (operation: AccessOperation) => void;
}

function OperationSelect({ operation, onChange }: OperationSelectProps) {
  return (
    <label>
      Operation
      <select
        value={operation}
        onChange={({ currentTarget }) => onChange(currentTarget.value as AccessOperation)}
      >
        {operations.map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    </label>
  );
}

interface NewValueFieldProps {
  readonly text: string;
  readonly problem: string | undefined;
  readonly onChange: (text: string) => void;
}

function NewValueField({ text, problem, onChange }: NewValueFieldProps) {
  return (
    <div class="field">
      <label>
        New value (JSON)
        <textarea
          rows={3}
          spellcheck={false}
          value={text}
          aria-describedby="new-value-help"
          aria-invalid={problem !== undefined}
          onInput={({ currentTarget }) => onChange(currentTarget.value)}
        />
      </label>
      <p id="new-value-help" class={problem === undefined ? 'muted' : 'error-text'}>
        {problem ?? 'The value after the write. Rules see it as newValue.'}
      </p>
    </div>
  );
}
