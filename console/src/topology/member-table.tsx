import type { ReplicaState, TopologyReplicaFragment } from '../api/operations.generated.ts';
import { formatCount } from '../ui/format.ts';
import { ReplicaName } from '../ui/replica.tsx';
import { Table, type Column } from '../ui/table.tsx';
import { editOptions, withEdit, type Edits } from './staging.ts';

type Replica = TopologyReplicaFragment;

interface MemberTableProps {
  readonly replicas: readonly Replica[];
  readonly edits: Edits;
  readonly disabled: boolean;
  readonly onChange: (edits: Edits) => void;
}

export function MemberTable({ replicas, edits, disabled, onChange }: MemberTableProps) {
  const columns: readonly Column<Replica>[] = [
    { title: 'Replica', cell: ({ id, region, zone }) => <ReplicaName {...{ id, region, zone }} /> },
    { title: 'State', cell: (replica) => <State {...replica} /> },
    { title: 'Member', cell: ({ isMember }) => (isMember ? 'Yes' : 'No') },
    {
      title: 'Partitions',
      isNumber: true,
      cell: ({ isMember, ownedPartitions }) => (isMember ? formatCount(ownedPartitions) : '–'),
    },
    {
      title: 'Change',
      cell: (replica) => (
        <select
          aria-label={`Change for ${replica.id}`}
          class={edits.has(replica.id) ? 'staged' : undefined}
          disabled={disabled}
          value={edits.get(replica.id) ?? ''}
          onChange={({ currentTarget }) =>
            onChange(withEdit(edits, replica.id, currentTarget.value))
          }
        >
          {editOptions(replica, replicas, edits).map(({ value, title }) => (
            <option key={value} value={value}>
              {title}
            </option>
          ))}
        </select>
      ),
    },
  ];
  return <Table label="Replicas" columns={columns} rows={replicas} keyOf={({ id }) => id} />;
}

const stateLabels: Readonly<Record<ReplicaState, readonly [label: string, tone: string]>> = {
  UP: ['Up', 'good'],
  SUSPECT: ['Not responding', 'warn'],
  DOWN: ['Down', 'bad'],
  REPAIRING: ['Catching up', 'warn'],
  JOINING: ['Joining', 'busy'],
  LEAVING: ['Leaving', 'busy'],
};

/** Shows the state of non-members too, because only a database that is up can join. */
function State({ state, reason }: Replica) {
  const [label, tone] = stateLabels[state];
  return (
    <span class="replica-state">
      <span class={`state ${tone}`}>{label}</span>
      {reason !== null && <span class="reason">{reason}</span>}
    </span>
  );
}
