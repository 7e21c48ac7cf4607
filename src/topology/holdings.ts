import type { Cluster } from '../consistency/cluster.ts';
import type { Keyspace } from '../consistency/keyspaces/keyspace.ts';
import { bucketsOf, type RepairKeyspace } from '../repair/anti-entropy/repair-keyspace.ts';
import { wholeRing, type TokenRange } from '../replica/buckets.ts';
import type { GuardedReplica } from '../replica/guarded-replica.ts';
import type { Replica } from '../replica/replica.ts';
import type { Clock } from '../runtime/clock.ts';
import type { Holding } from './plan-figures.ts';
import { holdsTheRecord } from './topology-keeper.ts';

export interface HoldingDeps {
  readonly clock: Clock;
  readonly cluster: Cluster;
}

const callMs = 5_000;
/** Keyspaces that are asked about at once. */
const atOnce = 32;
/** A part of the ring tells of the whole, where it holds so many keys. */
const samplePart = 64;
const sampleKeys = 500;
const weighedKeys = 100;
const weighedBytes = 1_048_576;
/** What a row has beside its key and its values. */
const rowBytes = 150;

/**
 * About how much each keyspace holds: few rows are looked at, however many there are. One that cannot be
 * counted is left out.
 */
export async function holdingsOf(
  deps: HoldingDeps,
  keyspaces: readonly Keyspace[],
): Promise<readonly Holding[]> {
  const found = await inGroups(keyspaces, (one) => holdingOf(deps, one).catch(() => undefined));
  return found.flatMap((holding) => holding ?? []);
}

/** How many keys a replica holds that is no member. Rejects where that cannot be told. */
export async function strayKeys(
  { clock, cluster }: HoldingDeps,
  replica: GuardedReplica,
  keyspaces: readonly Keyspace[],
): Promise<number> {
  // Members that leave keep the record of the topology, which leads those on that look for it there.
  const others = keyspaces.filter((keyspace) => !holdsTheRecord(keyspace));
  const counts = await inGroups(others, (keyspace) =>
    counted(clock, { keyspace: cluster.repairView(keyspace), replica, tokens: wholeRing }),
  );
  return counts.flat().reduce((sum, count) => sum + count, 0);
}

/** About how much one keyspace holds. Errors: those of a replica that cannot be asked. */
export async function holdingOf(
  { clock, cluster }: HoldingDeps,
  keyspace: Keyspace,
): Promise<Holding> {
  const { tenant, name, partitioner, splitKeys, replicationFactor, mayHaveFewer } = keyspace;
  const view = cluster.repairView(keyspace);
  const holders = cluster.members.filter(({ state }) => state === 'UP');
  const count = async (part: number): Promise<readonly number[]> => {
    const tokens = { from: 0, to: wholeRing.to / part };
    const all = await Promise.all(
      holders.map((replica) => counted(clock, { keyspace: view, replica, tokens })),
    );
    // Every key lies on as many members as it has copies, and of those some may be away.
    const factor = Math.min(replicationFactor, cluster.members.length);
    const copies = (factor * holders.length) / cluster.members.length;
    return (all[0] ?? []).map((_, at) => {
      const counts = all.map((one) => one[at] ?? 0);
      // A range lies on its own replicas as a whole.
      if (partitioner === 'RANGE') return part * Math.max(...counts);
      return (part * counts.reduce((sum, one) => sum + one, 0)) / copies;
    });
  };
  const sample = await count(samplePart);
  const isEnough = sample.reduce((sum, one) => sum + one, 0) >= samplePart * sampleKeys;
  const id = `${tenant}/${keyspace.storageName}`;
  const rules = { id, partitioner, splitKeys, replicationFactor, mayHaveFewer };
  const keys = isEnough ? sample : await count(1);
  return { tenant, name, rules, keys, bytesPerKey: await weight({ clock, cluster }, view) };
}

/** By ranges where the keyspace has some, else in one number. */
async function counted(
  clock: Clock,
  what: { keyspace: RepairKeyspace; replica: GuardedReplica; tokens: TokenRange },
): Promise<readonly number[]> {
  const { keyspace, replica, tokens } = what;
  const isByRange = keyspace.partitioner === 'RANGE';
  const all = bucketsOf(keyspace, tokens);
  const request = isByRange ? all : { ...all, dealing: { arcs: 1 } };
  const buckets = await replica.bucketDigests(request, inTime(clock));
  const parts = isByRange ? keyspace.partitions : 1;
  return Array.from({ length: parts }, (_, at) => buckets.get(at)?.count ?? 0);
}

/** The first replica that holds this key and is UP; where none is, the first one. */
export function holderOf(
  cluster: Cluster,
  keyspace: RepairKeyspace,
  key: string,
): Replica | undefined {
  const primaries = keyspace.primariesOf(keyspace.partitionOf(key));
  const up = cluster.members.filter(({ state }) => state === 'UP');
  return primaries.find(({ id }) => up.some((member) => member.id === id)) ?? primaries[0];
}

/** What a key weighs, by the first hundred from `from` on. */
export async function weight(
  { clock, cluster }: HoldingDeps,
  keyspace: RepairKeyspace,
  from = '',
): Promise<number> {
  const { tenant, storageName } = keyspace;
  const holder = holderOf(cluster, keyspace, from);
  const page = { reverse: false, limit: weighedKeys, bytes: weighedBytes };
  const request = { tenant, storageName, from, ...page };
  const { cells = [] } = (await holder?.scan(request, inTime(clock))) ?? {};
  const bytes = cells.map(({ key, stored }) =>
    stored.cell.siblings.reduce((sum, { value }) => sum + (value?.length ?? 0), key.length),
  );
  return rowBytes + bytes.reduce((sum, one) => sum + one, 0) / Math.max(1, bytes.length);
}

function inTime(clock: Clock): { deadlineMs: number } {
  return { deadlineMs: clock.monotonicMs() + callMs };
}

/** Asks about all of them, some at a time. */
export async function inGroups<A, B>(
  all: readonly A[],
  ask: (one: A) => Promise<B>,
): Promise<readonly B[]> {
  const answers: B[] = [];
  for (let at = 0; at < all.length; at += atOnce)
    answers.push(...(await Promise.all(all.slice(at, at + atOnce).map(ask))));
  return answers;
}
