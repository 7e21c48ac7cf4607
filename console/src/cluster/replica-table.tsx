import {
  LeadersDocument,
  type ClusterQuery,
  type ReplicaState,
} from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { formatCount, formatDuration } from '../ui/format.ts';
import { ReplicaName } from '../ui/replica.tsx';
import { Table, type Column } from '../ui/table.tsx';
import { Skew } from './clocks.tsx';
import { Sparkline } from './sparkline.tsx';

export type Replica = ClusterQuery['cluster']['replicas'][number];

const stateLabels: Readonly<Record<ReplicaState, readonly [label: string, tone: string]>> = {
  UP: ['Up', 'good'],
  SUSPECT: ['Not responding', 'warn'],
  DOWN: ['Down', 'bad'],
  REPAIRING: ['Catching up', 'warn'],
  JOINING: ['Joining', 'busy'],
  LEAVING: ['Leaving', 'busy'],
};

interface ReplicaTableProps {
  readonly replicas: readonly Replica[];
  /** Recent median read latencies in milliseconds, by replica ID. */
  readonly latencies: ReadonlyMap<string, readonly (number | undefined)[]>;
  readonly onHover: (replica?: Replica) => void;
}

export function ReplicaTable({ replicas, latencies, onHover }: ReplicaTableProps) {
  const columns: readonly Column<Replica>[] = [
    { title: 'Replica', cell: ({ id, region, zone }) => <ReplicaName {...{ id, region, zone }} /> },
    { title: 'State', cell: (replica) => <State {...replica} /> },
    {
      title: 'Read p50',
      isNumber: true,
      cell: ({ id, readLatencyP50Ms }) => (
        <span class="with-sparkline">
          <Sparkline values={latencies.get(id) ?? []} />
          {readLatencyP50Ms === null ? '–' : formatDuration(readLatencyP50Ms)}
        </span>
      ),
    },
    {
      title: 'Read p99',
      isNumber: true,
      cell: ({ readLatencyP99Ms }) =>
        readLatencyP99Ms === null ? '–' : formatDuration(readLatencyP99Ms),
    },
    { title: 'Hints', isNumber: true, cell: ({ openHints }) => formatCount(openHints) },
    {
      title: 'Lag',
      isNumber: true,
      cell: ({ lagMs }) => (lagMs === 0 ? '–' : formatDuration(lagMs)),
    },
    { title: 'Clock skew', isNumber: true, cell: ({ clockSkewMs }) => <Skew ms={clockSkewMs} /> },
    {
      title: 'Partitions',
      isNumber: true,
      cell: ({ ownedPartitions }) => formatCount(ownedPartitions),
    },
    ...useLeaderColumn(),
  ];
  return (
    <div class="figures">
      <Table
        label="Replicas"
        columns={columns}
        rows={replicas}
        keyOf={({ id }) => id}
        onHover={onHover}
      />
    </div>
  );
}

const noVariables = {};
const leadersPollIntervalMs = 2_000;

/**
 * Returns the leader share column, or no column if no keyspace uses leaders. It has a separate query because it needs a
 * majority of replicas and the rest of the table does not.
 */
function useLeaderColumn(): readonly Column<Replica>[] {
  const leaders =
    useQuery(LeadersDocument, noVariables, leadersPollIntervalMs).data?.cluster.leaders.replicas ??
    [];
  const total = leaders.reduce((sum, { partitions }) => sum + partitions, 0);
  if (total === 0) return [];
  const cell = ({ id }: Replica) => {
    const { partitions = 0, moved = false } = leaders.find((leader) => leader.id === id) ?? {};
    return moved && partitions === 0 ? 'drained' : `${Math.round((100 * partitions) / total)}%`;
  };
  return [{ title: 'Leader share', isNumber: true, cell }];
}

function State({ state, isMember, slow, reason }: Replica) {
  const [label, tone] = isMember ? stateLabels[state] : ['Not a member', 'off'];
  return (
    <span class="replica-state">
      <span class={`state ${tone}`}>{slow && state === 'UP' ? 'Up (slow)' : label}</span>
      {reason !== null && <span class="reason">{reason}</span>}
    </span>
  );
}
