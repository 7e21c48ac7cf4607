import { StoreError } from '../../../base/errors.ts';
import type { StuckJob } from '../../metadata/cluster/cluster-health.ts';
import type { Job, JobKind, JobOutcome, JobStatus } from '../../service/jobs/job.ts';
import { isEmpty, withProgress, type Backlog, type Progress } from './backlog.ts';
import type { CascadeRecords } from './cascade-records.ts';
import { runCascadeSlice } from './cascade-slice.ts';
import { isOpen, linksOf, parseLinkId, type Link } from '../../metadata/keyspaces/link.ts';
import { isPrepared, mayHideRevival } from '../../metadata/keyspaces/prepared-cascades.ts';
import type { CascadeDeps } from './reads.ts';

export interface CascadeJobDeps extends CascadeDeps {
  readonly records: CascadeRecords;
  /** True while this gateway follows the logs. Only that gateway runs the jobs. */
  readonly isLeading: () => boolean;
}

/** The interval at which a gateway without jobs looks for backlogs that another gateway has stored. */
const relistMs = 10_000;

/** Works off the backlogs. Each link that has one is a job. */
export class CascadeJobs implements JobKind {
  readonly name = 'CASCADE';
  readonly everyMs = 200;
  readonly maxRunning = 4;
  readonly #deps: CascadeJobDeps;
  #listAtMs = -Infinity;

  constructor(deps: CascadeJobDeps) {
    this.#deps = deps;
  }

  /** Makes the runner list the jobs at its next turn. */
  wake(): void {
    this.#listAtMs = -Infinity;
  }

  isInUse(): boolean {
    return this.#deps.isLeading() && this.#deps.coordinator.clock.monotonicMs() >= this.#listAtMs;
  }

  async list(): Promise<readonly Job[]> {
    this.#listAtMs = this.#deps.coordinator.clock.monotonicMs() + relistMs;
    const backlogs = await this.#deps.records.list().catch((error: unknown) => {
      this.wake();
      throw error;
    });
    if (backlogs.length > 0) this.wake();
    return backlogs.map(({ tenant, id }) => ({ tenant, id }));
  }

  async advance(job: Job): Promise<JobOutcome> {
    const { records, coordinator, isLeading } = this.#deps;
    const backlog = isLeading() ? await records.read(job) : undefined;
    if (!backlog) return 'IDLE';
    const link = await this.#loadLink(job);
    if (!link) {
      // If the link returns, as after a restore, the follower starts a scan.
      await records.change(job, ({ stamp }) => (stamp === backlog.stamp ? 'REMOVED' : undefined));
      return 'IDLE';
    }
    const progress = await runCascadeSlice(this.#deps, link, backlog).catch(
      async (error: unknown) => {
        if (error instanceof StoreError)
          await records.change(job, (before) => afterFailure(before, link, error));
        throw error;
      },
    );
    const stamp = coordinator.random.hex(6);
    const left = await records.change(job, (before) => {
      const after = withProgress(before, progress, stamp);
      return isEmpty(after) ? 'REMOVED' : after;
    });
    if (left) return hasAdvanced(progress) ? 'MORE' : 'RETRY';
    const changed = backlog.processed + progress.processed;
    if (changed > 0)
      coordinator.log.info(
        { tenant: job.tenant, cascade: job.id, action: link.action, changed },
        'cascade finished',
      );
    return 'IDLE';
  }

  async report(tenant: string): Promise<readonly JobStatus[]> {
    return (await this.#deps.records.list(tenant)).map(statusOf);
  }

  /** Lists the jobs of all tenants whose last attempt failed. */
  async listStuck(): Promise<readonly StuckJob[]> {
    return (await this.#deps.records.list()).flatMap((job) => {
      const { description, obstacle } = statusOf(job);
      return obstacle === undefined ? [] : { tenant: job.tenant, description, obstacle };
    });
  }

  /** Reads both keyspaces again for each slice, so that a push which removes `onDelete` stops the next one. */
  async #loadLink({ tenant, id }: Job): Promise<Link | undefined> {
    const { child, parent } = parseLinkId(id);
    const loading = [...new Set([child, parent])].map((name) =>
      this.#deps.directory.reload(tenant, name),
    );
    const keyspaces = (await Promise.all(loading)).filter((keyspace) => keyspace !== undefined);
    return linksOf(keyspaces).find((link) => link.id === id && isOpen(link));
  }
}

function statusOf({ id, backlog }: Job & { readonly backlog: Backlog }): JobStatus {
  const { child, field, parent } = parseLinkId(id);
  return {
    id,
    keyspaces: [...new Set([child, parent])],
    description: `Apply deletions of ${parent} to ${child}.${field}`,
    processed: backlog.processed,
    obstacle: backlog.obstacle,
  };
}

function hasAdvanced({ attempts, scanned, processed }: Progress): boolean {
  return processed > 0 || scanned !== undefined || attempts.some(({ task, next }) => next !== task);
}

function afterFailure(before: Backlog, link: Link, error: StoreError): Backlog | undefined {
  const obstacle = describeObstacle(link, error);
  // A cursor becomes invalid with its index or signing key.
  if (error.code === 'BAD_USER_INPUT') {
    const tasks = before.tasks.map((task) => ({ ...task, after: undefined }));
    return {
      ...before,
      tasks,
      scan: before.scan && { ...before.scan, after: undefined },
      obstacle,
    };
  }
  return before.obstacle === obstacle ? undefined : { ...before, obstacle };
}

/** The error's message is not used, because it may name a key. */
function describeObstacle({ child, parent, field, index }: Link, { code }: StoreError): string {
  if (code === 'INDEX_BUILDING') return `Index ${child.name}.${index} is being built.`;
  if (code !== 'QUORUM_UNAVAILABLE' && code !== 'READ_TIMEOUT')
    return `A request failed with ${code}.`;
  const unprepared = isPrepared(child, field) ? mayHideRevival(parent) && parent : child;
  if (!unprepared) return 'Too few replicas respond.';
  return `A replica does not respond. The cascade needs every replica until the stored records of ${unprepared.name} are prepared.`;
}
