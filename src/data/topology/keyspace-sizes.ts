import type { Cluster } from '../metadata/cluster/cluster.ts';
import type { Keyspace } from '../metadata/keyspaces/keyspace.ts';
import { RING_SIZE, type Token } from '../../replication/placement/token.ts';
import { fullRing } from '../../replication/replica/buckets.ts';
import type { GuardedReplica } from '../../replication/replica/guard/guarded-replica.ts';
import type { RowSample, SampleRequest } from '../../replication/replica/size-sampler.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { deadlineIn } from '../../base/runtime/deadline.ts';
import { forEachLimited } from '../../base/runtime/limiter.ts';
import {
  groupByRange,
  holdingsOf,
  locate,
  settledLayout,
  type Location,
  type Measurement,
} from './holdings.ts';
import { weightOf } from './load/split-key.ts';
import type { KeyspaceSize } from './plan-estimate.ts';
import { keyspaceId } from './range-edits.ts';
import { isTopologyKeyspace } from './topology-manager.ts';

export interface KeyspaceSizeDeps {
  readonly clock: Clock;
  readonly cluster: Cluster;
  /** A range of half this size is sampled closely enough to be split. */
  readonly splitBytes?: number;
  /** See `SampleRequest.start`. */
  readonly start?: Token;
}

const callTimeoutMs = 10_000;
const maxConcurrentCalls = 32;
/** The rows that a holder reads of one keyspace: at first, and at least and at most for a closer sample. */
const sampleRows = { first: 32, closer: 128, most: 8_192 } as const;
/** Closer samples share this many rows of each replica, in proportion to the keyspaces' sizes. */
const closerRows = 32_768;
const maxRowsPerStatement = 16_384;
/** Approximate size of a row without its key and cell. */
const rowOverheadBytes = 100;

interface Probe {
  readonly request: SampleRequest;
  readonly keyspace: Keyspace;
  readonly location: Location;
}

/**
 * Estimates sizes from the holders that respond. Each gets one statement for hundreds of keyspaces, and then takes a
 * closer sample of those that are large or have several ranges.
 */
export async function measureKeyspaces(
  deps: KeyspaceSizeDeps,
  keyspaces: readonly Keyspace[],
): Promise<ReadonlyMap<Keyspace, Measurement>> {
  const { cluster, splitBytes = Infinity, start = 0 } = deps;
  const layout = settledLayout(cluster.topology);
  const probes = keyspaces.map((keyspace): Probe => ({
    ...{ keyspace, location: locate(layout, keyspace) },
    request: firstRequest(keyspace, start),
  }));
  const rough = await measure(deps, probes);
  const total = sum([...rough.values()].map(({ samples }) => weightOf(samples)));
  const closer = probes.flatMap((probe): Probe[] => {
    const { samples = [], hasKeys } = rough.get(probe.keyspace) ?? {};
    const bytes = weightOf(samples);
    const rows = Math.ceil((closerRows * bytes) / (total || 1));
    const isLarge = rows >= sampleRows.closer || 2 * bytes > splitBytes;
    const { length: ranges } = probe.location.ranges;
    if (hasKeys || (!isLarge && ranges < 2)) return [];
    const least = isLarge ? sampleRows.closer : sampleRows.first;
    const limit = Math.min(sampleRows.most, Math.max(least, rows));
    return [{ ...probe, request: { ...probe.request, limit, listsKeys: ranges > 0 } }];
  });
  return new Map([...rough, ...(await measure(deps, closer))]);
}

function firstRequest({ tenant, storageName }: Keyspace, start: Token): SampleRequest {
  return { tenant, storageName, start, limit: sampleRows.first, listsKeys: false };
}

async function measure(
  { clock, cluster }: KeyspaceSizeDeps,
  probes: readonly Probe[],
): Promise<ReadonlyMap<Keyspace, Measurement>> {
  const responses = new Map(probes.map(({ request }) => [request, new Map<string, RowSample>()]));
  const ask = async (replica: GuardedReplica): Promise<void> => {
    const held = probes.filter(({ location }) => location.holders.has(replica.id));
    const requests = held.map(({ request }) => request);
    for (const [request, sample] of await sampleOn(replica, clock, requests))
      responses.get(request)?.set(replica.id, sample);
  };
  await Promise.allSettled(cluster.members.filter(({ state }) => state === 'UP').map(ask));
  return new Map(
    probes.map((probe) => {
      const byHolder = responses.get(probe.request) ?? new Map<string, RowSample>();
      const combine = probe.request.listsKeys ? measureRanges : measureWhole;
      return [probe.keyspace, combine(probe, byHolder)];
    }),
  );
}

async function sampleOn(
  replica: GuardedReplica,
  clock: Clock,
  requests: readonly SampleRequest[],
): Promise<readonly (readonly [SampleRequest, RowSample])[]> {
  let rows = 0;
  const batches = Map.groupBy(requests, ({ limit }) =>
    Math.ceil((rows += limit) / maxRowsPerStatement),
  );
  const samples: RowSample[] = [];
  for (const batch of batches.values())
    samples.push(...(await replica.sampleSizes(batch, deadlineIn(clock, callTimeoutMs))));
  return requests.flatMap((request, index) => (samples[index] ? [[request, samples[index]]] : []));
}

