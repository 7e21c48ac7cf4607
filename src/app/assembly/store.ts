import { assembleClusterTime, type ClusterTime } from './cluster-time.ts';
import { assembleIdentity, type IdentityOptions } from './identity.ts';
import { assembleIndexes } from './indexes.ts';
import {
  assembleRepair,
  repairSettings,
  type AssembledRepair,
  type RepairSettings,
} from './repair.ts';
import { startLatencyChecks, startProbing } from './replica-checks.ts';
import { assembleTopology, type AssembledTopology, type TopologyOptions } from './topology.ts';
import { assembleIntents, startSweeper, type TransactionOptions } from './transactions.ts';
import type { IntentSweeper } from '../../data/service/transactions/sweeper/intent-sweeper.ts';
import type { Intents } from '../../data/service/transactions/intents.ts';
import type { Claims } from '../../data/service/unique/claims.ts';
import { ReadCache, type ReadCacheOptions } from '../../data/service/cache/read-cache.ts';
import { PurgeGuard } from '../../data/schemas/cascades/purge-guard.ts';
import { Cluster } from '../../data/metadata/cluster/cluster.ts';
import { CascadeFinisher } from '../../data/schemas/cascades/finish-cascades.ts';
import { createDataStore, type DataStore } from '../../data/service/data-store.ts';
import type { IndexBuilder, IndexBuildSettings } from '../../data/service/indexes/index-builder.ts';
import type { IndexManager } from '../../data/service/indexes/index-manager.ts';
import { JobRunner } from '../../data/service/jobs/job-runner.ts';
import { Directory } from '../../data/metadata/keyspaces/directory.ts';
import { createSigner, type Signer } from '../../data/service/signing/signer.ts';
import type { Deps } from '../../replication/coordinator/deps.ts';
import { finishRound } from '../../replication/coordinator/finish-round.ts';
import { Ballots, type BallotsOptions } from '../../replication/coordinator/consensus/ballots.ts';
import { ConsensusCoordinator } from '../../replication/coordinator/consensus/consensus.ts';
import { tracedConsensus } from '../../replication/coordinator/traced.ts';
import { ScanDuty } from '../../replication/gossip/scan-duty.ts';
import { Hedging } from '../../replication/coordinator/hedging.ts';
import { Minter } from '../../replication/coordinator/write/minter.ts';
import { createTopology, type Topology } from '../../replication/placement/membership.ts';
import { consensusRules, type ConsensusRules } from '../../replication/paxos/proposer.ts';
import type { Readmission } from '../../replication/repair/identity/readmission.ts';
import { HintWriter } from '../../replication/repair/hints/hint-writer.ts';
import { HintStats } from '../../replication/repair/hints/hint-stats.ts';
import {
  defaultHintSettings,
  type HintSettings,
} from '../../replication/repair/hints/hint-settings.ts';
import { HintedHandoff } from '../../replication/repair/hints/hinted-handoff.ts';
import { ReadRepair } from '../../replication/repair/read-repair.ts';
import { DeletionMarker } from '../../replication/repair/retirement/deletion-marker.ts';
import { GuardedReplica } from '../../replication/replica/guard/guarded-replica.ts';
import type { Replica } from '../../replication/replica/replica.ts';
import type { InFlightLimits } from '../../replication/replica/guard/traffic.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { withTimeout } from '../../base/runtime/deadline.ts';
import { HybridClock } from '../../base/runtime/hybrid-clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import type { Metrics } from '../../base/runtime/metrics.ts';
import { noTracing, type Tracing } from '../../base/runtime/tracing.ts';
import type { Random } from '../../base/runtime/random.ts';
import type { TimeoutRules } from '../../data/service/request/request-plan.ts';

