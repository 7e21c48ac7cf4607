import { assembleClusterTime, type ClusterTime } from './cluster-time.ts';
import { assembleIdentity, type IdentityOptions } from './identity.ts';
import {
  assembleRepair,
  repairSettings,
  type AssembledRepair,
  type RepairSettings,
} from './repair.ts';
import { assembleTopology, type AssembledTopology, type TopologyOptions } from './topology.ts';
import { Cluster } from '../consistency/cluster.ts';
import { DataStore } from '../consistency/data-store.ts';
import { Directory } from '../consistency/keyspaces/directory.ts';
import { createSealer, type Sealer } from '../consistency/seal.ts';
import type { Deps } from '../coordinator/deps.ts';
import { finishRound } from '../coordinator/finish-round.ts';
import { Ballots, type BallotsOptions } from '../coordinator/consensus/ballots.ts';
import { ConsensusLines } from '../coordinator/consensus/consensus.ts';
import { tracedConsensus } from '../coordinator/traced.ts';
import { Hedging } from '../coordinator/hedging.ts';
import { Minter } from '../coordinator/write/minter.ts';
import { createTopology, type Topology } from '../placement/membership.ts';
import { consensusRules, type ConsensusRules } from '../paxos/proposer.ts';
import type { Readmission } from '../repair/identity/readmission.ts';
import { HintKeeper } from '../repair/hints/hint-keeper.ts';
import { HintLedger } from '../repair/hints/hint-ledger.ts';
import { hintSettings, type HintSettings } from '../repair/hints/hint-settings.ts';
import { HintedHandoff } from '../repair/hints/hinted-handoff.ts';
import { ReadRepair } from '../repair/read-repair.ts';
import { DeletionMarks } from '../repair/retirement/deletion-marks.ts';
import { GuardedReplica } from '../replica/guarded-replica.ts';
import type { Replica } from '../replica/replica.ts';
import { judgePaces, type OpenLimits } from '../replica/traffic.ts';
import type { Clock } from '../runtime/clock.ts';
import { HybridClock } from '../runtime/hybrid-clock.ts';
import type { Log } from '../runtime/log.ts';
import { repeat, type Loop } from '../runtime/loop.ts';
import type { Metrics } from '../runtime/metrics.ts';
import { noTracing, type Tracing } from '../runtime/tracing.ts';
import type { Random } from '../runtime/random.ts';

/** What a store is made of; the simulator hands in its own time, chance and replicas. */
export interface StoreParts {
  /** The local clock. The store corrects its wall time by the replicas' clocks: see `deps.clock`. */
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Left out: no spans. */
  readonly tracing?: Tracing;
  readonly replicas: readonly Replica[];
  readonly partitions: number;
  /** Of this gateway. */
  readonly zone?: string | undefined;
  readonly signingKeys: readonly string[];
  /** Of keyspaces that do not name their own; 3, or as many as there are replicas. */
  readonly replicationFactor?: number;
  readonly timeouts: { readonly requestMs: number; readonly mintMs: number };
  /** See `Deps`; 4 MiB when it is left out. */
  readonly pageBytes?: number;
  /** What may be under way to one replica; left out: `openLimits`. */
  readonly openLimits?: OpenLimits;
  /** Left out: all in force. */
  readonly rules?: ConsensusRules;
  /** Left out: as `repairSettings` has it. */
  readonly repair?: Partial<RepairSettings>;
  /** Left out: as `hintSettings` has it. */
  readonly hints?: Partial<HintSettings>;
  readonly identity?: IdentityOptions;
  /** Left out: the replicas above are all there ever will be. */
  readonly topology?: TopologyOptions;
}

export interface AssembledStore {
  readonly store: DataStore;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly sealer: Sealer;
  readonly deps: Deps;
  readonly repair: AssembledRepair;
  readonly handoff: HintedHandoff;
  readonly admission: Readmission;
  readonly topology: AssembledTopology | undefined;
  /** One more database is named in the configuration. */
  join(replica: Replica): void;
  /** One that holds no data is not any more: closes it. */
  leave(id: string): Promise<void>;
  /** Finishes writes, hints, repairs and removals that are under way, then closes the replicas. */
  close(): Promise<void>;
}

