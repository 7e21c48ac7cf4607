import { checkKey } from '../metadata/keyspaces/key-checks.ts';
import type { Cluster } from '../metadata/cluster/cluster.ts';
import type { Directory } from '../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../metadata/keyspaces/keyspace.ts';
import { badInput, StoreError } from '../../base/errors.ts';
import type { KeyRange } from '../../replication/placement/key-range.ts';
import type { Member } from '../../replication/placement/membership.ts';
import { bestPoint } from '../../replication/placement/range-points.ts';
import { regionSizes, totalCopies, type CopyCounts } from '../../replication/placement/regions.ts';
import type { Token } from '../../replication/placement/token.ts';
import type { GuardedReplica } from '../../replication/replica/guard/guarded-replica.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { deadlineIn } from '../../base/runtime/deadline.ts';
import { plural } from '../../base/runtime/plural.ts';
import { copiesOf } from './copy-changes.ts';
import { groupByRange, holdingsOf, settledLayout } from './holdings.ts';
import { loadOf } from './load/balancing-policy.ts';
import type { LoadReports } from './load/load-reports.ts';
import type { RangeSizes } from './load/range-sizes.ts';
import { hasSpareMembers } from './load/range-stats.ts';
import {
  keyspaceId,
  mergeAt,
  moveTo,
  indexOfRange,
  rangesIn,
  quote,
  splitAt,
  withRanges,
} from './range-edits.ts';
import { changeInProgressMessage } from './plan.ts';
import { rangeViews, type RangeView } from './range-view.ts';
import { replaceRanges, type TopologyRecord } from './record.ts';
import { storageView, type StorageQuery, type StorageView } from './storage-view.ts';
import type { TopologyManager } from './topology-manager.ts';

export interface RangeDeps {
  readonly clock: Clock;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly manager: TopologyManager;
  readonly sizes: RangeSizes;
  readonly loadReports: LoadReports;
}

const maxListedTenants = 1_000;
const pingTimeoutMs = 2_000;

/** Identifies a keyspace by its tenant's storage name and its own name. */
export interface KeyspaceName {
  readonly tenant: string;
  readonly keyspace: string;
}

/** The operator API for splitting, merging and moving the ranges of RANGE keyspaces. */
export class RangeAdministration {
  readonly #deps: RangeDeps;

  constructor(deps: RangeDeps) {
    this.#deps = deps;
  }

  /** Lists the ranges of one or all RANGE keyspaces, with size and load. Rejects if the directory is unreadable. */
  async list(name?: KeyspaceName): Promise<readonly RangeView[]> {
    const { cluster, directory, loadReports, sizes } = this.#deps;
    const keyspaces = name
      ? [await this.#require(name)]
      : (await directory.all()).filter((keyspace) => cluster.partitionerOf(keyspace) === 'RANGE');
    const samples = await loadReports.collect().catch(() => undefined);
    const measured = await sizes.of(keyspaces);
    const { topology } = cluster;
    return [...holdingsOf(settledLayout(topology), measured).keyspaces].flatMap(([id, held]) => {
      const views = rangeViews(topology, held.keyspace);
      const bytesFrom = new Map(held.ranges.map(({ from, bytes }) => [from, bytes]));
      const isMetered = samples && hasSpareMembers(topology, held.keyspace);
      const loads = isMetered ? groupByRange(samples.get(id) ?? [], views) : undefined;
      return views.map((view, index) => {
        // While a change splits or merges a range, its parts have no sizes.
        const bytes = views.length === held.ranges.length ? bytesFrom.get(view.from) : undefined;
        const requestsPerSecond = loads && loadOf({ samples: loads[index] ?? [] });
        return { ...view, bytes: bytes && Math.round(bytes), requestsPerSecond };
      });
    });
  }

  /** Returns how full the members are, and where the tenants' data is. Rejects if the directory is unreadable. */
  async storage(query: StorageQuery): Promise<StorageView> {
    const { cluster, directory, sizes } = this.#deps;
    const { first } = query;
    if (first < 0 || first > maxListedTenants)
      throw badInput(`"first" must be from 0 to ${maxListedTenants}; got ${first}.`, 'first');
    const measured = await sizes.of(await directory.all());
    return storageView(holdingsOf(settledLayout(cluster.topology), measured), query);
  }

  /** Splits a range in two. No data moves. */
  async split(name: KeyspaceName, at: string, isAutomatic?: true): Promise<readonly RangeView[]> {
    checkKey(at, 'at');
    return this.#editRanges(name, (ranges) => splitAt(ranges, at, isAutomatic));
  }

  /** Merges the range that starts at `at` into the previous one, moving its data if their replicas differ. */
  async merge(name: KeyspaceName, at: string): Promise<readonly RangeView[]> {
    await this.#pingUnavailable();
    return this.#editRanges(name, (ranges) => mergeAt(ranges, at));
  }

  /**
   * Moves a range to the replicas `to`. If they are fewer than the replication factor, the rest are chosen to minimize
   * copying. The range then never moves automatically.
   */
  async move(
    name: KeyspaceName,
    from: string,
    to: readonly string[],
  ): Promise<readonly RangeView[]> {
    await this.#pingUnavailable();
    return this.#editRanges(name, (ranges, keyspace, record) => {
      indexOfRange(ranges, from, 'from');
      return moveTo(ranges, from, this.#findPoint(to, { from, keyspace, record }));
    });
  }