/** Dependencies and settings of a store. The simulator supplies its own clock, randomness and replicas. */
export interface StoreOptions {
  /** The local clock. `deps.clock` is this clock with its wall time corrected by the replicas' clocks. */
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly tracing?: Tracing;
  readonly replicas: readonly Replica[];
  readonly partitions: number;
  readonly region?: string | undefined;
  readonly zone?: string | undefined;
  readonly signingKeys: readonly string[];
  /** The default for keyspaces. If omitted, 3 or the number of replicas, whichever is smaller. */
  readonly replicationFactor?: number;
  readonly timeouts: { readonly requestMs: number; readonly mintMs: number };
  /** Maximum size of a range page. Default: 4 MiB. */
  readonly pageBytes?: number;
  readonly readCache?: ReadCacheOptions;
  /** Limits on in-flight calls per replica. Default: `defaultInFlightLimits`. */
  readonly inFlightLimits?: InFlightLimits;
  /** Default: all rules enabled. */
  readonly rules?: ConsensusRules;
  readonly repair?: Partial<RepairSettings>;
  readonly hints?: Partial<HintSettings>;
  readonly indexes?: Partial<IndexBuildSettings>;
  readonly transactions?: Partial<TransactionOptions>;
  readonly identity?: IdentityOptions;
  /** If omitted, the set of replicas is fixed. */
  readonly topology?: TopologyOptions;
}

export interface AssembledStore {
  readonly store: DataStore;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly signer: Signer;
  readonly timeouts: TimeoutRules;
  readonly deps: Deps;
  readonly repair: AssembledRepair;
  readonly indexes: IndexManager;
  readonly indexBuilder: IndexBuilder;
  readonly jobs: JobRunner;
  readonly purgeGuard: PurgeGuard;
  readonly claims: Claims;
  readonly intents: Intents;
  readonly cache: ReadCache;
  readonly sweeper: IntentSweeper;
  readonly handoff: HintedHandoff;
  readonly admission: Readmission;
  readonly topology: AssembledTopology | undefined;
  addReplica(replica: Replica): void;
  /** Closes a replica, which must hold no data. */
  removeReplica(id: string): Promise<void>;
  /** Waits for in-flight writes, hints, repairs and deletions, then closes the replicas. */
  close(): Promise<void>;
}

const requestMaxMs = 30_000;
const defaultPageBytes = 4 * 1_048_576;
/** Allows two seconds for a forwarded write and two more for its hint. */
const drainTimeoutMs = 4_500;

/** Assembles a gateway without its HTTP layer: guarded replicas, the coordinator and the store. */
export function assembleStore(options: StoreOptions): AssembledStore {
  const time = assembleClusterTime(options, () => assembled.cluster);
  const assembled: AssembledStore = assembleWithTime(time, { ...options, clock: time.clock });
  return assembled;
}

