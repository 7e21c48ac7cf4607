import { JobsDocument, type JobsQuery } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { formatCount } from '../ui/format.ts';
import { Table, type Column } from '../ui/table.tsx';

type Job = JobsQuery['tenant']['jobs'][number];

const pollIntervalMs = 2_000;

const columns: readonly Column<Job>[] = [
  { title: 'Job', cell: ({ description }) => description },
  { title: 'Progress', cell: (job) => <JobProgress {...job} /> },
  {
    title: 'Keys done',
    isNumber: true,
    cell: ({ processed }) => (processed === null ? '' : formatCount(processed)),
  },
  {
    title: 'Backlog',
    isNumber: true,
    cell: ({ backlog, isBacklogExact }) =>
      backlog === null ? '' : `${isBacklogExact ? '' : 'Up to '}${formatCount(backlog)}`,
  },
  { title: 'Obstacle', cell: ({ obstacle }) => obstacle ?? 'None' },
];

interface JobsPanelProps {
  /** Other roles cannot read the jobs. */
  readonly isAdmin: boolean;
  readonly filter?: (job: Job) => boolean;
}

/** Lists the tenant's background jobs, and shows nothing while there are none. */
export function JobsPanel({ isAdmin, filter = () => true }: JobsPanelProps) {
  const { data, error, refetch } = useQuery(JobsDocument, isAdmin ? {} : undefined, pollIntervalMs);
  const jobs = data?.tenant.jobs.filter(filter) ?? [];
  if (jobs.length === 0) return null;
  return (
    <section class="panel" aria-labelledby="jobs">
      <h2 id="jobs">Background jobs</h2>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      <Table label="Background jobs" columns={columns} rows={jobs} keyOf={({ id }) => id} />
    </section>
  );
}

function JobProgress({ description, progress, obstacle }: Job) {
  return (
    <span class="build-progress">
      <span class="state busy">
        {obstacle === null ? 'Running' : 'Stuck'}
        {progress !== null && `, ${Math.floor(progress * 100)}%`}
      </span>
      {progress !== null && <progress value={progress} max={1} aria-label={description} />}
    </span>
  );
}