/** Takes each range from the holder whose sample covers the most of it. */
function measureRanges(
  { location: { ranges } }: Probe,
  byHolder: ReadonlyMap<string, RowSample>,
): Measurement {
  const holders = [...byHolder].map(([id, { span, rows }]) => {
    const keys = RING_SIZE / Math.max(1, span);
    const all = rows.map(([key, bytes]) => ({
      key,
      keys,
      weight: keys * (bytes + rowOverheadBytes),
    }));
    return { id, span, groups: groupByRange(all, ranges) };
  });
  const samples = ranges.flatMap(({ replicas }, index) => {
    const candidates = holders
      .filter(({ id }) => replicas.includes(id))
      .map(({ span, groups }) => ({ span, own: groups[index] ?? [] }));
    candidates.sort((a, b) => b.span - a.span || b.own.length - a.own.length);
    return candidates[0]?.own ?? [];
  });
  return { samples, hasKeys: true, gaps: gapsIn(ranges, byHolder) };
}

/** Divides what the holders found by the part of the keyspace that their samples cover. */
function measureWhole(
  { location, request }: Probe,
  byHolder: ReadonlyMap<string, RowSample>,
): Measurement {
  const { ranges, partitions, holders, hasArcs } = location;
  const covered = sum(
    [...byHolder].map(([id, { span }]) => {
      const [held, part] = [holders.get(id)?.held ?? [], span / RING_SIZE];
      if (!hasArcs) return (part * held.length) / partitions;
      const [from, length] = [(request.start / RING_SIZE) * partitions, part * partitions];
      const overlap = (arc: number): number =>
        Math.max(0, Math.min(arc + 1, from + length) - Math.max(arc, from));
      // The sample may wrap around the end of the ring.
      return sum(held.map((arc) => overlap(arc) + overlap(arc + partitions))) / partitions;
    }),
  );
  if (covered === 0) return { samples: [], hasKeys: false, gaps: [{ from: '', to: undefined }] };
  const found = [...byHolder.values()];
  const gaps = gapsIn(ranges, byHolder);
  if (found.every(({ count, span }) => count === 0 && span === RING_SIZE))
    return { samples: [], hasKeys: true, gaps };
  const keys = sum(found.map(({ count }) => count)) / covered;
  const weight = keys * rowOverheadBytes + sum(found.map(({ bytes }) => bytes)) / covered;
  return { samples: [{ key: '', keys, weight }], hasKeys: false, gaps };
}

function gapsIn(
  ranges: Location['ranges'],
  byHolder: ReadonlyMap<string, RowSample>,
): Measurement['gaps'] {
  return ranges.filter(({ replicas }) => !replicas.some((id) => byHolder.has(id)));
}

/** Estimates the size of each keyspace by sampling. Keyspaces that cannot be counted are omitted. */
export async function estimateKeyspaceSizes(
  deps: KeyspaceSizeDeps,
  keyspaces: readonly Keyspace[],
): Promise<readonly KeyspaceSize[]> {
  const layout = settledLayout(deps.cluster.topology);
  const measured = await measureKeyspaces(deps, keyspaces);
  const all = [...holdingsOf(layout, measured).keyspaces.values()];
  return all.flatMap(({ keyspace, ranges, bytes }) => {
    if (bytes === undefined) return [];
    const parts = ranges.length > 0 ? ranges : [measured.get(keyspace)];
    const keys = parts.map((part) => sum(part?.samples.map((sample) => sample.keys) ?? []));
    const { tenant, name } = keyspace;
    const rules = { ...keyspace, id: keyspaceId(keyspace) };
    return { tenant, name, rules, keys, bytesPerKey: bytes / (sum(keys) || 1) };
  });
}

/** Counts the keys that a non-member holds. Rejects if the replica does not respond. */
export async function countLeftoverKeys(
  { clock }: KeyspaceSizeDeps,
  replica: GuardedReplica,
  keyspaces: readonly Keyspace[],
): Promise<number> {
  // Former members deliberately retain the topology record, to redirect outdated gateways.
  const requests = keyspaces
    .filter((keyspace) => !isTopologyKeyspace(keyspace))
    .map((keyspace) => firstRequest(keyspace, 0));
  const sampled = await sampleOn(replica, clock, requests);
  const counts = await mapLimited(sampled, async ([{ tenant, storageName }, sample]) => {
    if (sample.span === RING_SIZE) return sample.count;
    // An estimate could miss a few keys among many rows that a move has emptied.
    const request = { tenant, storageName, tokens: fullRing, bucketing: { arcs: 1 } };
    const buckets = await replica.bucketDigests(request, deadlineIn(clock, callTimeoutMs));
    return buckets.get(0)?.count ?? 0;
  });
  return sum(counts);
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
