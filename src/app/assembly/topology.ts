import type { Cluster } from '../../data/metadata/cluster/cluster.ts';
import type { IndexBuilder } from '../../data/service/indexes/index-builder.ts';
import type { HealthCheck } from '../../data/service/health/health-check.ts';
import type { Directory } from '../../data/metadata/keyspaces/directory.ts';
import { SystemRecords } from '../../data/metadata/system/system-records.ts';
import type { Deps } from '../../replication/coordinator/deps.ts';
import { Gossip } from '../../replication/gossip/gossip.ts';
import { tokenOf } from '../../replication/placement/token.ts';
import type { Loop } from '../../base/runtime/loop.ts';
import { releaseAbandonedLeases } from '../../data/topology/abandoned-leases.ts';
import { TopologyAdministration } from '../../data/topology/administration.ts';
import { affectedKeyspaces } from '../../data/topology/change-scope.ts';
import { GatewayRegistry } from '../../data/topology/gateway-registry.ts';
import {
  defaultElectionTiming,
  Elector,
  type ElectionTiming,
} from '../../data/topology/leaders/elector.ts';
import { HotModels } from '../../data/topology/load/hot-models.ts';
import { LoadMeter } from '../../data/topology/load/load-meter.ts';
import { legacyLoadRecords, LoadReports } from '../../data/topology/load/load-reports.ts';
import {
  balancerTurnMs,
  RangeBalancer,
  type RangeSettings,
} from '../../data/topology/load/range-balancer.ts';
import { RangeSizes } from '../../data/topology/load/range-sizes.ts';
import { MoveProgress } from '../../data/topology/move-progress.ts';
import { MoveThrottle } from '../../data/topology/move-throttle.ts';
import { Mover, defaultMoverTiming, type MoverTiming } from '../../data/topology/mover.ts';
import { PartitionerChanges } from '../../data/topology/partitioner-changes.ts';
import { TopologyManager } from '../../data/topology/topology-manager.ts';
import { RangeAdministration } from '../../data/topology/range-administration.ts';
import { planRecords, progressRecords } from '../../data/topology/change-records.ts';
import type { GossipTable } from '../../replication/replica/gossip-table.ts';
import type { AssembledRepair } from './repair.ts';

export interface TopologyOptions {
  /** Fraction of time that this gateway may spend copying data, in (0, 1]. */
  readonly share: number;
  /** The initial members, used only if no topology record exists yet. Defaults to all configured replicas. */
  readonly initialMembers?: readonly string[];
  readonly moverTiming?: MoverTiming;
  readonly elections?: ElectionTiming;
  /** Starts no background loops. Used by CLI commands, which only read the topology. */
  readonly isPassive?: true;
  /**
   * Name shown to operators, so that they can find the log of the gateway that moves the data. Without it, the gateway
   * cannot plan changes or report progress.
   */
  readonly gateway?: string;
  /** The replicas' gossip tables. Without them, the gateway assumes that it has no peers. */
  readonly gossipTables?: () => readonly GossipTable[];
  /** See `IdleScheduler`. By default, the gateway is never idle. */
  readonly staysActive?: (forMs: number) => boolean;
  /** Automatic range balancing. Off by default. */
  readonly ranges?: RangeSettings;
}

export interface AssembledTopology {
  readonly manager: TopologyManager;
  readonly mover: Mover;
  readonly partitioners: PartitionerChanges;
  readonly gossip: Gossip;
  readonly administration: TopologyAdministration | undefined;
  /** See `GatewayRegistry`. */
  handOverDuty(): void;
  /** Announces this gateway's shutdown and releases its mover lease. */
  leave(): Promise<void>;
  readonly loops: readonly Loop[];
}

/** Keeps an unreachable replica from delaying shutdown. */
const releaseTimeoutMs = 500;

const manualRanges: RangeSettings = {
  automatic: false,
  splitMegabytes: 1_024,
  splitRequestsPerSecond: 2_000,
};

interface Components {
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly repair: AssembledRepair;
  readonly indexBuilder: IndexBuilder;
  readonly health: Pick<HealthCheck, 'listHotModels'>;
  /** This gateway's id. */
  readonly owner: string;
  readonly options: TopologyOptions;
}

