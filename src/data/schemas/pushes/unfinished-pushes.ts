import type { Records } from '../../metadata/system/system-records.ts';
import { pushOvertaken, type PushLease } from './push-lease.ts';
import {
  packSchema,
  type Preparation,
  type PushedSchema,
  type PushProgress,
  type SchemaBody,
} from './schema-records.ts';

/** The target of a push that has passed its checks and has not ended. */
export interface UnfinishedPush extends SchemaBody {
  readonly tenant: string;
  readonly progress: PushProgress;
}

/** No tenant's name starts with "$", so these keys form one range that holds nothing else. */
const prefix = '$unfinished/';

export function unfinishedKey(tenant: string): string {
  return prefix + tenant;
}

/**
 * The targets of unfinished pushes, at most one per tenant.
 *
 * They share the keyspace of the published schemas, which older gateways already repair and move, but never list.
 */
export class UnfinishedPushes {
  readonly #records: Pick<Records<SchemaBody>, 'change' | 'list'>;

  constructor(records: Pick<Records<SchemaBody>, 'change' | 'list'>) {
    this.#records = records;
  }

  /** Reads one range at QUORUM, however many tenants there are. */
  async list(onlyTenant?: string): Promise<readonly UnfinishedPush[]> {
    const rows = await this.#records.list(prefix + (onlyTenant ?? ''));
    return rows
      .flatMap(({ key, record }) => toPush(key.slice(prefix.length), record) ?? [])
      .filter(({ tenant }) => tenant === (onlyTenant ?? tenant));
  }

  /** Reads by consensus, which decides a write that a dead gateway left half accepted. */
  async read({ tenant }: PushLease): Promise<UnfinishedPush | undefined> {
    let latest: SchemaBody | undefined;
    await this.#records.change(unfinishedKey(tenant), (before) => void (latest = before));
    return toPush(tenant, latest);
  }

  /** Replaces the tenant's target. Once this resolves, every later holder of the lease finds it. */
  async store(lease: PushLease, schema: PushedSchema, progress: PushProgress): Promise<void> {
    const body = { ...packSchema(schema, lease.fence), progress };
    await this.#change(lease, () => body);
    await lease.confirm();
  }

  async update(lease: PushLease, changes: Partial<PushProgress>): Promise<void> {
    const { fence } = lease;
    await this.#change(
      lease,
      (before) =>
        before?.progress && { ...before, fence, progress: { ...before.progress, ...changes } },
    );
  }

  /** Needs no lease. Returns undefined, and changes nothing, if `modify` does or the push has been taken over. */
  async updatePreparation(
    { tenant, fence }: UnfinishedPush,
    modify: (before: Preparation) => Preparation | undefined,
  ): Promise<Preparation | undefined> {
    const changed = await this.#records.change(unfinishedKey(tenant), (before) => {
      if (before?.fence !== fence || !before.progress?.isWaiting) return undefined;
      const preparation = modify(before.progress.preparation ?? {});
      return preparation && { ...before, progress: { ...before.progress, preparation } };
    });
    return changed?.progress?.preparation;
  }

  /** Keeps a target whose fencing token is higher than `fence`. */
  async remove({ tenant, fence }: Pick<PushLease, 'tenant' | 'fence'>): Promise<void> {
    await this.#records.change(unfinishedKey(tenant), (before) =>
      before && before.fence <= fence ? 'REMOVED' : undefined,
    );
  }

  async #change(
    { tenant, fence }: PushLease,
    modify: (before: SchemaBody | undefined) => SchemaBody | undefined,
  ): Promise<void> {
    const changed = await this.#records.change(unfinishedKey(tenant), (before) =>
      before && before.fence > fence ? undefined : modify(before),
    );
    if (!changed) throw pushOvertaken();
  }
}

function toPush(tenant: string, body: SchemaBody | undefined): UnfinishedPush | undefined {
  return body?.progress && { ...body, tenant, progress: body.progress };
}
