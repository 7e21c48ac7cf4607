import type { ClusterHealth } from './cluster-health.ts';

export interface ClusterStatus extends ClusterView {
  /** Pings the members, and evaluates which levels they can serve. Waits for at most a second. */
  readonly checkHealth: () => Promise<ClusterHealth>;
}

export interface ClusterView {
  readonly epoch: number;
  readonly partitions: number;
  readonly replicas: readonly ReplicaView[];
  /** How far this gateway's clock is ahead of the median of the replicas' clocks; undefined until measured. */
  readonly clockSkewMs?: number | undefined;
}
export interface ReplicaView {
  readonly id: string;
  readonly region: string | undefined;
  readonly zone: string | undefined;
  readonly state: 'UP' | 'SUSPECT' | 'DOWN' | 'REPAIRING' | 'JOINING' | 'LEAVING';
  /** Empty until the replica has been reached. */
  readonly incarnation: string;
  /** Whether the replica stores data or is being filled. */
  readonly isMember: boolean;
  readonly ownedPartitions: number;
  /** Partition numbers, in ascending order. */
  readonly heldPartitions: readonly number[];
  /** The subset of `heldPartitions` that is still being copied to the replica. */
  readonly arrivingPartitions: readonly number[];
  readonly openHints: number;
  /** The age of the oldest hint for this replica, or 0 if there is none. */
  readonly lagMs: number;
  /** Why the replica is not UP. */
  readonly reason: string | undefined;
  /** Whether the replica is tried last because it responds more slowly than the others. */
  readonly slow: boolean;
  readonly readLatencyMs: number | undefined;
  readonly readLatencyP50Ms: number | undefined;
  readonly readLatencyP99Ms: number | undefined;
  /**
   * How far this replica's clock is ahead of the median of the replicas' clocks; undefined without a recent reading.
   */
  readonly clockSkewMs?: number | undefined;
  /** Settings of the database that are unsafe or slow, each with its fix. */
  readonly warnings: readonly string[];
}