function assembleWithTime(time: ClusterTime, options: StoreOptions): AssembledStore {
  const { clock, random, log } = options;
  const hinting = openHints(options);
  const cluster = openCluster(options, { stats: hinting.stats, time });
  const owner = random.hex(8);
  const deps = createCoordinatorDeps(options, {
    members: () => cluster.claimQuorum,
    gatewayId: owner,
    hints: hinting.writer,
  });
  const service = assembleService(options, { coordinator: deps, cluster });
  const { directory, indexBuilder } = service;
  const repairOptions = { ...repairSettings, ...options.repair };
  const purgeGuard = new PurgeGuard({
    coordinator: deps,
    cluster,
    directory,
    store: service.store,
  });
  const repair = assembleRepair({
    ...deps,
    cluster,
    directory,
    owner,
    purgeGuard,
    settings: repairOptions,
  });
  if (repairOptions.antiEntropyEveryMs > 0) repair.loop.start();
  if (repairOptions.retireEveryMs > 0) repair.retirer.start(repairOptions.retireEveryMs);
  const handoff = startHandoff({ cluster, directory, ...hinting }, deps);
  const identity = { settleMs: requestMaxMs, ...options.identity };
  const graceMs = repairOptions.tombstoneGraceMs;
  const identityDeps = { clock, random, log, cluster, repair, owner, graceMs, identity };
  const { admission, watch, loops: identityLoops } = assembleIdentity(identityDeps);
  cluster.replicas.forEach(time.guard);
  const components = {
    cluster,
    directory,
    repair,
    indexBuilder,
    owner,
    health: service.store.health,
  };
  const topology =
    options.topology && assembleTopology(deps, { ...components, options: options.topology });
  const loops = [
    ...(topology?.loops ?? []),
    startProbing(cluster, options),
    startLatencyChecks(cluster, options),
    directory.dropped.start(),
    ...identityLoops,
    ...time.start(),
  ];
  return {
    ...service,
    cluster,
    deps,
    repair,
    purgeGuard,
    handoff,
    admission,
    topology,
    ...membershipMethods(cluster, { guard: createGuard(options), watchers: [watch, time.guard] }),
    async close() {
      topology?.handOverDuty();
      indexBuilder.stop();
      service.sweeper.stop();
      await withTimeout(clock, service.intents.idle(), drainTimeoutMs);
      await Promise.all([
        repair.loop.stop(),
        repair.retirer.stop(),
        deps.deletions.stop(),
        handoff.stop(),
        deps.hints.idle(drainTimeoutMs),
      ]);
      for (const loop of loops) loop.stop();
      await Promise.all([deps.repair.idle(), directory.idle(), topology?.leave()]);
      await Promise.all(cluster.replicas.map((replica) => replica.close()));
    },
  };
}

function assembleService(options: StoreOptions, core: { coordinator: Deps; cluster: Cluster }) {
  const { coordinator, cluster } = core;
  const factor = options.replicationFactor ?? Math.min(3, cluster.topology.members.length);
  const directory = new Directory(coordinator, cluster, factor);
  const signer = createSigner(options.signingKeys);
  const timeouts = { requestMs: options.timeouts.requestMs, requestMaxMs };
  const { tombstoneGraceMs } = { ...repairSettings, ...options.repair };
  const intents = assembleIntents(core, { ...options.transactions, tombstoneGraceMs });
  const deps = { ...core, directory, intents, signer, timeouts };
  // CLI commands build only the indexes that they create, and sweep no intents.
  const passive = options.topology?.isPassive && { sweepEveryMs: 0 };
  const jobs = new JobRunner(core);
  const indexing = assembleIndexes(deps, jobs, { ...passive, ...options.indexes });
  const onIndexBuilding = indexing.indexBuilder.wake;
  const cache = new ReadCache(core, options.readCache);
  const store: DataStore = createDataStore({
    ...deps,
    ...indexing,
    cache,
    onIndexBuilding,
    createFinisher: () => new CascadeFinisher({ ...deps, store }),
  });
  const sweeper = startSweeper(deps, { ...passive, ...options.transactions });
  return { store, directory, signer, timeouts, ...indexing, jobs, sweeper, intents, cache };
}

function openCluster(
  options: StoreOptions,
  { stats, time }: { stats: HintStats; time: ClusterTime },
): Cluster {
  return new Cluster(initialTopology(options), options.replicas.map(createGuard(options)), {
    hintsFor: (replica, atMs) => stats.backlogFor(replica, atMs),
    clockSkews: time.skews,
    region: options.region,
    zone: options.zone,
  });
}

function createGuard(options: StoreOptions): (replica: Replica) => GuardedReplica {
  const { clock, metrics, tracing = noTracing, inFlightLimits: limits } = options;
  const guardOptions = { clock, metrics, tracing, ...(limits ? { limits } : {}) };
  return (replica) => new GuardedReplica(replica, guardOptions);
}

