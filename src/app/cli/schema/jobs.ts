import type { Flags } from '../args.ts';
import type { SendQuery } from '../client/action.ts';
import { newField } from '../client/graphql-client.ts';
import type { CliContext } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { createReader } from '../indexes/index-client.ts';
import { stopOnInterrupt } from '../interrupt.ts';
import { printable } from '../output/printable.ts';
import { clearLine, formatBar, formatQuantity } from '../output/progress.ts';

export interface JobData {
  readonly id: string;
  readonly description: string;
  readonly progress: number | null;
  readonly processed?: number | null;
  readonly backlog?: number | null;
  readonly isBacklogExact?: boolean | null;
  readonly obstacle?: string | null;
}

export interface JobDisplay {
  show(jobs: readonly JobData[]): void;
  clear(): void;
}

const pollIntervalMs = 1_000;
const jobFields = `id kind keyspaces description progress processed obstacle ${newField('backlog')} ${newField('isBacklogExact')}`;

export async function jobsCommand(flags: Flags, ctx: CliContext): Promise<number> {
  const read = createReader(flags, ctx);
  const requireJobs = async (): Promise<readonly JobData[]> => {
    const jobs = await readJobs(read);
    if (!jobs) throw new Error('This gateway does not report jobs. Upgrade it.');
    return jobs;
  };
  const mustWait = flags['wait'] === true;
  const jobs = await (mustWait ? waitForJobs(requireJobs, ctx) : requireJobs());
  if (flags['json'] === true) ctx.print(`${JSON.stringify({ jobs }, undefined, 2)}\n`);
  else ctx.print(jobs.length > 0 ? jobs.map(formatJob).join('') : 'No jobs are running.\n');
  return mustWait && jobs.length > 0 ? exitCodes.interrupted : exitCodes.ok;
}

/** Returns undefined if the gateway predates jobs. */
export async function readJobs(read: SendQuery): Promise<readonly JobData[] | undefined> {
  const query = `{ tenant { name ${newField('jobs', jobFields)} } }`;
  return (await read<{ tenant: { jobs?: readonly JobData[] } }>(query)).tenant.jobs;
}

/** Returns the jobs that remain, if Ctrl-C ends the wait. */
async function waitForJobs(read: () => Promise<readonly JobData[]>, ctx: CliContext) {
  let jobs = await read();
  const display = createJobDisplay(ctx);
  const interrupt = stopOnInterrupt();
  try {
    while (jobs.length > 0 && !interrupt.isStopped()) {
      display.show(jobs);
      await ctx.clock.sleep(pollIntervalMs);
      jobs = (await Promise.race([read(), interrupt.stopped])) ?? jobs;
    }
    return jobs;
  } finally {
    display.clear();
    interrupt.dispose();
  }
}

/**
 * Prints a job to standard error when it appears, and when its obstacle changes. A terminal also gets a line that
 * redraws the progress of the first job.
 */
export function createJobDisplay({ streams, printErr }: CliContext): JobDisplay {
  const isTty = streams?.isErrorTty === true;
  const printed = new Map<string, JobData['obstacle']>();
  const clear = (): void => (isTty ? printErr(clearLine) : undefined);
  return {
    clear,
    show(jobs) {
      clear();
      for (const job of jobs) {
        if (!printed.has(job.id) || printed.get(job.id) !== job.obstacle) printErr(formatJob(job));
        printed.set(job.id, job.obstacle);
      }
      // A line that wraps could not be erased.
      if (isTty && jobs[0]) printErr(formatSummary(jobs[0]).slice(0, (streams.columns ?? 80) - 1));
    },
  };
}

function formatJob(job: JobData): string {
  return `${formatSummary(job)}\n${job.obstacle ? `  Stuck: ${printable(job.obstacle)}\n` : ''}`;
}

/** Formats a job as `Build index Task.byOwner  ████░░░░ 50%  12,000 keys`. */
function formatSummary(job: JobData): string {
  const { description, progress, processed, backlog } = job;
  const bound = job.isBacklogExact === false ? 'up to ' : '';
  const isTrigger = typeof backlog === 'number';
  const parts = [
    printable(description),
    progress !== null && formatBar(progress),
    typeof processed === 'number' &&
      (isTrigger ? `${formatQuantity(processed, 'call')} done` : formatQuantity(processed, 'key')),
    isTrigger && `${bound}${formatQuantity(backlog, 'record')} waiting`,
  ];
  return parts.filter((part) => part !== false).join('  ');
}
