import type { Cluster } from '../metadata/cluster/cluster.ts';
import type { Directory } from '../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../metadata/keyspaces/keyspace.ts';
import { fenceOlderGateways } from '../metadata/keyspaces/older-gateways.ts';
import { compareKeys } from '../../replication/placement/key-order.ts';
import { rangesOfSplitKeys } from '../../replication/placement/key-range.ts';
import type { PartitionerName } from '../../replication/placement/partitioner.ts';
import { fullRing } from '../../replication/replica/buckets.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { deadlineIn } from '../../base/runtime/deadline.ts';
import { estimateKeyspaceSizes, mapLimited } from './keyspace-sizes.ts';
import { shortestSeparator } from './load/split-key.ts';
import {
  addedListBytes,
  dequeue,
  enqueue,
  maxRangesPerChange,
  spareListBytes,
  maxRangesToHash,
  targetPartitioner,
  type PreparedChange,
} from './partitioner-queue.ts';
import { isUnavailable, pruneDroppedKeyspaces } from './range-administration.ts';
import { rangesIn } from './range-edits.ts';
import type { MovablePartitioner } from './record.ts';
import type { TopologyManager } from './topology-manager.ts';

export interface PartitionerChangeDeps {
  readonly clock: Clock;
  readonly cluster: Cluster;
  readonly directory: Pick<Directory, 'all' | 'reload'>;
  readonly manager: Pick<TopologyManager, 'current' | 'refresh' | 'change'>;
  /** The size above which a range splits. */
  readonly splitBytes: number;
  /** How long the balancer needs without a change in progress to start its own; 0 if it is off. */
  readonly balancerTurnMs: number;
}

/** The balancer gets a turn after this many moves, because a tenant's pushes could follow each other forever. */
const maxMovesInARow = 5;
/** Room in the topology record for the ranges of a large keyspace, which are chosen only when its change starts. */
const reservedBytes = 16_384;
const sampledKeys = 1_000;
const callTimeoutMs = 5_000;

export interface PartitionerChange {
  readonly keyspace: Keyspace;
  readonly from: PartitionerName;
  readonly to: PartitionerName;
  /** A clause that says why the change is impossible. */
  readonly obstacle: string | undefined;
}

/** Moves keyspaces between RANGE and CONSISTENT_HASH, online. */
export class PartitionerChanges {
  readonly #deps: PartitionerChangeDeps;
  #movesInARow = 0;
  #waitsUntilMs = -Infinity;

  constructor(deps: PartitionerChangeDeps) {
    this.#deps = deps;
  }

  /** Returns the changes that would give the keyspaces these partitioners. Throws quorum read errors. */
  async plan(
    wanted: ReadonlyMap<Keyspace, PartitionerName>,
  ): Promise<readonly PartitionerChange[]> {
    const record = await this.#deps.manager.refresh();
    const layout = record?.change ?? record ?? {};
    const queuedBytes = JSON.stringify(record?.queued ?? {}).length;
    let spareBytes = spareListBytes(layout) - queuedBytes - reservedBytes;
    return [...wanted].flatMap(([keyspace, to]) => {
      const from = targetPartitioner(record, keyspace);
      if (from === to) return [];
      spareBytes -= addedListBytes(layout, keyspace, []);
      const ranges = rangesIn(layout, keyspace).length;
      return { keyspace, from, to, obstacle: obstacleOf(from, to, { ranges, spareBytes }) };
    });
  }