  /** Returns a ring point whose primaries include `to`. */
  #findPoint(
    to: readonly string[],
    target: { from: string; keyspace: Keyspace; record: TopologyRecord },
  ): Token {
    const { keyspace, record, from } = target;
    const { members } = record;
    const copies = copiesOf(record, keyspace);
    checkReplicas(to, { members: members.map(({ id }) => id), factor: totalCopies(copies) });
    checkRegions(to, members, copies);
    const { cluster } = this.#deps;
    const view = rangeViews(cluster.topology, keyspace).find((range) => range.from === from);
    const point = bestPoint(members, copies, (primaries) =>
      to.every((id) => primaries.includes(id))
        ? primaries.filter((id) => view?.replicas.includes(id)).length
        : undefined,
    );
    if (point !== undefined) return point;
    throw badInput(
      `Cannot place a range on ${to.join(', ')} together, because copies must be spread across zones. Specify fewer replicas.`,
      'to',
      { value: to },
    );
  }

  async #editRanges(
    name: KeyspaceName,
    modify: (
      ranges: readonly KeyRange[],
      keyspace: Keyspace,
      record: TopologyRecord,
    ) => readonly KeyRange[],
  ): Promise<readonly RangeView[]> {
    const { cluster, manager } = this.#deps;
    const keyspace = await this.#require(name);
    await manager.change((record) => {
      if (record.change)
        throw new StoreError('CONTENDED', `${changeInProgressMessage(record.change)}.`);
      const ranges = rangesIn(record, keyspace);
      if (ranges.length === 0)
        throw new StoreError(
          'CONTENDED',
          `The partitioner of "${keyspace.name}" has just changed.`,
        );
      const next = withRanges(record, keyspace, modify(ranges, keyspace, record));
      if (next.change) this.#requireAllAvailable();
      return next;
    });
    return rangeViews(cluster.topology, keyspace);
  }

  /** Refreshes the state of unavailable members, which may have just recovered. */
  async #pingUnavailable(): Promise<void> {
    const { clock, cluster } = this.#deps;
    const options = deadlineIn(clock, pingTimeoutMs);
    await Promise.allSettled(
      cluster.members.filter(isUnavailable).map((replica) => replica.ping(options)),
    );
  }

  /** Data can move only while all members are available, because any of them may hold the only copy of a write. */
  #requireAllAvailable(): void {
    const unavailable = this.#deps.cluster.members.find(isUnavailable);
    if (!unavailable) return;
    throw new StoreError(
      'QUORUM_UNAVAILABLE',
      `Cannot move data while replica "${unavailable.id}" is ${unavailable.state}. Wait until it is UP.`,
    );
  }

  async #require({ tenant, keyspace: name }: KeyspaceName): Promise<Keyspace> {
    const keyspace = await this.#deps.directory.require(tenant, name);
    const partitioner = this.#deps.cluster.partitionerOf(keyspace);
    if (partitioner === 'RANGE') return keyspace;
    throw badInput(
      `Keyspace "${name}" has no ranges: its partitioner is ${partitioner}, not RANGE.`,
      'keyspace',
      { value: name },
    );
  }
}

/** Removes the ranges of dropped keyspaces from the topology record. */
export async function pruneDroppedKeyspaces({
  directory,
  manager,
}: {
  readonly directory: Pick<Directory, 'all'>;
  readonly manager: Pick<TopologyManager, 'current' | 'change'>;
}): Promise<void> {
  const { current } = manager;
  if (!current?.ranges) return;
  const ids = new Set((await directory.all()).map(keyspaceId));
  const remaining = Object.entries(current.ranges).filter(([id]) => ids.has(id));
  if (remaining.length === Object.keys(current.ranges).length) return;
  // Require the same epoch, since a newer record may hold ranges of a keyspace created after the listing.
  await manager.change((record) =>
    record.epoch === current.epoch && !record.change
      ? replaceRanges(record, Object.fromEntries(remaining))
      : undefined,
  );
}

/** A SUSPECT replica still counts as available. */
export function isUnavailable({ state }: Pick<GuardedReplica, 'state'>): boolean {
  return state === 'DOWN' || state === 'REPAIRING';
}

/** The public methods, so that tests can substitute a fake. */
export type RangeAdmin = Pick<RangeAdministration, keyof RangeAdministration>;

function checkRegions(to: readonly string[], members: readonly Member[], counts: CopyCounts): void {
  if (typeof counts === 'number') return;
  for (const [region, size] of regionSizes(members.filter(({ id }) => to.includes(id)))) {
    const copies = counts.find((entry) => entry.region === region)?.copies ?? 0;
    if (size <= copies) continue;
    const message = `Too many replicas in region "${region}": got ${size}, but the keyspace has ${plural(copies, 'copy', 'copies')} there.`;
    throw badInput(message, 'to', { value: to });
  }
}

function checkReplicas(
  to: readonly string[],
  { members, factor }: { members: readonly string[]; factor: number },
): void {
  const invalid = (message: string) => badInput(message, 'to', { value: to });
  if (to.length === 0) throw invalid('Specify at least one replica to hold the range.');
  const duplicate = to.find((id, index) => to.indexOf(id) !== index);
  if (duplicate !== undefined)
    throw invalid(`Replica ${quote(duplicate)} is listed more than once.`);
  const unknown = to.find((id) => !members.includes(id));
  if (unknown !== undefined)
    throw invalid(
      `Replica ${quote(unknown)} is not a cluster member. Members: ${members.join(', ')}.`,
    );
  if (to.length > factor)
    throw invalid(
      `Too many replicas: got ${to.length}, but the keyspace's replication factor is ${factor}.`,
    );
}
