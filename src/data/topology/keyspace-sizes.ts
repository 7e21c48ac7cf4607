import type { Cluster } from '../metadata/cluster/cluster.ts';
import type { Keyspace } from '../metadata/keyspaces/keyspace.ts';
import {
  bucketRequest,
  type RepairKeyspace,
} from '../../replication/repair/anti-entropy/repair-keyspace.ts';
import { fullRing, type TokenRange } from '../../replication/replica/buckets.ts';
import type { GuardedReplica } from '../../replication/replica/guard/guarded-replica.ts';
import type { Replica } from '../../replication/replica/replica.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { keyspaceId } from './range-edits.ts';
import { deadlineIn } from '../../base/runtime/deadline.ts';
import { forEachLimited } from '../../base/runtime/limiter.ts';
import type { KeyspaceSize } from './plan-estimate.ts';
import { isTopologyKeyspace } from './topology-manager.ts';

export interface KeyspaceSizeDeps {
  readonly clock: Clock;
  readonly cluster: Cluster;
}

const callTimeoutMs = 5_000;
const maxConcurrentCalls = 32;
/** The first 1/64 of the ring is used as a sample if it holds at least `minSampleKeys` keys. */
const sampleDivisor = 64;
const minSampleKeys = 500;
const sizeSampleKeys = 100;
const sizeSampleBytes = 1_048_576;
/** Approximate size of a row without its key and values. */
const rowOverheadBytes = 150;

/** Estimates the size of each keyspace by sampling. Keyspaces that cannot be counted are omitted. */
export async function estimateKeyspaceSizes(
  deps: KeyspaceSizeDeps,
  keyspaces: readonly Keyspace[],
): Promise<readonly KeyspaceSize[]> {
  const sizes = await mapLimited(keyspaces, (keyspace) =>
    estimateKeyspaceSize(deps, keyspace).catch(() => undefined),
  );
  return sizes.flatMap((size) => size ?? []);
}

/** Counts the keys that a non-member holds. Rejects if the replica does not respond. */
export async function countLeftoverKeys(
  { clock, cluster }: KeyspaceSizeDeps,
  replica: GuardedReplica,
  keyspaces: readonly Keyspace[],
): Promise<number> {
  // Former members deliberately retain the topology record, to redirect outdated gateways.
  const others = keyspaces.filter((keyspace) => !isTopologyKeyspace(keyspace));
  const counts = await mapLimited(others, (keyspace) =>
    countKeys(clock, { keyspace: cluster.repairView(keyspace), replica, tokens: fullRing }),
  );
  return sum(counts.flat());
}

/** Estimates the size of one keyspace. Rejects if a replica does not respond. */
export async function estimateKeyspaceSize(
  { clock, cluster }: KeyspaceSizeDeps,
  keyspace: Keyspace,
): Promise<KeyspaceSize> {
  const { tenant, name, partitioner, splitKeys, replicationFactor, allowsFewerReplicas } = keyspace;
  const { regions, hasHome } = keyspace;
  const view = cluster.repairView(keyspace);
  const holders = cluster.members.filter(({ state }) => state === 'UP');
  const count = async (divisor: number): Promise<readonly number[]> => {
    const tokens = { from: 0, to: fullRing.to / divisor };
    const perReplica = await Promise.all(
      holders.map((replica) => countKeys(clock, { keyspace: view, replica, tokens })),
    );
    // The expected number of copies of each key on the members that are UP.
    const factor = Math.min(replicationFactor, cluster.members.length);
    const copies = regions
      ? Math.max(1, copiesOn(holders, view))
      : (factor * holders.length) / cluster.members.length;
    return (perReplica[0] ?? []).map((_, index) => {
      const counts = perReplica.map((replicaCounts) => replicaCounts[index] ?? 0);
      // Each of a range's replicas holds all of it, so take the maximum.
      if (view.partitioner === 'RANGE') return divisor * Math.max(...counts);
      return (divisor * sum(counts)) / copies;
    });
  };
  const sample = await count(sampleDivisor);
  const isEnough = sum(sample) >= sampleDivisor * minSampleKeys;
  const id = keyspaceId(keyspace);
  const rules = {
    id,
    tenant,
    hasHome,
    partitioner,
    splitKeys,
    replicationFactor,
    regions,
    allowsFewerReplicas,
  };
  const keys = isEnough ? sample : await count(1);
  return {
    tenant,
    name,
    rules,
    keys,
    bytesPerKey: await estimateBytesPerKey({ clock, cluster }, view),
  };
}

/** Returns the mean number of copies that `holders` have of each key. */
function copiesOn(holders: readonly Replica[], keyspace: RepairKeyspace): number {
  const held = Array.from(
    { length: keyspace.partitions },
    (_, partition) =>
      keyspace.primariesOf(partition).filter((replica) => holders.includes(replica)).length,
  );
  return sum(held) / keyspace.partitions;
}

/** Returns one count per range, or a single count for a hash-partitioned keyspace. */
async function countKeys(
  clock: Clock,
  args: { keyspace: RepairKeyspace; replica: GuardedReplica; tokens: TokenRange },
): Promise<readonly number[]> {
  const { keyspace, replica, tokens } = args;
  const isByRange = keyspace.partitioner === 'RANGE';
  const byPartition = bucketRequest(keyspace, tokens);
  const request = isByRange ? byPartition : { ...byPartition, bucketing: { arcs: 1 } };
  const buckets = await replica.bucketDigests(request, deadlineIn(clock, callTimeoutMs));
  const bucketCount = isByRange ? keyspace.partitions : 1;
  return Array.from({ length: bucketCount }, (_, index) => buckets.get(index)?.count ?? 0);
}

/** Returns the key's first primary that is UP, or its first primary if none is. */
export function holderOf(
  cluster: Cluster,
  keyspace: RepairKeyspace,
  key: string,
): Replica | undefined {
  const primaries = keyspace.primariesOf(keyspace.partitionOf(key));
  const up = cluster.members.filter(({ state }) => state === 'UP');
  return primaries.find(({ id }) => up.some((member) => member.id === id)) ?? primaries[0];
}

/** Estimates the average row size from the first 100 keys at or after `from`. */
export async function estimateBytesPerKey(
  { clock, cluster }: KeyspaceSizeDeps,
  keyspace: RepairKeyspace,
  from = '',
): Promise<number> {
  const { tenant, storageName } = keyspace;
  const holder = holderOf(cluster, keyspace, from);
  const page = { reverse: false, limit: sizeSampleKeys, bytes: sizeSampleBytes };
  const request = { tenant, storageName, from, ...page };
  const { cells = [] } = (await holder?.scan(request, deadlineIn(clock, callTimeoutMs))) ?? {};
  const bytes = cells.map(
    ({ key, stored }) =>
      key.length + sum(stored.cell.siblings.map(({ value }) => value?.length ?? 0)),
  );
  return rowOverheadBytes + sum(bytes) / Math.max(1, bytes.length);
}

/** Like `Promise.all` over `items.map(call)`, with at most `maxConcurrentCalls` in flight. */
export async function mapLimited<A, B>(
  items: readonly A[],
  call: (item: A) => Promise<B>,
): Promise<readonly B[]> {
  const results: B[] = [];
  await forEachLimited(items.entries(), maxConcurrentCalls, async ([index, item]) => {
    results[index] = await call(item);
  });
  return results;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, value) => total + value, 0);
}
