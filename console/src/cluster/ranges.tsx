import type { RangeFragment } from '../api/operations.generated.ts';
import { formatBytes, formatCount } from '../ui/format.ts';
import { ReplicaName } from '../ui/replica.tsx';
import { Table, type Column } from '../ui/table.tsx';
import { UserText } from '../ui/user-text.tsx';

const placeholder = '–';

const columns: readonly Column<RangeFragment>[] = [
  {
    title: 'Start key',
    cell: ({ from }) =>
      from === '' ? (
        '(first key)'
      ) : (
        <code>
          <UserText>{from}</UserText>
        </code>
      ),
  },
  {
    title: 'Replicas',
    cell: ({ replicas, movingTo, pinned }) => (
      <>
        <ReplicaNames ids={replicas} />
        {movingTo.length > 0 && (
          <>
            , moving to <ReplicaNames ids={movingTo} />
          </>
        )}
        {pinned && <span class="muted"> (moved by hand)</span>}
      </>
    ),
  },
  {
    title: 'Size',
    isNumber: true,
    cell: ({ bytes }) => (bytes === null ? placeholder : formatBytes(bytes)),
  },
  {
    title: 'Requests per second',
    isNumber: true,
    cell: ({ requestsPerSecond: rate }) =>
      rate === null ? placeholder : formatCount(Math.round(rate)),
  },
];

export function ReplicaNames({ ids }: { readonly ids: readonly string[] }) {
  return (
    <span class="replicas">
      {ids.map((id) => (
        <ReplicaName key={id} id={id} />
      ))}
    </span>
  );
}

export function Ranges({ ranges }: { readonly ranges: readonly RangeFragment[] }) {
  return <Table label="Ranges" columns={columns} rows={ranges} keyOf={({ from }) => from} />;
}
