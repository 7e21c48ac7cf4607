import type { Deps } from '../../replication/coordinator/deps.ts';
import type { Member } from '../../replication/placement/membership.ts';
import type { Cluster } from '../metadata/cluster/cluster.ts';
import { fenceOlderGateways } from '../metadata/keyspaces/older-gateways.ts';
import { shortHash } from './plan.ts';
import { startChange, type TopologyRecord } from './record.ts';

/** Call it before storing these members. An older gateway would drop their regions when it rewrites the record. */
export async function fenceForMembers(
  deps: Pick<Deps, 'clock'>,
  cluster: Cluster,
  members: readonly Member[],
): Promise<void> {
  if (members.some(hasRegion))
    await fenceOlderGateways(deps, cluster, 'store the regions of the replicas', 'regions');
}

interface RegionLabelsDeps extends Pick<Deps, 'clock' | 'log'> {
  readonly cluster: Cluster;
  readonly manager: {
    readonly current: TopologyRecord | undefined;
    change(modify: (stored: TopologyRecord) => TopologyRecord | undefined): Promise<unknown>;
  };
}

const retryAfterMs = 5_000;

/**
 * Compares the members' regions in the configuration with the topology record. It stores them if the record has none,
 * and logs those that contradict it.
 */
export class RegionLabels {
  readonly #deps: RegionLabelsDeps;
  #nextAttemptMs = -Infinity;
  /** The last logged values, kept to avoid repeating a log line. */
  #lastContradictions = '';
  #lastFailure = '';

  constructor(deps: RegionLabelsDeps) {
    this.#deps = deps;
  }

  /** Returns immediately. Any change runs in the background. */
  check(): void {
    const { clock, cluster, manager } = this.#deps;
    const record = manager.current;
    if (!record || record.change) return;
    if (record.members.some(hasRegion)) return this.#reportContradictions(record.members);
    const labeled = record.members.map((member) => ({
      ...member,
      region: cluster.replica(member.id)?.region,
    }));
    if (!labeled.every(hasRegion) || clock.monotonicMs() < this.#nextAttemptMs) return;
    this.#nextAttemptMs = Infinity;
    void this.#store(record.epoch, labeled)
      .catch((error: unknown) => this.#reportFailure(error))
      .finally(() => (this.#nextAttemptMs = clock.monotonicMs() + retryAfterMs));
  }

  /** No keyspace moves, but the system records spread over the regions, so this is an ordinary topology change. */
  async #store(epoch: number, members: readonly Member[]): Promise<void> {
    const { cluster, manager } = this.#deps;
    const unavailable = cluster.members.find(({ state }) => state !== 'UP');
    if (unavailable) throw new Error(`replica "${unavailable.id}" is ${unavailable.state}`);
    await fenceForMembers(this.#deps, cluster, members);
    const plan = shortHash([epoch, members]);
    await manager.change((latest) =>
      latest.epoch === epoch ? startChange(latest, { plan, to: members, lost: [] }) : undefined,
    );
  }

  #reportFailure(error: unknown): void {
    const reason = error instanceof Error ? error.message : String(error);
    if (reason !== this.#lastFailure)
      this.#deps.log.warn({ reason }, 'cannot store the regions of the replicas yet; will retry');
    this.#lastFailure = reason;
  }

  #reportContradictions(members: readonly Member[]): void {
    const { cluster, log } = this.#deps;
    const contradictions = members.flatMap(({ id, region }) => {
      const replica = cluster.replica(id);
      if (!replica || replica.region === region) return [];
      const configured = replica.region === undefined ? 'no region' : `"${replica.region}"`;
      return `${id} is in "${region ?? ''}", but the configuration says ${configured}`;
    });
    const replicas = contradictions.join('; ');
    if (replicas !== '' && replicas !== this.#lastContradictions)
      log.error(
        { replicas },
        'configured regions contradict the topology, which still decides where keys are stored; correct the configuration and restart, or remove the replica and add an empty one in the new region',
      );
    this.#lastContradictions = replicas;
  }
}

function hasRegion({ region }: Member): boolean {
  return region !== undefined;
}
