import { marked, PhrasedError, type Phrase } from '../../base/errors.ts';

/** A running Postgres database, as passed to the gateway. */
export interface LocalReplica {
  readonly id: string;
  readonly region?: string | undefined;
  readonly zone: string | undefined;
  /** Includes the password. Never log it. */
  readonly url: string;
}

export interface ReplicaSpec {
  readonly id: string;
  readonly region?: string | undefined;
  readonly zone?: string | undefined;
  /** True while the replica's data is being moved off, before it is removed. */
  readonly isLeaving?: true | undefined;
}

/**
 * A set of running databases. `stop` ends every process and keeps the data.
 *
 * Fault injection is part of the interface, so that `quorate dev` and the integration tests can run the same
 * experiments on every provider.
 */
export interface LocalCluster {
  readonly replicas: readonly LocalReplica[];
  /** Kills a database without a clean shutdown. Committed data survives. */
  kill(id: string): Promise<void>;
  /** Suspends every process of a database. It still accepts TCP connections but never responds. */
  freeze(id: string): Promise<void>;
  thaw(id: string): Promise<void>;
  /** Restarts a database on the same URL, from any state. */
  restart(id: string): Promise<void>;
  stop(): Promise<void>;
}

/** A source of databases: embedded binaries, Docker containers or external URLs. */
export interface ReplicaProvider {
  /** Resolves when every database accepts connections. On failure, nothing is left running. */
  start(specs: readonly ReplicaSpec[]): Promise<LocalCluster>;
}

/** A local cluster error whose message is shown to the user as is. */
export class ClusterError extends PhrasedError {
  constructor(message: Phrase) {
    super(message);
    this.name = 'ClusterError';
  }
}

/** The library has another name for this option. */
export const dataDirOption = marked('name', '--data-dir');

/** Returns specs named `replica-1`, `replica-2` and so on, assigned to `zones` round-robin. */
export function createReplicaSpecs(count: number, zones: readonly string[] = []): ReplicaSpec[] {
  return Array.from({ length: count }, (_, index) => ({
    id: `replica-${index + 1}`,
    zone: zones[index % zones.length],
  }));
}
