import { useEffect, useState } from 'preact/hooks';
import { request } from '../api/client.ts';
import {
  MergeRangeDocument,
  MoveRangeDocument,
  RangesDocument,
  SplitRangeDocument,
  type RangeFragment,
  type TopologyReplicaFragment,
} from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { useQuery } from '../api/use-query.ts';
import { Ranges } from '../cluster/ranges.tsx';
import { ConfirmButton } from '../ui/confirm-button.tsx';
import { ErrorMessage } from '../ui/error-message.tsx';
import { listFormat } from '../ui/format.ts';
import { escapeInvisible } from '../ui/invisible-chars.ts';
import { TextField } from '../ui/text-field.tsx';
import { Choice } from './choice.tsx';

export interface RangeFormProps {
  readonly members: readonly TopologyReplicaFragment[];
  readonly isMoving: boolean;
  readonly onStarted: () => void;
}

interface RangesEditorProps extends RangeFormProps {
  readonly tenant: string;
  /** The tenant's keyspaces that use the RANGE partitioner. */
  readonly keyspaces: readonly string[];
}

const pollIntervalMs = 10_000;

/** Splits, merges and moves ranges. It is hidden if there are no `keyspaces`. */
export function RangesEditor({ tenant, keyspaces, ...props }: RangesEditorProps) {
  const [chosen, setChosen] = useState('');
  const name = keyspaces.includes(chosen) ? chosen : keyspaces[0];
  const variables = name === undefined ? undefined : { tenant, keyspace: name };
  const { data, error, refetch } = useQuery(RangesDocument, variables, pollIntervalMs);
  useEffect(refetch, [props.isMoving]);
  if (name === undefined) return null;
  const ranges = data?.cluster.ranges.filter(({ keyspace }) => keyspace === name) ?? [];
  const onStarted = (): void => {
    refetch();
    props.onStarted();
  };
  return (
    <section aria-labelledby="ranges-title">
      <h2 id="ranges-title">Key ranges</h2>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      <div class="inline-form">
        <Choice
          label="Keyspace with ranges"
          value={name}
          options={keyspaces.map((option) => [option, `${tenant}/${option}`])}
          onChange={setChosen}
        />
      </div>
      <Ranges ranges={ranges} />
      {ranges.length > 0 && <RangeForm key={name} {...{ ...props, ranges, onStarted }} />}
    </section>
  );
}

interface RangeEdit {
  readonly action: (typeof actions)[number][0];
  /** The key to split at, or the first key of the range to merge or move. Undefined until one is chosen. */
  readonly at?: string | undefined;
  readonly to: readonly string[];
}

const actions = [
  ['split', 'Split a range'],
  ['merge', 'Merge a range into the previous one'],
  ['move', 'Move a range'],
] as const;

const quoteKey = (key: string): string => escapeInvisible(JSON.stringify(key));
const rangeTitle = (from: string): string => (from === '' ? '(first key)' : quoteKey(from));

function RangeForm(props: RangeFormProps & { readonly ranges: readonly RangeFragment[] }) {
  const { ranges, members, isMoving, onStarted } = props;
  const [edit, setEdit] = useState<RangeEdit>({ action: 'split', to: [] });
  const { action, to } = edit;
  const starts = ranges.map(({ from }) => from).slice(action === 'merge' ? 1 : 0);
  const at = action === 'split' ? edit.at : (starts.find((from) => from === edit.at) ?? starts[0]);
  const apply = useAction(`${action} the range`, async () => {
    await sendEdit(ranges, { ...edit, at });
    setEdit({ action, to: [] });
    onStarted();
  });
  const isComplete = action === 'move' ? to.length > 0 : Boolean(at);
  return (
    <>
      <div class="inline-form">
        <Choice
          label="Action"
          value={action}
          options={actions}
          onChange={(next) => setEdit({ action: next, to: [] })}
        />
        {action === 'split' ? (
          <TextField
            label="Start key of the new range"
            value={at ?? ''}
            onChange={(key) => setEdit({ ...edit, at: key })}
          />
        ) : (
          <Choice
            label="Start key of the range"
            value={at ?? ''}
            options={starts.map((from) => [from, rangeTitle(from)])}
            onChange={(from) => setEdit({ ...edit, at: from })}
          />
        )}
      </div>
      {action === 'move' && (
        <Targets members={members} to={to} onChange={(ids) => setEdit({ ...edit, to: ids })} />
      )}
      <p class="actions">
        <ConfirmButton
          key={JSON.stringify([action, at, to])}
          label="Change range"
          confirmLabel={`Confirm ${action}`}
          warning={describeEdit({ ...edit, at })}
          disabled={!isComplete || isMoving || apply.isRunning}
          onConfirm={() => void apply.run()}
        />
      </p>
      {apply.error && <ErrorMessage error={apply.error} advice="" />}
    </>
  );
}

async function sendEdit([first]: readonly RangeFragment[], { action, at, to }: RangeEdit) {
  if (!first || at === undefined) return;
  const range = { tenant: first.tenant, keyspace: first.keyspace, at };
  if (action === 'move') await request(MoveRangeDocument, { ...range, to });
  else if (action === 'merge') await request(MergeRangeDocument, range);
  else await request(SplitRangeDocument, range);
}

function describeEdit({ action, at = '', to }: RangeEdit): string {
  if (action === 'split') return `A new range starts at ${quoteKey(at)}. No data moves.`;
  const range = at === '' ? 'The first range' : `The range that starts at ${quoteKey(at)}`;
  return action === 'merge'
    ? `${range} joins the previous one. Its data moves if they are on different replicas.`
    : `${range} moves to ${listFormat.format(to)}. Current replicas keep any further copies. It then never moves automatically.`;
}

interface TargetsProps {
  readonly members: readonly TopologyReplicaFragment[];
  readonly to: readonly string[];
  readonly onChange: (to: readonly string[]) => void;
}

function Targets({ members, to, onChange }: TargetsProps) {
  return (
    <fieldset>
      <legend>Move to</legend>
      {members.map(({ id }) => (
        <label key={id} class="check">
          <input
            type="checkbox"
            checked={to.includes(id)}
            onChange={({ currentTarget }) =>
              onChange(currentTarget.checked ? [...to, id] : to.filter((other) => other !== id))
            }
          />
          {id}
        </label>
      ))}
    </fieldset>
  );
}