  /** Queues changes that have no obstacle. Throws consensus errors, and those of `fenceOlderGateways`. */
  async request(changes: readonly Pick<PartitionerChange, 'keyspace' | 'to'>[]): Promise<void> {
    const { cluster, manager } = this.#deps;
    const movable = changes.flatMap(({ keyspace, to }) =>
      to === 'MODULO_HASH' ? [] : { keyspace, to },
    );
    await fenceOlderGateways(this.#deps, cluster, 'change a partitioner', 'homes');
    await manager.change((record) => enqueue(record, movable));
  }

  /** Starts the queued changes, unless a member is unavailable. Rejects if a replica fails. */
  async startQueued(): Promise<void> {
    const { clock, cluster, manager, balancerTurnMs } = this.#deps;
    if (this.#movesInARow === maxMovesInARow)
      [this.#movesInARow, this.#waitsUntilMs] = [0, clock.monotonicMs() + balancerTurnMs];
    if (clock.monotonicMs() < this.#waitsUntilMs || cluster.members.some(isUnavailable)) return;
    // The balancer does this too, but it may be off.
    await pruneDroppedKeyspaces(this.#deps);
    const queued = Object.entries(manager.current?.queued ?? {}).slice(0, maxRangesPerChange);
    const prepared = await mapLimited(queued, ([id, to]) => prepare(this.#deps, id, to));
    const { change } = await manager.change((record) => dequeue(record, prepared));
    if (change) this.#movesInARow += 1;
  }
}

function obstacleOf(
  from: PartitionerName,
  to: PartitionerName,
  { ranges, spareBytes }: { ranges: number; spareBytes: number },
): string | undefined {
  if (from === 'MODULO_HASH' || to === 'MODULO_HASH')
    return 'only RANGE and CONSISTENT_HASH can change into each other';
  if (spareBytes < 0) return "the cluster's list of ranges is full until an operator merges some";
  return to === 'CONSISTENT_HASH' && ranges > maxRangesToHash
    ? `it has too many ranges: ${ranges} (limit ${maxRangesToHash})`
    : undefined;
}

async function prepare(
  deps: PartitionerChangeDeps,
  id: string,
  to: MovablePartitioner,
): Promise<PreparedChange> {
  const [tenant = '', storageName = ''] = id.split('/');
  const found = await deps.directory.reload(tenant, storageName.split('@')[0] ?? '');
  const keyspace = found?.storageName === storageName ? found : undefined;
  if (to === 'CONSISTENT_HASH') return { id, keyspace, ranges: [] };
  const splitKeys = keyspace ? await findSplitKeys(deps, keyspace) : [];
  const ranges = rangesOfSplitKeys(splitKeys, tenant).map((range) =>
    range.from === '' ? range : { ...range, isAutomatic: true as const },
  );
  return { id, keyspace, ranges };
}

/** Divides a hashed keyspace into ranges of equal size. As a single range, a large one could fill its home replicas. */
async function findSplitKeys(
  { clock, cluster, splitBytes }: PartitionerChangeDeps,
  keyspace: Keyspace,
): Promise<readonly string[]> {
  if (keyspace.replicationFactor >= cluster.members.length) return [];
  const [size] = await estimateKeyspaceSizes({ clock, cluster }, [keyspace]);
  if (!size) throw new Error(`no replica of "${keyspace.name}" returned its size`);
  const { keys: counts, bytesPerKey } = size;
  const total = counts.reduce((sum, count) => sum + count, 0);
  const wanted = Math.min(maxRangesToHash, Math.ceil((total * bytesPerKey) / splitBytes));
  if (wanted < 2) return [];
  // The keys at the start of the ring are a random sample, and each is on a member.
  const tokens = [{ from: 0, to: Math.ceil(fullRing.to * Math.min(1, sampledKeys / total)) }];
  const { tenant, storageName } = keyspace;
  const request = { tenant, storageName, tokens, limit: 2 * sampledKeys };
  const pages = await mapLimited(cluster.members, (member) =>
    member.keyDigests(request, deadlineIn(clock, callTimeoutMs)),
  );
  const sample = [...new Set(pages.flatMap(({ keys }) => keys.map(({ key }) => key)))];
  sample.sort(compareKeys);
  const splitKeys = Array.from({ length: wanted - 1 }, (_, index) => {
    const at = Math.floor(((index + 1) * sample.length) / wanted);
    const [before, key] = [sample[at - 1], sample[at]];
    return before === undefined || key === undefined ? [] : [shortestSeparator(before, key)];
  });
  return [...new Set(splitKeys.flat())];
}
