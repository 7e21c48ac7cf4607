import { useEffect, useState } from 'preact/hooks';
import { request } from '../api/client.ts';
import {
  SetCopiesDocument,
  TopologyKeyspacesDocument,
  type KeyspaceCopiesFragment,
  type TopologyReplicaFragment,
} from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { useQuery } from '../api/use-query.ts';
import { ConfirmButton } from '../ui/confirm-button.tsx';
import { ErrorMessage } from '../ui/error-message.tsx';
import { Choice } from './choice.tsx';
import {
  describeCopies,
  describeCopiesChange,
  toCopiesInput,
  withRegion,
  type Copies,
} from './copies.ts';

interface CopiesEditorProps {
  readonly tenant: string;
  readonly members: readonly TopologyReplicaFragment[];
  readonly isMoving: boolean;
  readonly onStarted: () => void;
}

const noVariables = {};
const pollIntervalMs = 5_000;

export function CopiesEditor(props: CopiesEditorProps) {
  const { data, error, refetch } = useQuery(TopologyKeyspacesDocument, noVariables, pollIntervalMs);
  useEffect(refetch, [props.isMoving]);
  const [chosen, setChosen] = useState('');
  const keyspaces = data?.keyspaces ?? [];
  const keyspace = keyspaces.find(({ name }) => name === chosen) ?? keyspaces[0];
  const onStarted = (): void => {
    refetch();
    props.onStarted();
  };
  return (
    <section aria-labelledby="copies-title">
      <h2 id="copies-title">Copies of a keyspace</h2>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {data && !keyspace && <p class="muted">Tenant {props.tenant} has no keyspaces yet.</p>}
      {keyspace && (
        <>
          <div class="inline-form">
            <Choice
              label={`Keyspace of ${props.tenant}`}
              value={keyspace.name}
              options={keyspaces.map(({ name }) => [name, name])}
              onChange={setChosen}
            />
          </div>
          <CopiesForm
            key={`${keyspace.name} ${describeCopies(keyspace)}`}
            {...{ ...props, keyspace, onStarted }}
          />
        </>
      )}
    </section>
  );
}

function CopiesForm(props: CopiesEditorProps & { readonly keyspace: KeyspaceCopiesFragment }) {
  const { keyspace, members, isMoving, onStarted } = props;
  const { name, targetReplicationFactor: target } = keyspace;
  const [copies, setCopies] = useState<Copies>(keyspace);
  const change = useAction('change the copies', async () => {
    await request(SetCopiesDocument, { name, input: toCopiesInput(keyspace, copies) });
    onStarted();
  });
  const isChanged = describeCopies(copies) !== describeCopies(keyspace);
  return (
    <>
      <p>
        Each key of {name} has {describeCopies(keyspace)}
        {target !== null && `, and is changing to ${target}`}.
      </p>
      <CopiesFields members={members} copies={copies} onChange={setCopies} />
      <p class="actions">
        <ConfirmButton
          key={describeCopies(copies)}
          label="Change copies"
          confirmLabel="Confirm change"
          warning={describeCopiesChange(keyspace, copies)}
          disabled={!isChanged || copies.replicationFactor === 0 || isMoving || change.isRunning}
          onConfirm={() => void change.run()}
        />
      </p>
      {change.error && <ErrorMessage error={change.error} advice="" />}
    </>
  );
}

interface CopiesFieldsProps {
  readonly members: readonly TopologyReplicaFragment[];
  readonly copies: Copies;
  readonly onChange: (copies: Copies) => void;
}

const counts = (from: number, to: number) =>
  Array.from({ length: to - from + 1 }, (_, n) => [`${from + n}`, `${from + n}`] as const);

function CopiesFields({ members, copies, onChange }: CopiesFieldsProps) {
  const regions = Map.groupBy(
    members.flatMap(({ region }) => region ?? []),
    (region) => region,
  );
  const { replicationFactor } = copies;
  const isRegional = copies.regions.length > 0;
  return (
    <div class="inline-form">
      <Choice
        label="Copies on any replicas"
        value={isRegional || replicationFactor === 0 ? '' : `${replicationFactor}`}
        options={[
          ...(isRegional || replicationFactor === 0 ? [['', 'Set per region'] as const] : []),
          ...counts(1, Math.max(members.length, replicationFactor)),
        ]}
        onChange={(count) => onChange({ replicationFactor: Number(count), regions: [] })}
      />
      {[...regions].map(([region, { length }]) => (
        <Choice
          key={region}
          label={`Copies in ${region}`}
          value={`${copies.regions.find((entry) => entry.region === region)?.copies ?? 0}`}
          options={[['0', isRegional ? 'None' : 'Not set'], ...counts(1, length)]}
          onChange={(count) => onChange(withRegion(copies, region, Number(count)))}
        />
      ))}
    </div>
  );
}
