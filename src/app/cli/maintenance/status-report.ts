import { defaultPlacement } from '../../../replication/placement/default-placement.ts';
import { createTopology, allMembers } from '../../../replication/placement/membership.ts';
import { ownedPartitions } from '../../../replication/placement/preference-list.ts';
import { inspect, type ReplicaReport } from '../../../replication/replica/postgres/inspect.ts';
import { estimateOffset, medianOffset } from '../../../base/runtime/clock-median.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { parseRecord } from '../../../data/topology/record-codec.ts';
import { topologyOf, type TopologyRecord } from '../../../data/topology/record.ts';
import type { ClusterHealth } from '../../../data/metadata/cluster/cluster-health.ts';
import type { RangeData } from '../admin/topology-format.ts';
import { rangeFields } from '../admin/topology-ranges.ts';
import { newField, queryGateway, type GatewayAddress } from '../client/graphql-client.ts';

/** One row of `quorate status`, with the API's field names. Null means unknown. */
export interface ReplicaStatus {
  readonly id: string;
  /** Absent if the cluster has no regions. */
  readonly region?: string;
  readonly zone: string | null;
  readonly state: string;
  readonly incarnation: string;
  readonly ownedPartitions: number;
  readonly openHints: number | null;
  readonly lagMs: number | null;
  readonly readLatencyP50Ms: number | null;
  readonly readLatencyP99Ms: number | null;
  readonly reason: string | null;
  /** Offset from the median of the replicas' clocks. Positive means ahead. */
  readonly clockSkewMs: number | null;
  /** Whether a replica that is not a member still holds keys; null for members. */
  readonly holdsStrayKeys: boolean | null;
  readonly warnings: readonly string[] | null;
}

export interface StatusReport {
  readonly source: 'gateway' | 'replicas';
  /** Null if the replicas were queried directly. */
  readonly epoch: number | null;
  readonly partitions: number;
  readonly replicas: readonly ReplicaStatus[];
  /** The gateway's offset from the median of the replicas' clocks. Null without a gateway. */
  readonly clockSkewMs: number | null;
  /** The ranges of RANGE keyspaces. Empty without a gateway, or if the query failed. */
  readonly ranges: readonly RangeData[];
  /** The topology change in progress. Null if there is none, or if the query failed. */
  readonly change: {
    readonly plan: string;
    readonly paused: boolean;
    readonly queued?: boolean;
  } | null;
  /** The gateway's verdict. Null without a gateway, or if the gateway is too old to have one. */
  readonly health: HealthData | null;
  /** Null if no mark is known. A gateway knows of marks only if `markEverySeconds` is set. */
  readonly lastMarkAgeMs: number | null;
}

interface HealthData extends Omit<ClusterHealth, 'advice' | 'lastMarkAgeMs'> {
  readonly advice: readonly { readonly text: string; readonly command: string | null }[];
}

export interface StatusTargets {
  readonly replicas: readonly {
    readonly id: string;
    readonly region?: string | undefined;
    readonly zone?: string | undefined;
    readonly url: string;
  }[];
  readonly partitions: number;
  readonly replicationFactor: number;
}

const healthFields = `health { status headline summary levels { level reads writes }
  nextFailures { replicas description levels { level reads writes } } advice { text command }
  ${newField('lastMarkAgeMs')} }`;

const statusQuery = `query status { cluster { epoch partitions replicas {
  id zone state incarnation ownedPartitions openHints lagMs readLatencyP50Ms readLatencyP99Ms reason } } }`;