export function assembleTopology(deps: Deps, components: Components): AssembledTopology {
  const { clock, log } = deps;
  const { cluster, directory, repair, indexBuilder, owner, options } = components;
  const { gateway, share, gossipTables = () => [], elections = defaultElectionTiming } = options;
  const manager = new TopologyManager(deps, cluster);
  const gossip = new Gossip({ clock, gatewayId: owner, tables: gossipTables });
  const { automatic, splitMegabytes } = options.ranges ?? manualRanges;
  const partitioners = new PartitionerChanges({
    ...{ clock, cluster, directory, manager },
    splitBytes: splitMegabytes * 1_048_576,
    balancerTurnMs: automatic ? balancerTurnMs : 0,
  });
  const mover = new Mover({
    ...{ clock, log, cluster, directory, manager, owner },
    timing: options.moverTiming ?? defaultMoverTiming,
    throttle: new MoveThrottle({ clock, share, members: () => cluster.members }),
    antiEntropy: repair.antiEntropy,
    startQueued: () => partitioners.startQueued(),
    async keyspaces() {
      const all = await directory.all();
      const keyspaces = all.map(repair.viewOf);
      await directory.requiredVersions.install(all, cluster.joining);
      // Rows that are copied after this get their index entries as they arrive.
      if (indexBuilder.mayHaveIndexes) await indexBuilder.prepareJoiningReplicas();
      return affectedKeyspaces(keyspaces, manager.current);
    },
  });
  const elector = new Elector({ ...deps, cluster, manager, timing: elections });
  const admin =
    gateway === undefined
      ? undefined
      : assembleAdministration(deps, { ...components, manager, gossip, mover, gateway });
  const loops = options.isPassive
    ? []
    : [manager.start(), mover.start(), elector.start(), ...(admin?.start() ?? [])];
  const leave = async (): Promise<void> => {
    await Promise.all([mover.lease.release(releaseTimeoutMs), admin?.registry.leave()]);
  };
  return {
    manager,
    mover,
    partitioners,
    gossip,
    administration: admin?.administration,
    handOverDuty: () => void admin?.registry.handOverDuty(),
    leave,
    loops,
  };
}

/** Creates the operator API and the loops behind it: progress reports, registration and balancing. */
function assembleAdministration(
  deps: Deps,
  components: Components & {
    manager: TopologyManager;
    gossip: Gossip;
    mover: Mover;
    gateway: string;
  },
): { administration: TopologyAdministration; registry: GatewayRegistry; start(): Loop[] } {
  const { clock, log } = deps;
  const { cluster, directory, manager, gossip, mover, gateway, owner, options } = components;
  const { share, ranges: settings = manualRanges } = options;
  const configuredReplicas = () => cluster.replicas.map(({ id }) => id);
  const { staysActive = () => true } = options;
  const scans = { duty: deps.duty, gatewayId: owner, cluster, staysActive };
  const registry = new GatewayRegistry({ clock, log, gossip, gateway, configuredReplicas, scans });
  const plans = new SystemRecords(deps, cluster, planRecords);
  const progress = new SystemRecords(deps, cluster, progressRecords);
  const legacyRecords = new SystemRecords(deps, cluster, legacyLoadRecords);
  const loadReports = new LoadReports({ clock, gatewayId: owner, gossip, registry, legacyRecords });
  const splitBytes = settings.splitMegabytes * 1_048_576;
  const sizes = new RangeSizes({ clock, cluster, splitBytes, start: tokenOf(owner) });
  const hotModels = new HotModels({ clock, gossip });
  components.health.listHotModels = () => hotModels.list();
  const meter = new LoadMeter();
  cluster.onKeyAccess((keyspace, key) => {
    // This runs for every request, so it does not look up copies that are changing.
    if (keyspace.replicationFactor < cluster.topology.members.length) meter.record(keyspace, key);
  });
  const shared = { clock, log, cluster, directory, manager, owner, sizes, loadReports };
  const ranges = new RangeAdministration(shared);
  return {
    administration: new TopologyAdministration({
      ...shared,
      ...{ share, ranges, registry, plans, progress },
    }),
    registry,
    start: () => [
      new MoveProgress({ clock, log, gateway, records: progress }).start(mover, manager),
      registry.start(),
      new RangeBalancer({ ...shared, meter, hotModels, settings }).start(),
      releaseAbandonedLeases({ ...shared, gossip, mover }),
    ],
  };
}
