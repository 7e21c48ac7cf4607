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

export function LevelTable({ rows }: { readonly rows: readonly LevelRowFragment[] }) {
  const maxMs = Math.max(0.001, ...rows.map(({ latencyP99Ms }) => latencyP99Ms));
  const columns: readonly Column<LevelRowFragment>[] = [
    { title: 'Level', cell: ({ level }) => <strong>{level ?? 'Custom quorum'}</strong> },
    { title: 'Operation', cell: ({ operation }) => operationLabels[operation] },
    { title: 'Requests', isNumber: true, cell: ({ requests }) => formatCount(requests) },
    { title: 'Latency p50', isNumber: true, cell: (row) => <Median row={row} maxMs={maxMs} /> },
    { title: 'Latency p99', isNumber: true, cell: (row) => formatDuration(row.latencyP99Ms) },
    { title: 'Stale reads', isNumber: true, cell: formatStaleness },
  ];
  return (
    <div class="figures">
      <Table
        label="Latency and stale reads by level"
        columns={columns}
        rows={rows}
        keyOf={({ operation, level }) => `${operation} ${level ?? ''}`}
      />
    </div>
  );
}

/** Shows the median next to a bar that is solid up to it, and lighter up to p99. */
function Median({ row, maxMs }: { readonly row: LevelRowFragment; readonly maxMs: number }) {
  const share = (ms: number): string => `${Math.max(1, (100 * ms) / maxMs)}%`;
  const style = { '--p50': share(row.latencyP50Ms), '--p99': share(row.latencyP99Ms) };
  return (
    <span class="latency-range">
      <span class="lane" style={style} aria-hidden="true" />
      <span>{formatDuration(row.latencyP50Ms)}</span>
    </span>
  );
}

function formatStaleness(row: LevelRowFragment): string {
  const { operation, staleShare, staleReads, comparedReads } = row;
  if (operation === 'WRITE') return '–';
  if (staleShare === null) return 'not measured';
  return `${percentFormat.format(staleShare)} (${formatCount(staleReads)} of ${formatCount(comparedReads)})`;
}