/** Fetches the cluster status from a gateway. Throws `RejectedError` or `ConnectionError`. */
export async function fetchGatewayStatus(gateway: GatewayAddress): Promise<StatusReport> {
  type Response = { readonly cluster: Pick<StatusReport, 'epoch' | 'partitions' | 'replicas'> };
  const [{ cluster }, ranges, change, clocks, misplaced, regions, settings, verdict] =
    await Promise.all([
      queryGateway<Response>(gateway, statusQuery, {}),
      fetchRanges(gateway),
      fetchChange(gateway),
      fetchOptionalFields(gateway, 'clockSkewMs replicas { id clockSkewMs }'),
      fetchOptionalFields(gateway, 'replicas { id strayKeys }'),
      fetchOptionalFields(gateway, 'replicas { id region }'),
      fetchOptionalFields(gateway, 'replicas { id warnings }'),
      fetchOptionalFields(gateway, healthFields),
    ]);
  const replicas = cluster.replicas.map((replica) => {
    const isSame = ({ id }: { id: string }): boolean => id === replica.id;
    const strayKeys = misplaced?.replicas.find(isSame)?.strayKeys ?? null;
    const region = regions?.replicas.find(isSame)?.region;
    return {
      ...replica,
      ...(region && { region }),
      clockSkewMs: clocks?.replicas.find(isSame)?.clockSkewMs ?? null,
      holdsStrayKeys: strayKeys === null ? null : strayKeys > 0,
      warnings: settings?.replicas.find(isSame)?.warnings ?? null,
    };
  });
  const clockSkewMs = clocks?.clockSkewMs ?? null;
  const health = verdict?.health ?? null;
  const details = {
    clockSkewMs,
    ranges,
    change,
    health,
    lastMarkAgeMs: health?.lastMarkAgeMs ?? null,
  };
  return { source: 'gateway', ...cluster, replicas, ...details };
}

interface OptionalFields {
  readonly health?: HealthData & Partial<Pick<ClusterHealth, 'lastMarkAgeMs'>>;
  readonly clockSkewMs?: number | null;
  readonly replicas: readonly {
    readonly id: string;
    readonly clockSkewMs?: number | null;
    readonly region?: string | null;
    readonly strayKeys?: number | null;
    readonly warnings?: readonly string[];
  }[];
}

/** Queries fields of `cluster` that older gateways lack. Returns undefined if the query fails. */
async function fetchOptionalFields(
  gateway: GatewayAddress,
  fields: string,
): Promise<OptionalFields | undefined> {
  type Response = { readonly cluster: OptionalFields };
  const query = `query details { cluster { ${fields} } }`;
  return (await queryGateway<Response>(gateway, query, {}).catch(() => undefined))?.cluster;
}

/** Uses a separate query, because ranges are read from the replicas, which may be down. */
async function fetchRanges(gateway: GatewayAddress): Promise<readonly RangeData[]> {
  type Response = { readonly cluster: Pick<StatusReport, 'ranges'> };
  const query = `query ranges { cluster { ranges { ${rangeFields} } } }`;
  const response = await queryGateway<Response>(gateway, query, {}).catch(() => undefined);
  return response?.cluster.ranges ?? [];
}

/** Uses a separate query, because the change is read from the replicas, which may be down. */
async function fetchChange(gateway: GatewayAddress): Promise<StatusReport['change']> {
  type Response = { readonly topologyChange: StatusReport['change'] };
  const query = `query change { topologyChange { plan paused ${newField('queued')} } }`;
  const response = await queryGateway<Response>(gateway, query, {}).catch(() => undefined);
  return response?.topologyChange ?? null;
}