function membershipMethods(
  cluster: Cluster,
  hooks: {
    guard: (replica: Replica) => GuardedReplica;
    watchers: readonly ((replica: GuardedReplica) => void)[];
  },
): Pick<AssembledStore, 'addReplica' | 'removeReplica'> {
  return {
    addReplica(replica) {
      const joining = hooks.guard(replica);
      for (const watch of hooks.watchers) watch(joining);
      cluster.connect([...cluster.replicas, joining]);
    },
    async removeReplica(id) {
      const leaving = cluster.replica(id);
      cluster.connect(cluster.replicas.filter((replica) => replica !== leaving));
      await leaving?.close();
    },
  };
}

/** Returns the topology implied by the configuration, which applies until a stored one is read. */
function initialTopology({ topology, replicas, partitions }: StoreOptions): Topology {
  const initialMembers = topology?.initialMembers ?? replicas.map(({ id }) => id);
  const members = replicas.flatMap(({ id, region, zone }) =>
    initialMembers.includes(id) ? [{ id, zone, ...(region && { region }) }] : [],
  );
  return createTopology({ epoch: topology ? 0 : 1, members, partitions });
}

function createCoordinatorDeps(
  options: StoreOptions,
  gateway: Pick<Deps, 'gatewayId' | 'hints'> & Pick<BallotsOptions, 'members'>,
): Deps {
  const { clock, random, log, metrics, tracing = noTracing, repair } = options;
  const { members, gatewayId, hints } = gateway;
  const hybridClock = new HybridClock(clock);
  const deletions = new DeletionMarker({ clock, metrics });
  const hedging = new Hedging({ clock, metrics });
  const { mintMs } = options.timeouts;
  const ballots = new Ballots({ clock, random, members, owner: gatewayId });
  const consensus = new ConsensusCoordinator({
    metrics,
    hedging,
    mintMs,
    clock,
    random,
    ballots,
    rules: options.rules ?? consensusRules,
    hints,
    deletions,
  });
  return {
    clock,
    hybridClock,
    random,
    log,
    metrics,
    tracing,
    repair: new ReadRepair({ clock, log, metrics, comparedPerSecond: repair?.comparedPerSecond }),
    hints,
    minter: new Minter({ clock, hybridClock, deletions, metrics }),
    deletions,
    consensus: tracedConsensus(consensus, tracing),
    duty: new ScanDuty(clock),
    hasProposerNumber: () => ballots.hasNumber,
    gatewayId,
    region: options.region,
    mintMs,
    hedging,
    pageBytes: options.pageBytes ?? defaultPageBytes,
  };
}

function openHints({ clock, log, metrics, hints }: StoreOptions) {
  const stats = new HintStats({ clock, metrics });
  const settings = { ...defaultHintSettings, ...hints };
  return { stats, settings, writer: new HintWriter({ clock, log, metrics, stats, settings }) };
}

function startHandoff(
  options: {
    cluster: Cluster;
    directory: Directory;
    stats: HintStats;
    settings: HintSettings;
  },
  deps: Deps,
): HintedHandoff {
  const { clock, log, metrics, gatewayId, duty } = deps;
  const { cluster, directory, stats, settings } = options;
  const handoff = new HintedHandoff({
    clock,
    log,
    metrics,
    settings,
    stats,
    duty,
    get replicas() {
      return cluster.replicas;
    },
    owner: gatewayId,
    holdsData: (id) => cluster.holdsData(id),
    async locate(ref) {
      const keyspace = await directory.findByStorageName(ref.tenant, ref.storageName);
      if (!keyspace) return undefined;
      const key = cluster.placeKey(keyspace, ref.key);
      const primaries = key.targets.map(({ replica }) => replica);
      const { isKeptByOldReplicas } = keyspace;
      const settle = (above: number) => finishRound(deps, key, { above });
      return { ref: key.ref, convergence: key.convergence, primaries, isKeptByOldReplicas, settle };
    },
  });
  // Start even if hints are disabled: an existing hint may be the only way a sloppy write reaches its primary.
  handoff.start();
  return handoff;
}
