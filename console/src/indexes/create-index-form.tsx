import { useId, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { request } from '../api/client.ts';
import { CreateIndexDocument, SampleValuesDocument } from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { useQuery } from '../api/use-query.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { focusInvalid, TextField } from '../ui/text-field.tsx';
import { suggestPaths, toPath, wholeValue } from './field-paths.ts';
import { refusedInput, type IndexInputId } from './index-error.ts';

const maxFields = 8;

interface Draft {
  readonly name: string;
  readonly fields: readonly string[];
  readonly unique: boolean;
}

interface CreateIndexFormProps {
  readonly keyspace: string;
  readonly onCreated: (name: string) => void;
  readonly onCancel: () => void;
}

export function CreateIndexForm({ keyspace, onCreated, onCancel }: CreateIndexFormProps) {
  const form = useRef<HTMLFormElement>(null);
  const [draft, setDraft] = useState<Draft>({ name: '', fields: [''], unique: false });
  const [sent, setSent] = useState(draft);
  const create = useAction('create the index', async () => {
    setSent(draft);
    const input = { ...draft, fields: draft.fields.map(toPath) };
    await request(CreateIndexDocument, { keyspace, input });
    onCreated(draft.name);
  });
  const { error } = create;
  const refused = error && refusedInput(error, sent.fields.map(toPath));
  const errorOf = (id: IndexInputId): string | undefined =>
    id === refused && textOf(draft, id) === textOf(sent, id) ? error?.message : undefined;
  useLayoutEffect(() => form.current?.querySelector('input')?.focus(), []);
  useLayoutEffect(() => focusInvalid(form.current), [error]);
  const submit = (event: Event): void => {
    event.preventDefault();
    void create.run();
  };
  return (
    <form ref={form} class="index-form" aria-labelledby="new-index-title" onSubmit={submit}>
      <h2 id="new-index-title">New index</h2>
      <TextField
        label="Name"
        required
        value={draft.name}
        error={errorOf('name')}
        onChange={(name) => setDraft({ ...draft, name })}
      />
      <FieldList
        keyspace={keyspace}
        fields={draft.fields}
        errorOf={errorOf}
        onChange={(fields) => setDraft({ ...draft, fields })}
      />
      <UniqueField isUnique={draft.unique} onChange={(unique) => setDraft({ ...draft, unique })} />
      {error && refused === undefined && <ErrorMessage error={error} />}
      <p class="actions">
        <button class="primary" aria-disabled={create.isRunning}>
          {create.isRunning ? 'Creating…' : 'Create index'}
        </button>
        <button type="button" class="quiet" onClick={onCancel}>
          Cancel
        </button>
      </p>
    </form>
  );
}

function textOf({ name, fields }: Draft, id: IndexInputId): string | undefined {
  return id === 'name' ? name : fields[id];
}

interface UniqueFieldProps {
  readonly isUnique: boolean;
  readonly onChange: (isUnique: boolean) => void;
}

function UniqueField({ isUnique, onChange }: UniqueFieldProps) {
  const helpId = useId();
  return (
    <div class="field">
      <label class="check">
        <input
          type="checkbox"
          aria-describedby={helpId}
          checked={isUnique}
          onChange={({ currentTarget }) => onChange(currentTarget.checked)}
        />
        Unique
      </label>
      <small id={helpId} class="muted">
        Rejects a write that would give two keys the same values. The keyspace must use LEADER
        replication or the minimum write level LINEARIZABLE.
      </small>
    </div>
  );
}

interface FieldListProps {
  readonly keyspace: string;
  readonly fields: readonly string[];
  readonly errorOf: (position: number) => string | undefined;
  readonly onChange: (fields: readonly string[]) => void;
}

function FieldList({ keyspace, fields, errorOf, onChange }: FieldListProps) {
  const suggestionsId = useId();
  const fieldset = useRef<HTMLFieldSetElement>(null);
  const [focused, setFocused] = useState<{ readonly position: number }>();
  useLayoutEffect(() => {
    if (focused) fieldset.current?.querySelectorAll('input')[focused.position]?.focus();
  }, [focused]);
  const rearrange = (next: readonly string[], position: number): void => {
    onChange(next);
    setFocused({ position });
  };
  return (
    <fieldset ref={fieldset}>
      <legend>Fields, in sort order</legend>
      <p class="muted">
        Each field is a JSON Pointer, such as <code>/address/city</code>, <code>/tags/*</code> for
        the elements of a list, or <code>{wholeValue}</code> for the whole value. Put the fields
        that you match exactly first.
      </p>
      {fields.map((path, position) => (
        <div key={position} class="index-field">
          <TextField
            label={`Field ${position + 1}`}
            required
            list={suggestionsId}
            value={path}
            error={errorOf(position)}
            onChange={(text) => onChange(fields.with(position, text))}
          />
          <FieldActions {...{ fields, position }} onChange={rearrange} />
        </div>
      ))}
      <button
        type="button"
        disabled={fields.length >= maxFields}
        onClick={() => rearrange([...fields, ''], fields.length)}
      >
        Add field
      </button>
      <Suggestions id={suggestionsId} keyspace={keyspace} />
    </fieldset>
  );
}

interface FieldActionsProps {
  readonly fields: readonly string[];
  readonly position: number;
  /** Receives the new fields, and the position of the one to focus. */
  readonly onChange: (fields: readonly string[], position: number) => void;
}

function FieldActions({ fields, position, onChange }: FieldActionsProps) {
  const others = fields.toSpliced(position, 1);
  const above = position - 1;
  return (
    <span class="actions">
      <button
        type="button"
        class="quiet"
        aria-label={`Move up field ${position + 1}`}
        disabled={position === 0}
        onClick={() => onChange(others.toSpliced(above, 0, fields[position] ?? ''), above)}
      >
        Move up
      </button>
      <button
        type="button"
        class="quiet"
        aria-label={`Remove field ${position + 1}`}
        disabled={others.length === 0}
        onClick={() => onChange(others, Math.min(position, others.length - 1))}
      >
        Remove
      </button>
    </span>
  );
}

/** Suggests paths from the keyspace's first keys. The form works without them, so errors are not shown. */
function Suggestions({ id, keyspace }: { readonly id: string; readonly keyspace: string }) {
  const { data } = useQuery(SampleValuesDocument, { keyspace });
  const paths = useMemo(() => {
    const siblings = data?.range.nodes.flatMap(({ current }) => current.siblings) ?? [];
    return suggestPaths(siblings.flatMap(({ json }) => json ?? []));
  }, [data]);
  return (
    <datalist id={id}>
      {paths.map((path) => (
        <option key={path} value={path} />
      ))}
    </datalist>
  );
}