export async function inspectReplicas(
  { replicas, partitions, replicationFactor }: StatusTargets,
  { timeoutMs, clock }: { timeoutMs: number; clock: Clock },
): Promise<StatusReport> {
  const monotonicMs = (): number => clock.monotonicMs();
  const reports = await Promise.all(
    replicas.map(({ url }) => inspect(url, { timeoutMs, monotonicMs })),
  );
  const record = newestRecord(reports);
  const topology = record
    ? topologyOf(record)
    : createTopology({ epoch: 1, members: replicas, partitions });
  const factor = Math.min(replicationFactor, topology.members.length);
  const owned = ownedPartitions(defaultPlacement(topology, factor));
  const isBootstrapped = reports.some((report) => 'isNew' in report && !report.isNew);
  const isMember = (id = ''): boolean => allMembers(topology).some((member) => member.id === id);
  const skews = clockSkews(reports, { votes: (index) => isMember(replicas[index]?.id), clock });
  const statuses = replicas.map(({ id, region, zone }, index): ReplicaStatus => {
    const report = reports[index];
    const hasResponded = report !== undefined && 'incarnation' in report;
    const hasLostData = isBootstrapped && owned.has(id) && isNew(report);
    return {
      id,
      ...(region && { region }),
      zone: zone ?? null,
      state: hasLostData ? 'REPAIRING' : (report?.state ?? 'DOWN'),
      incarnation: hasResponded ? report.incarnation : '',
      ownedPartitions: owned.get(id) ?? 0,
      ...hintsFor(id, reports),
      ...measurementsOf(report, isMember(id)),
      reason: hasLostData
        ? 'the database is empty, but the cluster has data'
        : (report?.reason ?? null),
      clockSkewMs: skews[index] ?? null,
    };
  });
  const change = record?.change
    ? { plan: record.change.plan, paused: record.change.isPaused }
    : null;
  return {
    source: 'replicas',
    epoch: null,
    partitions,
    replicas: statuses,
    clockSkewMs: null,
    ranges: [],
    change,
    health: null,
    lastMarkAgeMs: lastMarkAgeOf(reports),
  };
}

function lastMarkAgeOf(reports: readonly ReplicaReport[]): number | null {
  const ages = reports.flatMap((report) => ('markAgeMs' in report ? (report.markAgeMs ?? []) : []));
  return ages.length > 0 ? Math.max(0, Math.min(...ages)) : null;
}

function measurementsOf(
  report: ReplicaReport | undefined,
  isMember: boolean,
): Pick<ReplicaStatus, 'readLatencyP50Ms' | 'readLatencyP99Ms' | 'holdsStrayKeys' | 'warnings'> {
  const reachable = report?.state === 'DOWN' ? undefined : report;
  return {
    readLatencyP50Ms: reachable?.p50Ms ?? null,
    readLatencyP99Ms: reachable?.p99Ms ?? null,
    holdsStrayKeys: isMember ? null : (reachable?.holdsKeys ?? null),
    warnings: reachable?.warnings ?? null,
  };
}

/** Returns each replica's offset from the median of the members' clocks, or undefined if unknown. */
function clockSkews(
  reports: readonly ReplicaReport[],
  { votes, clock }: { votes: (index: number) => boolean; clock: Clock },
): readonly (number | undefined)[] {
  const offsets = reports.map((report) =>
    'clockOffset' in report ? report.clockOffset : undefined,
  );
  const voters = offsets.flatMap((offset, index) => (offset && votes(index) ? [offset] : []));
  if (voters.length === 0) return [];
  const medianMs = medianOffset(voters, clock.nowMs() - clock.monotonicMs());
  return offsets.map((offset) => offset && Math.trunc(estimateOffset(offset, medianMs) - medianMs));
}

function isNew(report: ReplicaReport | undefined): boolean {
  return report !== undefined && 'isNew' in report && report.isNew;
}

function newestRecord(reports: readonly ReplicaReport[]): TopologyRecord | undefined {
  const records = reports.flatMap((report) => ('topologies' in report ? report.topologies : []));
  return records.map(parseRecord).toSorted((a, b) => b.epoch - a.epoch)[0];
}

/** Sums the hints that other replicas store for `id`. Returns nulls if no replica responded. */
function hintsFor(
  id: string,
  reports: readonly ReplicaReport[],
): Pick<ReplicaStatus, 'openHints' | 'lagMs'> {
  const summaries = reports.flatMap((report) => ('hints' in report ? [report.hints] : []));
  if (summaries.length === 0) return { openHints: null, lagMs: null };
  const pending = summaries.flat().filter(({ target }) => target === id);
  return {
    openHints: pending.reduce((sum, { hints }) => sum + hints, 0),
    lagMs: Math.max(0, ...pending.map(({ oldestMs }) => oldestMs)),
  };
}
