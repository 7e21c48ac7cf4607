import { useRef, useState } from 'preact/hooks';
import {
  ClusterDocument,
  RangesDocument,
  type ClusterQuery,
  type RangeFragment,
} from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { listFormat } from '../ui/format.ts';
import { ClockWarning, Skew } from './clocks.tsx';
import { Ranges } from './ranges.tsx';
import { maxLatencySamples, ReplicaTable } from './replica-table.tsx';
import { Ring } from './ring.tsx';
import { TopologyChange } from './topology-change.tsx';
import { partitionRing, rangeRing } from './tracks.ts';

const pollIntervalMs = 2_000;
const rangesPollIntervalMs = 10_000;
const noVariables = {};

export function ClusterPage() {
  const { data, error, refetch } = useQuery(ClusterDocument, noVariables, pollIntervalMs);
  const latencies = useLatencies(data);
  const [highlighted, setHighlighted] = useState<string>();
  const rangeKeyspaces = useRangeKeyspaces();
  const [selected, setSelected] = useState('');
  const ranges = rangeKeyspaces.get(selected);
  if (!data) return error ? <ErrorMessage error={error} onRetry={refetch} /> : <ClusterSkeleton />;
  const { cluster, topologyChange } = data;
  return (
    <div class="cluster">
      <div class="headline">
        <h1>{summarizeHealth(cluster)}</h1>
        <p class="muted">
          Topology epoch {cluster.epoch}, as seen by this gateway. Gateway clock skew:{' '}
          <Skew ms={cluster.clockSkewMs} />
        </p>
        <Regions {...cluster} />
        <ClockWarning {...cluster} />
      </div>
      {error && <ErrorMessage error={error} />}
      {topologyChange && <TopologyChange move={topologyChange} onChanged={refetch} />}
      <div class="placement">
        {rangeKeyspaces.size > 0 && (
          <PlacementSelect
            names={[...rangeKeyspaces.keys()]}
            name={selected}
            onChange={setSelected}
          />
        )}
        <Ring
          {...(ranges ? rangeRing(cluster, ranges) : partitionRing(cluster))}
          highlighted={highlighted}
        />
      </div>
      <ReplicaTable
        replicas={cluster.replicas}
        latencies={latencies}
        onHover={(replica) => setHighlighted(replica?.id)}
      />
      {ranges && <Ranges ranges={ranges} />}
    </div>
  );
}

function Regions({ replicas }: ClusterQuery['cluster']) {
  const members = replicas.filter(({ isMember, region }) => isMember && region !== null);
  const regions = [...Map.groupBy(members, ({ region }) => region ?? '')].map(([region, all]) => {
    const responding = all.filter(({ state }) => state !== 'DOWN' && state !== 'SUSPECT');
    return `${region} (${responding.length} of ${all.length} responding)`;
  });
  return regions.length === 0 ? null : <p class="muted">Regions: {listFormat.format(regions)}.</p>;
}

/** Returns the ranges of each range-partitioned keyspace, keyed by `tenant/keyspace`. */
function useRangeKeyspaces(): ReadonlyMap<string, readonly RangeFragment[]> {
  const { data } = useQuery(RangesDocument, noVariables, rangesPollIntervalMs);
  return Map.groupBy(data?.cluster.ranges ?? [], ({ tenant, keyspace }) => `${tenant}/${keyspace}`);
}

interface PlacementSelectProps {
  readonly names: readonly string[];
  readonly name: string;
  readonly onChange: (name: string) => void;
}

function PlacementSelect({ names, name, onChange }: PlacementSelectProps) {
  return (
    <label>
      Data placement
      <select value={name} onChange={({ currentTarget }) => onChange(currentTarget.value)}>
        <option value="">Hash partitions</option>
        {names.map((option) => (
          <option key={option} value={option}>
            {option} (key ranges)
          </option>
        ))}
      </select>
    </label>
  );
}

/** Reserves space so that the layout does not shift when the data arrives. */
function ClusterSkeleton() {
  return (
    <div class="cluster" aria-busy="true">
      <div class="headline">
        <h1>Cluster</h1>
      </div>
      <div class="placement">
        <svg class="ring" viewBox="-200 -200 400 400" aria-hidden="true" />
      </div>
    </div>
  );
}

export function summarizeHealth({ replicas }: ClusterQuery['cluster']): string {
  const members = replicas.filter(({ isMember }) => isMember);
  const unreachable = members.filter(({ state }) => state === 'DOWN' || state === 'SUSPECT');
  if (unreachable.length === 0)
    return members.length === 1
      ? 'The replica is responding'
      : `All ${members.length} replicas are responding`;
  const names = listFormat.format(unreachable.map(({ id }) => id));
  const available = `${members.length - unreachable.length} of ${members.length} available`;
  return `${names} ${unreachable.length === 1 ? 'is' : 'are'} not responding (${available})`;
}

/** Collects each replica's median read latency from successive polls, for the sparklines. */
function useLatencies(
  data: ClusterQuery | undefined,
): ReadonlyMap<string, readonly (number | undefined)[]> {
  const history = useRef({
    source: data,
    latencies: new Map<string, readonly (number | undefined)[]>(),
  });
  if (data && history.current.source !== data) {
    const { latencies } = history.current;
    const next = data.cluster.replicas.map(({ id, readLatencyP50Ms: latest }) => {
      const samples = [...(latencies.get(id) ?? []), latest ?? undefined];
      return [id, samples.slice(-maxLatencySamples)] as const;
    });
    history.current = { source: data, latencies: new Map(next) };
  }
  return history.current.latencies;
}
