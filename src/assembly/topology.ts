import type { Cluster } from '../consistency/cluster.ts';
import type { Directory } from '../consistency/keyspaces/directory.ts';
import { SystemRecords } from '../consistency/keyspaces/system-records.ts';
import type { Deps } from '../coordinator/deps.ts';
import type { Loop } from '../runtime/loop.ts';
import { releaseAbandonedLeases } from '../topology/abandoned-leases.ts';
import { TopologyAdministration } from '../topology/administration.ts';
import { concerned } from '../topology/concern.ts';
import { GatewayRoll } from '../topology/gateway-roll.ts';
import { electionPace, Elector, type ElectionPace } from '../topology/leaders/elector.ts';
import { LoadMeter } from '../topology/load/load-meter.ts';
import { LoadNotes, loadRecords } from '../topology/load/load-notes.ts';
import { RangeJudge, type RangeSettings } from '../topology/load/range-judge.ts';
import { RangeSizes } from '../topology/load/range-sizes.ts';
import { MoveProgress } from '../topology/move-progress.ts';
import { MovePace } from '../topology/move-pace.ts';
import { Mover, moverPace, type MoverPace } from '../topology/mover.ts';
import { TopologyKeeper } from '../topology/topology-keeper.ts';
import { RangeAdministration } from '../topology/range-administration.ts';
import { planRecords, progressRecords } from '../topology/topology-notes.ts';
import type { TenantBoard } from '../replica/tenant-board.ts';
import type { AssembledRepair } from './repair.ts';

/** How this gateway takes part in changes of the topology. */
export interface TopologyOptions {
  /** The share of time in which it copies data to its new place, above 0 and at most 1. */
  readonly share: number;
  /**
   * Where no topology was written down yet: the replicas that hold the data. All of them, when it is left out;
   * the others may be added later.
   */
  readonly founders?: readonly string[];
  /** Left out: as `moverPace` has it. */
  readonly pace?: MoverPace;
  /** Left out: as `electionPace` has it. */
  readonly elections?: ElectionPace;
  /** For a command, which goes by the topology and has no part in it. */
  readonly isOnlyFollowed?: true;
  /**
   * Names this gateway to operators, who look for the log of the one that moves data. Left out: it has none, and
   * neither plans changes nor tells how far they are.
   */
  readonly gateway?: string;
  /** Where gateways leave word of themselves. Left out: this one is taken to be the only one. */
  readonly boards?: () => readonly TenantBoard[];
  /** Left out: ranges are split, merged and moved by operators only. */
  readonly ranges?: RangeSettings;
}

export interface AssembledTopology {
  readonly keeper: TopologyKeeper;
  readonly mover: Mover;
  readonly administration: TopologyAdministration | undefined;
  /** Lets other gateways know that this one has stopped, and takes its hands off what it moves. */
  leave(): Promise<void>;
  readonly loops: readonly Loop[];
}

const byHand: RangeSettings = {
  ...{ automatic: false, splitMegabytes: 1_024, splitRequestsPerSecond: 2_000 },
};

/** The topology that all gateways share, and this gateway's part in changing it. */
export function assembleTopology(
  deps: Deps,
  parts: {
    cluster: Cluster;
    directory: Directory;
    repair: AssembledRepair;
    owner: string;
    options: TopologyOptions;
  },
): AssembledTopology {
  const { cluster, directory, repair, owner, options } = parts;
  const keeper = new TopologyKeeper(deps, cluster);
  const { clock, log } = deps;
  const operated = options.gateway === undefined ? undefined : operate(deps, { ...parts, keeper });
  const { antiEntropy } = repair;
  const mover = new Mover({
    pace: options.pace ?? moverPace,
    ...{ clock, log, cluster, keeper, owner },
    copyPace: new MovePace({ clock, share: options.share, members: () => cluster.members }),
    antiEntropy,
    keyspaces: async () => concerned(await repair.keyspaces(), keeper.known),
    setCopies: (keyspace, copies) => directory.setCopies(keyspace, copies),
  });
  const telling = (): readonly Loop[] =>
    operated
      ? [
          operated.progress.start(mover, keeper),
          operated.roll.start(),
          operated.judge.start(),
          releaseAbandonedLeases({ clock, log, cluster, mover, roll: operated.roll }),
        ]
      : [];
  const elector = new Elector({
    ...deps,
    cluster,
    keeper,
    pace: options.elections ?? electionPace,
  });
  const loops = options.isOnlyFollowed
    ? []
    : [keeper.start(), mover.start(), elector.start(), ...telling()];
  const leave = async (): Promise<void> => {
    await Promise.all([mover.release(), operated?.roll.leave()]);
  };
  return { keeper, mover, administration: operated?.administration, leave, loops };
}

/** What operators have of it. */
function operate(
  deps: Deps,
  parts: {
    cluster: Cluster;
    directory: Directory;
    repair: AssembledRepair;
    keeper: TopologyKeeper;
    owner: string;
    options: TopologyOptions;
  },
): {
  administration: TopologyAdministration;
  progress: MoveProgress;
  roll: GatewayRoll;
  judge: RangeJudge;
} {
  const { cluster, directory, keeper, owner, options } = parts;
  const { clock, log } = deps;
  const { share, gateway = '', boards = () => [] } = options;
  const named = (): readonly string[] => cluster.replicas.map(({ id }) => id);
  const roll = new GatewayRoll({ clock, log, boards, owner, gateway, named });
  const plans = new SystemRecords(deps, cluster, planRecords);
  const records = new SystemRecords(deps, cluster, progressRecords);
  const { ranges, judge } = cutByLoad(deps, parts);
  const around = { clock, cluster, directory, keeper, share, ranges, roll };
  return {
    ...{ roll, judge },
    administration: new TopologyAdministration({ ...around, plans, progress: records }),
    progress: new MoveProgress({ clock, log, gateway, records }),
  };
}

/** Ranges, and how they are cut by size and load. */
function cutByLoad(
  deps: Deps,
  parts: {
    cluster: Cluster;
    directory: Directory;
    keeper: TopologyKeeper;
    owner: string;
    options: TopologyOptions;
  },
): { ranges: RangeAdministration; judge: RangeJudge } {
  const { cluster, directory, keeper, owner, options } = parts;
  const { clock, log } = deps;
  const records = new SystemRecords(deps, cluster, loadRecords);
  const notes = new LoadNotes({ records, clock, gateway: owner });
  const sizes = new RangeSizes({ clock, cluster });
  const ranges = new RangeAdministration({ clock, cluster, directory, keeper, sizes, notes });
  const meter = new LoadMeter();
  cluster.onAsked(meter.note);
  const { ranges: settings = byHand } = options;
  const around = { clock, log, cluster, directory, ranges, sizes, notes, meter };
  return { ranges, judge: new RangeJudge({ ...around, owner, settings }) };
}
