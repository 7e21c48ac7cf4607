import type { ConsistencyLevelOperation, LevelRowFragment } from '../api/operations.generated.ts';
import { formatCount, formatDuration } from '../ui/format.ts';
import { Table, type Column } from '../ui/table.tsx';

const operationLabels: Readonly<Record<ConsistencyLevelOperation, string>> = {
  CACHED_READ: 'Read from memory',
  BOUNDED_READ: 'Bounded read from replicas',
  READ: 'Read',
  WRITE: 'Write',
};

// Significant digits, so that a rare stale read is not rounded to 0%.
const percentFormat = new Intl.NumberFormat('en', {
  style: 'percent',
  maximumSignificantDigits: 3,
});

const columns: readonly Column<LevelRowFragment>[] = [
  { title: 'Level', cell: ({ level }) => <strong>{level ?? 'Custom quorum'}</strong> },
  { title: 'Operation', cell: ({ operation }) => operationLabels[operation] },
  { title: 'Requests', isNumber: true, cell: ({ requests }) => formatCount(requests) },
  { title: 'Latency p50', isNumber: true, cell: (row) => formatDuration(row.latencyP50Ms) },
  { title: 'Latency p99', isNumber: true, cell: (row) => formatDuration(row.latencyP99Ms) },
  { title: 'Stale reads', isNumber: true, cell: formatStaleness },
];

export function LevelTable({ rows }: { readonly rows: readonly LevelRowFragment[] }) {
  return (
    <Table
      label="Latency and stale reads by level"
      columns={columns}
      rows={rows}
      keyOf={({ operation, level }) => `${operation} ${level ?? ''}`}
    />
  );
}

function formatStaleness(row: LevelRowFragment): string {
  const { operation, staleShare, staleReads, comparedReads } = row;
  if (operation === 'WRITE') return '–';
  if (staleShare === null) return 'not measured';
  return `${percentFormat.format(staleShare)} (${formatCount(staleReads)} of ${formatCount(comparedReads)})`;
}