const requestMaxMs = 30_000;
const pageBytesUsual = 4 * 1_048_576;
const probeEveryMs = 100;
/** Less than one a second fills the connections of a lane: of those that are cut off, each next probe opens another. */
const probeTimeoutMs = 3_000;
const judgeEveryMs = 100;
/** A forward may take two seconds, and the hint that is then left as long. */
const finishMs = 4_500;

/**
 * One gateway without its edge: replicas behind their guards, the coordinator, and the store on
 * top.
 */
export function assembleStore(parts: StoreParts): AssembledStore {
  const time = assembleClusterTime(parts, () => assembled.cluster);
  const assembled: AssembledStore = assembleOn(time, { ...parts, clock: time.clock });
  return assembled;
}

function assembleOn(time: ClusterTime, parts: StoreParts): AssembledStore {
  const { clock, random, log } = parts;
  const hinting = openHints(parts);
  const cluster = openCluster(parts, { ledger: hinting.ledger, time });
  const owner = random.hex(8);
  const deps = coordinatorOf(parts, {
    members: () => cluster.recorders,
    gatewayId: owner,
    hints: hinting.keeper,
  });
  const factor = parts.replicationFactor ?? Math.min(3, cluster.topology.members.length);
  const directory = new Directory(deps, cluster, factor);
  const sealer = createSealer(parts.signingKeys);
  const timeouts = { requestMs: parts.timeouts.requestMs, requestMaxMs };
  const store = new DataStore({ coordinator: deps, cluster, directory, sealer, timeouts });
  const repairing = { ...repairSettings, ...parts.repair };
  const ways = { settings: repairing, hintSettings: hinting.settings, owner };
  const repair = assembleRepair({ ...deps, cluster, directory, ...ways });
  if (repairing.antiEntropyEveryMs > 0) repair.loop.start();
  if (repairing.retireEveryMs > 0) repair.retirer.start(repairing.retireEveryMs);
  const handoff = handOff({ cluster, directory, ...hinting }, deps);
  const identity = { settleMs: requestMaxMs, ...parts.identity };
  const graceMs = repairing.tombstoneGraceMs;
  const identifying = { clock, random, log, cluster, repair, owner, graceMs, identity };
  const { admission, watch, loops: identifiers } = assembleIdentity(identifying);
  cluster.replicas.forEach(time.guard);
  const { topology: options } = parts;
  const topology =
    options && assembleTopology(deps, { cluster, directory, repair, owner, options });
  const loops = [
    ...(topology?.loops ?? []),
    probeAll(cluster, parts),
    judgeAll(cluster, parts),
    directory.dropped.start(),
    ...identifiers,
    ...time.start(),
  ];
  return {
    store,
    cluster,
    directory,
    sealer,
    deps,
    repair,
    handoff,
    admission,
    topology,
    ...comingAndGoing(cluster, { guard: guardOf(parts), watchers: [watch, time.guard] }),
    async close() {
      await Promise.all([
        ...[repair.loop.stop(), repair.retirer.stop(), deps.deletions.stop()],
        ...[handoff.stop(), deps.hints.idle(finishMs)],
      ]);
      for (const loop of loops) loop.stop();
      await Promise.all([deps.repair.idle(), directory.idle(), topology?.leave()]);
      await Promise.all(cluster.replicas.map((replica) => replica.close()));
    },
  };
}

function openCluster(
  parts: StoreParts,
  { ledger, time }: { ledger: HintLedger; time: ClusterTime },
): Cluster {
  return new Cluster(topologyAsConfigured(parts), parts.replicas.map(guardOf(parts)), {
    hintsFor: (replica, atMs) => ledger.of(replica, atMs),
    clockSkews: time.skews,
    zone: parts.zone,
  });
}

function guardOf(parts: StoreParts): (replica: Replica) => GuardedReplica {
  const { clock, metrics, tracing = noTracing, openLimits: limits } = parts;
  const options = { clock, metrics, tracing, ...(limits ? { limits } : {}) };
  return (replica) => new GuardedReplica(replica, options);
}

