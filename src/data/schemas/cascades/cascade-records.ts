import { z } from 'zod';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Job } from '../../service/jobs/job.ts';
import type { Modified, SystemRecords } from '../../metadata/system/system-records.ts';
import { openFollowerRecords, positionsSchema } from '../follower/follower-records.ts';
import type { Positions } from '../follower/log-tails.ts';
import { backlogSchema, withFindings, type Backlog, type Findings } from './backlog.ts';

const recordSchema = z.object({
  backlog: backlogSchema.optional(),
  /** Every change before them is in a backlog or needs no work. */
  positions: positionsSchema.optional(),
});

const backlogPrefix = 'backlog/';
const positionsKey = 'positions';

/** The stored state of all cascades. A link has a backlog only while it has work. */
export class CascadeRecords {
  readonly #random: Deps['random'];
  readonly #records: SystemRecords<z.output<typeof recordSchema>>;

  constructor(deps: Deps, cluster: Cluster) {
    this.#random = deps.random;
    this.#records = openFollowerRecords(deps, cluster, recordSchema);
  }

  /** Lists the backlogs of one tenant, or of all. */
  async list(tenant?: string): Promise<readonly (Job & { readonly backlog: Backlog })[]> {
    const rows = await this.#records.list(tenant ? keyOf({ tenant, id: '' }) : backlogPrefix);
    return rows.flatMap(({ key, record: { backlog } }) => {
      const [owner = '', ...id] = key.slice(backlogPrefix.length).split('/');
      return backlog ? { tenant: owner, id: id.join('/'), backlog } : [];
    });
  }

  async read(job: Job): Promise<Backlog | undefined> {
    return (await this.#records.read(keyOf(job)))?.backlog;
  }

  async add(job: Job, findings: Findings): Promise<void> {
    const stamp = this.#random.hex(6);
    await this.#records.change(keyOf(job), (before) => ({
      backlog: withFindings(before?.backlog, findings, stamp),
    }));
  }

  /** Changes a backlog that exists. Returns undefined unless it stored a new one. */
  async change(
    job: Job,
    modify: (before: Backlog) => Modified<Backlog>,
  ): Promise<Backlog | undefined> {
    const record = await this.#records.change(keyOf(job), (before) => {
      const backlog = before?.backlog && modify(before.backlog);
      return typeof backlog === 'object' ? { backlog } : backlog;
    });
    return record?.backlog;
  }

  async readPositions(): Promise<Positions> {
    return (await this.#records.read(positionsKey))?.positions ?? {};
  }

  async savePositions(positions: Positions): Promise<void> {
    await this.#records.change(positionsKey, () => ({ positions }));
  }
}

function keyOf({ tenant, id }: Job): string {
  return `${backlogPrefix}${tenant}/${id}`;
}
