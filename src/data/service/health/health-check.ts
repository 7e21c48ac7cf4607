import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import { isUnavailable } from '../../../replication/replica/guard/outages.ts';
import { deadlineIn, withTimeout } from '../../../base/runtime/deadline.ts';
import type { ClusterStatus } from '../../metadata/cluster/cluster-status.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import { keyspaceDefaults, type Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type {
  ClusterHealth,
  HotModel,
  MarkCondition,
  PushCondition,
  ReplicaCondition,
  StuckJob,
  TriggerBacklog,
} from '../../metadata/cluster/cluster-health.ts';
import { evaluateHealth } from './evaluate-health.ts';

interface HealthDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
}

/** How long a check waits for fresh observations before it uses the previous ones. */
const refreshWaitMs = 1_000;
/** Generous, because a ping that times out counts against the replica. */
const pingTimeoutMs = 3_000;
/** A listing is reused for this long per keyspace, so that polling does not keep scanning a large directory. */
const listingMsPerKeyspace = 10;

/** Gathers the input of `evaluateHealth` on demand. It works without a quorum, and has no background work. */
export class HealthCheck {
  readonly #deps: HealthDeps;
  readonly #pings = new Map<GuardedReplica, Promise<unknown>>();
  #keyspaces: readonly Keyspace[] = [];
  #pushes: readonly PushCondition[] = [];
  #stuckJobs: readonly StuckJob[] = [];
  #triggers: readonly TriggerBacklog[] = [];
  #hotModels: readonly HotModel[] = [];
  #listedMs = -Infinity;
  #listing: Promise<void> | undefined;
  /** Set where pushed schemas are opened, which is after the store has been assembled. */
  listPushes = (): Promise<readonly PushCondition[]> => Promise.resolve([]);
  /** Set where cascades are started. */
  listStuckJobs = (): Promise<readonly StuckJob[]> => Promise.resolve([]);
  /** Set where triggers are started. */
  listTriggers = (): Promise<readonly TriggerBacklog[]> => Promise.resolve([]);
  /** Set where the balancer is assembled. */
  listHotModels = (): Promise<readonly HotModel[]> => Promise.resolve([]);
  /** Set where periodic marks are started. */
  markWatch: { readonly condition: MarkCondition; refresh(): Promise<void> } | undefined;

  constructor(deps: HealthDeps) {
    this.#deps = deps;
  }

  /** Returns the gateway's view of the cluster. It calls no replica until `checkHealth` is called. */
  status(): ClusterStatus {
    const { cluster, coordinator } = this.#deps;
    const factor = Math.min(3, cluster.topology.members.length);
    const view = cluster.view(factor, coordinator.clock.monotonicMs());
    return { ...view, checkHealth: () => this.#run() };
  }

  async #run(): Promise<ClusterHealth> {
    const { cluster, coordinator } = this.#deps;
    const pings = cluster.members.map((replica) => this.#ping(replica));
    // Without a quorum, the last listing stays.
    const work = Promise.allSettled([
      this.listPushes().then((found) => (this.#pushes = found)),
      this.listStuckJobs().then((found) => (this.#stuckJobs = found)),
      this.listTriggers().then((found) => (this.#triggers = found)),
      this.markWatch?.refresh(),
      // It waits for every replica that it asks, so the last list stays while one has a problem.
      cluster.members.every(({ state }) => state === 'UP') &&
        this.listHotModels().then((found) => (this.#hotModels = found)),
    ]);
    const refreshed = Promise.all([...pings, this.#list(), work]);
    await withTimeout(coordinator.clock, refreshed, refreshWaitMs);
    const { topology, region, replicas, systemKeyspaces, claimQuorum } = cluster;
    return evaluateHealth({
      topology,
      region,
      replicas: replicas.map(conditionOf),
      pushes: this.#pushes,
      stuckJobs: this.#stuckJobs,
      triggers: this.#triggers,
      hotModels: this.#hotModels,
      marks: this.markWatch?.condition,
      keyspaces: this.#keyspaces.length > 0 ? this.#keyspaces : [this.#defaultKeyspace()],
      systemKeyspaces: systemKeyspaces.filter(
        ({ replicationFactor }) => replicationFactor !== Infinity,
      ),
      claim: coordinator.hasProposerNumber()
        ? undefined
        : { replicas: claimQuorum.replicas.map(({ id }) => id), needed: claimQuorum.needed },
    });
  }

  /** An idle gateway would not notice that a replica has stopped or was paused. The replica records the outcome. */
  #ping(replica: GuardedReplica): Promise<unknown> {
    // Do not make every check wait for a replica that is already known to be slow.
    if (this.#pings.has(replica)) return Promise.resolve();
    // A successful ping would clear the suspicion against a replica that responds but fails real calls.
    if (replica.state === 'SUSPECT' && !isUnavailable(replica)) return Promise.resolve();
    const ping = replica
      .ping(deadlineIn(this.#deps.coordinator.clock, pingTimeoutMs))
      .catch(() => undefined)
      .finally(() => this.#pings.delete(replica));
    this.#pings.set(replica, ping);
    return ping;
  }

  /** Reads the keyspaces from single replicas, which needs no quorum. If that fails too, the last listing stays. */
  #list(): Promise<void> | undefined {
    const { directory, cluster, coordinator } = this.#deps;
    const nowMs = coordinator.clock.monotonicMs();
    if (nowMs - this.#listedMs < this.#keyspaces.length * listingMsPerKeyspace) return undefined;
    this.#listing ??= directory
      .all({ need: 1, writeBack: false })
      .then((all) => {
        this.#keyspaces = all.filter((keyspace) => !cluster.systemKeyspaces.includes(keyspace));
        this.#listedMs = nowMs;
      })
      .catch((error: unknown) =>
        coordinator.log.debug({ error }, 'failed to list keyspaces for the health check'),
      )
      .finally(() => (this.#listing = undefined));
    return this.#listing;
  }

  /** Stands in for the keyspaces while none is known. */
  #defaultKeyspace(): Keyspace {
    const { cluster, directory } = this.#deps;
    const regions = directory.defaultRegions;
    const layout =
      regions.length > 0
        ? { regions, replicationFactor: regions.reduce((sum, { copies }) => sum + copies, 0) }
        : { replicationFactor: Math.min(directory.defaultFactor, cluster.topology.members.length) };
    return { ...keyspaceDefaults, ...layout, tenant: '', name: '', storageName: '' };
  }
}

function conditionOf(replica: GuardedReplica): ReplicaCondition {
  const { id, region, mayMint } = replica;
  if (isUnavailable(replica)) return { id, region, state: 'DOWN' };
  const isPaused = replica.identityStore.latest?.paused !== undefined;
  const writeBlock = isPaused ? 'paused' : replica.acceptsWrites ? undefined : 'readOnly';
  return { id, region, state: replica.state, writeBlock, cannotMint: !mayMint };
}