/** How databases come and go while the store is used. */
function comingAndGoing(
  cluster: Cluster,
  how: {
    guard: (replica: Replica) => GuardedReplica;
    watchers: readonly ((replica: GuardedReplica) => void)[];
  },
): Pick<AssembledStore, 'join' | 'leave'> {
  return {
    join(replica) {
      const joining = how.guard(replica);
      for (const watch of how.watchers) watch(joining);
      cluster.connect([...cluster.replicas, joining]);
    },
    async leave(id) {
      const leaving = cluster.replica(id);
      cluster.connect(cluster.replicas.filter((replica) => replica !== leaving));
      await leaving?.close();
    },
  };
}

/** Until a record says where data lies, it is where the configuration has it. */
function topologyAsConfigured({ topology, replicas, partitions }: StoreParts): Topology {
  const founders = topology?.founders ?? replicas.map(({ id }) => id);
  const members = replicas.flatMap(({ id, zone }) => (founders.includes(id) ? [{ id, zone }] : []));
  return createTopology({ epoch: topology ? 0 : 1, members, partitions });
}

/** What every coordinator of this gateway works with. */
function coordinatorOf(
  parts: StoreParts,
  own: Pick<Deps, 'gatewayId' | 'hints'> & Pick<BallotsOptions, 'members'>,
): Deps {
  const { clock, random, log, metrics, tracing = noTracing, repair } = parts;
  const { pageBytes = pageBytesUsual } = parts;
  const { members, gatewayId, hints } = own;
  const hybridClock = new HybridClock(clock);
  const deletions = new DeletionMarks({ clock, metrics });
  const hedging = new Hedging({ clock, metrics });
  const { mintMs } = parts.timeouts;
  const lines = new ConsensusLines({
    metrics,
    hedging,
    mintMs,
    clock,
    random,
    ballots: new Ballots({ clock, random, members, owner: gatewayId }),
    rules: parts.rules ?? consensusRules,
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
    minter: new Minter({ clock, hybridClock, deletions }),
    deletions,
    consensus: tracedConsensus(lines, tracing),
    gatewayId,
    mintMs,
    hedging,
    pageBytes,
  };
}

/** Where hints are left, and what is known of them. */
function openHints({ clock, log, metrics, hints }: StoreParts) {
  const ledger = new HintLedger({ clock, metrics });
  const settings = { ...hintSettings, ...hints };
  return { ledger, settings, keeper: new HintKeeper({ clock, log, metrics, ledger, settings }) };
}

/** Brings replicas that are back what others keep for them, from now on. */
function handOff(
  parts: {
    cluster: Cluster;
    directory: Directory;
    ledger: HintLedger;
    settings: HintSettings;
  },
  deps: Deps,
): HintedHandoff {
  const { clock, log, metrics, gatewayId } = deps;
  const { cluster, directory, ledger, settings } = parts;
  const handoff = new HintedHandoff({
    clock,
    log,
    metrics,
    settings,
    ledger,
    get replicas() {
      return cluster.replicas;
    },
    owner: gatewayId,
    holdsData: (id) => cluster.holdsData(id),
    async locate(ref) {
      const keyspace = await directory.filedUnder(ref.tenant, ref.storageName);
      if (!keyspace) return undefined;
      const key = cluster.placeKey(keyspace, ref.key);
      const primaries = key.targets.map(({ replica }) => replica);
      const { leaversKeepIt } = keyspace;
      const settle = (above: number) => finishRound(deps, key, { above });
      return { ref: key.ref, convergence: key.convergence, primaries, leaversKeepIt, settle };
    },
  });
  // Where no more are left, too: those that are there may be all that a primary will get of a sloppy write.
  handoff.start();
  return handoff;
}

/** Finds out whether replicas that are down are back, so that no request has to. */
function probeAll(cluster: Cluster, { clock, log }: StoreParts): Loop {
  return repeat({ clock, log, name: 'probe', everyMs: probeEveryMs }, async () => {
    // One that is silent keeps none of the others waiting.
    for (const replica of cluster.replicas) void replica.probe(probeTimeoutMs);
  });
}

/** Finds out which replicas are slow beside the others, so that those are asked last. */
function judgeAll(cluster: Cluster, { clock, log }: StoreParts): Loop {
  return repeat({ clock, log, name: 'pace', everyMs: judgeEveryMs }, async () =>
    judgePaces(cluster.replicas, clock.monotonicMs()),
  );
}
