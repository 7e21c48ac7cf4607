import { useState } from 'preact/hooks';
import { isUncertain, type RequestError } from '../../api/client.ts';
import { DraftField } from '../../data/draft-input.tsx';
import { plural } from '../../ui/format.ts';
import { UserText } from '../../ui/user-text.tsx';
import { readOnlyReason, type Column } from '../columns.ts';
import { ModalForm } from '../modal-form.tsx';
import type { Source } from '../source.ts';
import type { Selection } from '../use-selection.tsx';
import type { BatchModel } from './record-mutation.ts';
import { hintOf, inputOf, parseInput } from './row-draft.ts';
import { useBatch, type BatchProps } from './use-batch.ts';

interface BatchActionsProps {
  readonly source: Source;
  readonly columns: readonly Column[];
  readonly selection: Selection;
  readonly onWritten: () => void;
}

/** Changes or deletes the selected records of a model. A dialog keeps the rows that were selected when it opened. */
export function BatchActions({ source, columns, selection, onWritten }: BatchActionsProps) {
  const [open, setOpen] = useState<{ verb: 'Changed' | 'Deleted'; keys: readonly string[] }>();
  const [outcome, setOutcome] = useState('');
  const { keys } = selection;
  // An update of a LAST_WRITE_WINS record must give all its fields.
  const changes = source.keyspace.conflicts === 'LAST_WRITE_WINS' ? [] : columns.flatMap(changesOf);
  const props = open && {
    source,
    model: source.model as BatchModel,
    keys: open.keys,
    onClose: () => setOpen(undefined),
    onWritten(written: readonly string[]) {
      setOutcome(written.length > 0 ? `${open.verb} ${plural(written.length, 'row')}.` : '');
      selection.set(written, false);
      onWritten();
    },
  };
  const button = (label: string, verb: 'Changed' | 'Deleted') => (
    <button
      type="button"
      aria-disabled={keys.length === 0}
      onClick={() => keys.length > 0 && setOpen({ verb, keys })}
    >
      {label}
    </button>
  );
  return (
    <div class="batch-actions">
      {changes.length > 0 && button('Change selected', 'Changed')}
      {button('Delete selected', 'Deleted')}
      <p aria-live="polite">
        {keys.length > 0 ? `${plural(keys.length, 'row')} selected.` : outcome}
      </p>
      {props &&
        (open.verb === 'Changed' ? (
          <ChangeDialog {...props} changes={changes} />
        ) : (
          <DeleteDialog {...props} />
        ))}
    </div>
  );
}

/** A way to change one field. A counter or a set takes an `operator`, because it cannot be assigned. */
interface FieldChange {
  readonly column: Column;
  readonly label: string;
  readonly operator?: 'increment' | 'add' | 'remove';
}

function changesOf(column: Column): readonly FieldChange[] {
  const { field, label } = column;
  if (!field || readOnlyReason(column)) return [];
  if (!field.merge) return [{ column, label }];
  const operators =
    field.merge === 'counter' ? (['increment'] as const) : (['add', 'remove'] as const);
  return operators.map((operator) => ({ column, label: `${label}: ${operator}`, operator }));
}

function ChangeDialog(props: BatchProps & { readonly changes: readonly FieldChange[] }) {
  const { source, keys, onClose } = props;
  const batch = useBatch(props);
  const [changes] = useState(props.changes);
  const [{ position, draft, isSubmitted }, setForm] = useState({
    position: 0,
    draft: '',
    isSubmitted: false,
  });
  const { column, operator } = changes[position] as FieldChange;
  const input = { ...inputOf(source, column, undefined), isNew: false };
  const parsed = parseInput(input, draft);
  const verb =
    'json' in parsed && draft.trim() === '' && !operator ? `Clear ${column.label} in` : 'Change';
  const submit = (): void => {
    setForm({ position, draft, isSubmitted: true });
    if ('problem' in parsed) return;
    const json = operator ? `{"${operator}":${parsed.json}}` : parsed.json;
    void batch.run(`{"${column.field?.name}":${json}}`);
  };
  return (
    <ModalForm
      title={`Change ${plural(keys.length, 'row')}`}
      submitLabel={batch.isUncertain ? 'Try again' : `${verb} ${plural(batch.ids.length, 'row')}`}
      isRunning={batch.isRunning}
      onSubmit={submit}
      onClose={onClose}
    >
      <fieldset disabled={batch.isUncertain}>
        <label>
          <span>Field</span>
          <select
            onChange={({ currentTarget }) =>
              setForm({ position: currentTarget.selectedIndex, draft: '', isSubmitted: false })
            }
          >
            {changes.map(({ label }) => (
              <option key={label}>{label}</option>
            ))}
          </select>
        </label>
        <DraftField
          label="Value"
          editor={input.editor}
          value={draft}
          readOnly={batch.isRunning}
          onChange={(text) => setForm({ position, draft: text, isSubmitted })}
          error={isSubmitted && 'problem' in parsed ? parsed.problem : undefined}
          hint={`${hintOf(source, input, draft)} ${column.field?.isRequired ? '' : 'Blank clears the field.'}`.trim()}
        />
      </fieldset>
      <Rows verb="Changed" keys={keys} failures={batch.failures} />
    </ModalForm>
  );
}

function DeleteDialog(props: BatchProps) {
  const batch = useBatch(props);
  return (
    <ModalForm
      title={`Delete ${plural(props.keys.length, 'row')}?`}
      submitLabel={batch.isUncertain ? 'Try again' : `Delete ${plural(batch.ids.length, 'row')}`}
      isDangerous
      isRunning={batch.isRunning}
      onSubmit={() => void batch.run(null)}
      onClose={props.onClose}
    >
      {props.model.shape.isParent && (
        <p>Through onDelete, this also deletes or detaches the records that refer to them.</p>
      )}
      <Rows verb="Deleted" keys={props.keys} failures={batch.failures} />
    </ModalForm>
  );
}

interface RowsProps {
  readonly verb: string;
  readonly keys: readonly string[];
  readonly failures: ReadonlyMap<string, RequestError> | undefined;
}

const maxNamed = 5;

/** Names the rows, and after an attempt those that have failed. Rows that share an error share its line. */
function Rows({ verb, keys, failures }: RowsProps) {
  if (!failures)
    return (
      <p class="muted">
        This applies to <UserText>{keys.slice(0, maxNamed).join(', ')}</UserText>
        {keys.length > maxNamed && ` and ${keys.length - maxNamed} more`}, even if someone has
        changed them since.
      </p>
    );
  const describe = (error: RequestError): string =>
    `${isUncertain(error) ? 'The outcome is unknown, and it is safe to try again. ' : ''}${error.message} (${error.code})`;
  return (
    <div class="error-message" role="alert">
      <p>
        <strong>
          {verb} {keys.length - failures.size} of {plural(keys.length, 'row')}
          {[...failures.values()].some(isUncertain) && ', and possibly more'}.
        </strong>
      </p>
      <ul>
        {[...Map.groupBy(failures, ([, error]) => describe(error))].map(([message, rows]) => (
          <li key={message}>
            <strong class="mono">
              <UserText>{rows.map(([key]) => key).join(', ')}</UserText>
            </strong>
            : {message}
          </li>
        ))}
      </ul>
    </div>
  );
}
