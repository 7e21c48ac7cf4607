import type { Deps } from '../../../replication/coordinator/deps.ts';
import { StoreError } from '../../../base/errors.ts';
import { backoffMs } from '../../../base/runtime/backoff.ts';
import { FailureLog } from '../../../base/runtime/failure-log.ts';
import { repeat, type Loop } from '../../../base/runtime/loop.ts';
import {
  reasonOf,
  type Job,
  type JobKind,
  type JobOutcome,
  type JobReport,
  type JobReporter,
} from './job.ts';

export interface JobRunnerDeps {
  readonly coordinator: Pick<Deps, 'clock' | 'log' | 'metrics'>;
  readonly cluster: { readonly topology: { readonly epoch: number } };
}

interface Entry<J> {
  job: J;
  /** In monotonic time. */
  dueMs: number;
  /** Consecutive attempts that ended in RETRY or failed. */
  retries: number;
  hasFailed: boolean;
  /** Cleared by an attempt unless it returns MORE, so that the next one starts from a newer listing. */
  isListed: boolean;
}

const retryBackoff = { initialMs: 1_000, maxMs: 8_000 };
const blockedMs = 30_000;

/** Runs the gateway's resumable jobs. Each kind has a separate queue, so a stalled kind cannot delay the others. */
export class JobRunner implements JobReporter {
  readonly #deps: JobRunnerDeps;
  readonly #kinds = new Map<string, Pick<JobKind, 'name' | 'report'>>();

  constructor(deps: JobRunnerDeps) {
    this.#deps = deps;
  }

  /** Reports the jobs of a kind that schedules its own work. */
  addReports(kind: Pick<JobKind, 'name' | 'report'>): void {
    this.#kinds.set(kind.name, kind);
  }

  /** Runs and reports the jobs of `kind`. Once the loop is stopped, other gateways resume them. */
  start<J extends Job>(kind: JobKind<J>): Loop {
    const { clock, log } = this.#deps.coordinator;
    this.addReports(kind);
    const queue = new JobQueue(this.#deps.coordinator, kind);
    const name = `${kind.name.toLowerCase()} jobs`;
    const loop = repeat({ clock, log, name, everyMs: kind.everyMs }, async () => {
      // System records cannot be read until the gateway has loaded the topology.
      if (this.#deps.cluster.topology.epoch > 0 && kind.isInUse()) await queue.refresh();
    });
    return {
      stop() {
        loop.stop();
        queue.stop();
      },
    };
  }

  /** Does not ask `isInUse`, which may lag behind another gateway's first use. */
  async report(tenant: string): Promise<readonly JobReport[]> {
    const reports = [...this.#kinds.values()].map(async (kind) =>
      (await kind.report(tenant)).map((status) => ({ ...status, kind: kind.name })),
    );
    return (await Promise.all(reports)).flat();
  }
}

/** Schedules the attempts of one kind. Tenants take turns, and so do the jobs of a tenant. */
class JobQueue<J extends Job> {
  readonly #deps: JobRunnerDeps['coordinator'];
  readonly #kind: JobKind<J>;
  readonly #failures: FailureLog;
  readonly #abort = new AbortController();
  /** The entries by tenant and ID. Both maps are in the order of their next turn. */
  readonly #tenants = new Map<string, Map<string, Entry<J>>>();
  readonly #running = new Set<Entry<J>>();

  constructor(deps: JobRunnerDeps['coordinator'], kind: JobKind<J>) {
    this.#deps = deps;
    this.#kind = kind;
    this.#failures = new FailureLog(deps);
  }

  stop(): void {
    this.#abort.abort();
  }

  /** Lists the jobs, and starts those that are due. Does not wait for them. */
  async refresh(): Promise<void> {
    // Without a quorum no job can continue, and the gateway already reports the outage.
    const jobs = await this.#kind.list().catch((error: unknown) => {
      if (error instanceof StoreError) return [];
      throw error;
    });
    const listed = new Set(jobs.map((job) => this.#enter(job)));
    let isFailing = false;
    for (const [tenant, entries] of this.#tenants) {
      for (const [id, entry] of entries) {
        entry.isListed = listed.has(entry);
        if (entry.isListed || this.#running.has(entry)) isFailing ||= entry.hasFailed;
        else entries.delete(id);
      }
      if (entries.size === 0) this.#tenants.delete(tenant);
    }
    if (!isFailing) this.#failures.recovered('jobs recovered');
    this.#startDue();
  }

  #enter(job: J): Entry<J> {
    const entries = this.#tenants.get(job.tenant) ?? new Map<string, Entry<J>>();
    const initial = { job, dueMs: -Infinity, retries: 0, hasFailed: false, isListed: true };
    const entry = entries.get(job.id) ?? initial;
    entry.job = job;
    this.#tenants.set(job.tenant, entries.set(job.id, entry));
    return entry;
  }

  #startDue(): void {
    while (this.#running.size < this.#kind.maxRunning && !this.#abort.signal.aborted) {
      const entry = this.#takeTurn();
      if (!entry) return;
      void this.#run(entry);
    }
  }

  /** Returns the first due job, and moves it and its tenant to the back. */
  #takeTurn(): Entry<J> | undefined {
    const nowMs = this.#deps.clock.monotonicMs();
    for (const [tenant, entries] of this.#tenants)
      for (const [id, entry] of entries) {
        if (!entry.isListed || entry.dueMs > nowMs || this.#running.has(entry)) continue;
        entries.delete(id);
        this.#tenants.delete(tenant);
        this.#tenants.set(tenant, entries.set(id, entry));
        return entry;
      }
    return undefined;
  }

  async #run(entry: Entry<J>): Promise<void> {
    const { clock, metrics } = this.#deps;
    this.#running.add(entry);
    const outcome = await this.#attempt(entry.job);
    metrics.jobAttempts.inc({ kind: this.#kind.name, outcome });
    entry.hasFailed = outcome === 'FAILED';
    entry.retries = entry.hasFailed || outcome === 'RETRY' ? entry.retries + 1 : 0;
    const retryMs = entry.retries > 0 ? backoffMs(retryBackoff, entry.retries - 1) : 0;
    entry.dueMs = clock.monotonicMs() + (outcome === 'BLOCKED' ? blockedMs : retryMs);
    entry.isListed &&= outcome === 'MORE';
    // A job that returns MORE without any I/O must not block the event loop.
    if (outcome === 'MORE') await clock.sleep(1);
    this.#running.delete(entry);
    this.#startDue();
  }

  async #attempt(job: J): Promise<JobOutcome | 'FAILED'> {
    const { signal } = this.#abort;
    try {
      return await this.#kind.advance(job, signal);
    } catch (error) {
      // A push can start a job together with the index that the job reads.
      if (error instanceof StoreError && error.code === 'INDEX_BUILDING') return 'RETRY';
      const { id, tenant } = job;
      const fields = { kind: this.#kind.name, tenant, job: id, reason: reasonOf(error) };
      if (!signal.aborted) this.#failures.failed(fields, 'job failed; retrying');
      return 'FAILED';
    }
  }
}
