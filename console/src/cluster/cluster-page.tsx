import { useRef, useState } from 'preact/hooks';
import {
  ClusterDocument,
  MoveInProgressDocument,
  RangesDocument,
  StorageDocument,
  type ClusterQuery,
} from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { listFormat } from '../ui/format.ts';
import { Activity } from './activity.tsx';
import { ClockWarning, Skew } from './clocks.tsx';
import { Ranges } from './ranges.tsx';
import { ReplicaTable } from './replica-table.tsx';
import { Ring } from './ring.tsx';
import { TopologyChange } from './topology-change.tsx';
import { partitionRing, rangeRing } from './tracks.ts';
import { Verdict } from './verdict.tsx';

const pollIntervalMs = 2_000;
const rangesPollIntervalMs = 10_000;
const storagePollIntervalMs = 60_000;
/** The Topology page finds the others. */
const largestTenants = { first: 20 };
const maxLatencySamples = 60;
const noVariables = {};

export function ClusterPage() {
  const { data, error, refetch } = useQuery(ClusterDocument, noVariables, pollIntervalMs);
  const cluster = data?.cluster;
  return (
    <div class="cluster" aria-busy={!data && !error}>
      <div class="headline">
        <h1>Cluster</h1>
        {cluster && (
          <p class="muted">
            Topology epoch {cluster.epoch}, as seen by this gateway. Gateway clock skew:{' '}
            <Skew ms={cluster.clockSkewMs} />
          </p>
        )}
        {cluster && <Regions {...cluster} />}
      </div>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {!data && !error && <p class="muted">Loading…</p>}
      {data && (
        <>
          <Verdict replicas={data.cluster.replicas} />
          <ClockWarning {...data.cluster} />
          <Move />
          <Activity />
          <Replicas data={data} />
        </>
      )}
    </div>
  );
}

/** Shows the topology change in progress. Without a majority it cannot be read, which the verdict explains. */
function Move() {
  const { data, refetch } = useQuery(MoveInProgressDocument, noVariables, pollIntervalMs);
  const move = data?.topologyChange;
  return move ? <TopologyChange move={move} onChanged={refetch} /> : null;
}

function Replicas({ data }: { readonly data: ClusterQuery }) {
  const { cluster } = data;
  const latencies = useLatencies(data);
  const [highlighted, setHighlighted] = useState<string>();
  const rangeKeyspaces = useRangeKeyspaces();
  const [selected, setSelected] = useState('');
  const variables = rangeKeyspaces.get(selected);
  const listing = useQuery(RangesDocument, variables, rangesPollIntervalMs);
  const ranges = variables && listing.isCurrent ? listing.data?.cluster.ranges : undefined;
  return (
    <div class="cluster-replicas">
      <h2>Replicas</h2>
      <ReplicaTable
        replicas={cluster.replicas}
        latencies={latencies}
        onHover={(replica) => setHighlighted(replica?.id)}
      />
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

/** Returns the largest tenants' range-partitioned keyspaces, keyed by `tenant/keyspace`. */
function useRangeKeyspaces(): ReadonlyMap<string, { tenant: string; keyspace: string }> {
  const { data } = useQuery(StorageDocument, largestTenants, storagePollIntervalMs);
  const all = (data?.cluster.storage.tenants ?? []).flatMap(({ name: tenant, keyspaces }) =>
    keyspaces.flatMap(({ name, ranges }) => (ranges > 0 ? { tenant, keyspace: name } : [])),
  );
  return new Map(all.map((one) => [`${one.tenant}/${one.keyspace}`, one]));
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
