import { request } from '../api/client.ts';
import {
  MoveLeadersDocument,
  ReturnLeadersDocument,
  TopologyLeadersDocument,
  type TopologyLeadersQuery,
} from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { useQuery } from '../api/use-query.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { formatCount } from '../ui/format.ts';
import { ReplicaName } from '../ui/replica.tsx';
import { Table, type Column } from '../ui/table.tsx';

type Leader = TopologyLeadersQuery['cluster']['leaders']['replicas'][number];

const noVariables = {};
const pollIntervalMs = 5_000;

/** Moves leadership off a replica and back. It is hidden if no keyspace uses LEADER replication. */
export function Leaders() {
  const { data, error, refetch } = useQuery(TopologyLeadersDocument, noVariables, pollIntervalMs);
  const nameOf = ({ moved }: Leader) => (moved ? 'return leadership' : 'move leadership');
  const toggle = useAction(nameOf, async ({ id: replica, moved }: Leader) => {
    if (moved) await request(ReturnLeadersDocument, { replica });
    else await request(MoveLeadersDocument, { replica });
    refetch();
  });
  const leaders = data?.cluster.leaders.replicas ?? [];
  if (!leaders.some(({ partitions, moved }) => partitions > 0 || moved))
    return error ? <ErrorMessage error={error} onRetry={refetch} /> : null;
  const columns: readonly Column<Leader>[] = [
    { title: 'Replica', cell: ({ id }) => <ReplicaName id={id} /> },
    { title: 'Partitions led', isNumber: true, cell: ({ partitions }) => formatCount(partitions) },
    {
      title: 'Change',
      cell: (leader) => (
        <button type="button" onClick={() => void toggle.run(leader)}>
          {leader.moved ? 'Return leadership' : 'Move leadership off'}
        </button>
      ),
    },
  ];
  return (
    <section aria-labelledby="leaders-title">
      <h2 id="leaders-title">Leaders</h2>
      <p class="muted">Move leadership off a replica before its maintenance. No data moves.</p>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      <Table label="Leaders" columns={columns} rows={leaders} keyOf={({ id }) => id} />
      {toggle.error && <ErrorMessage error={toggle.error} advice="" />}
    </section>
  );
}
