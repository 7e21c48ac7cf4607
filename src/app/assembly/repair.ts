import type { PurgeGuard } from '../../data/schemas/cascades/purge-guard.ts';
import type { Cluster } from '../../data/metadata/cluster/cluster.ts';
import { isMoving } from '../../data/metadata/cluster/placements.ts';
import type { Consensus } from '../../replication/coordinator/agreement.ts';
import { markLate } from '../../replication/coordinator/consensus/chosen-marker.ts';
import { finishRound } from '../../replication/coordinator/finish-round.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import type { Directory } from '../../data/metadata/keyspaces/directory.ts';
import { mirroredKeyspaces } from '../../data/metadata/keyspaces/mirrored-keyspaces.ts';
import type { PlanOverrides } from '../../data/metadata/system/system-records.ts';
import { RecordGuard } from '../../data/service/transactions/sweeper/record-guard.ts';
import { installCatalogs } from '../../data/service/unique/install-catalogs.ts';
import { maxCreationAgeMs } from '../../data/service/write/generated-ids.ts';
import { marksChosenVersions } from '../../data/service/write/route.ts';
import { AntiEntropy } from '../../replication/repair/anti-entropy/anti-entropy.ts';
import { EmptyRowReaper } from '../../replication/repair/anti-entropy/empty-row-reaper.ts';
import { RecordTrimmer } from '../../replication/repair/anti-entropy/record-trimmer.ts';
import type { RepairKeyspace } from '../../replication/repair/anti-entropy/repair-keyspace.ts';
import { RepairLoop } from '../../replication/repair/anti-entropy/repair-loop.ts';
import {
  TombstoneReaper,
  type ReaperDeps,
} from '../../replication/repair/anti-entropy/tombstone-reaper.ts';
import type { ScanDuty } from '../../replication/gossip/scan-duty.ts';
import type { ReadRepair } from '../../replication/repair/read-repair.ts';
import { Retirer } from '../../replication/repair/retirement/retirer.ts';
import type { GuardedReplica } from '../../replication/replica/guard/guarded-replica.ts';
import type { CallOptions, CellRef } from '../../replication/replica/replica.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { deadlineIn } from '../../base/runtime/deadline.ts';
import type { Log } from '../../base/runtime/log.ts';
import type { Metrics } from '../../base/runtime/metrics.ts';
import type { Random } from '../../base/runtime/random.ts';
import { hasOlderGateway } from '../../data/metadata/keyspaces/older-gateways.ts';
import { hasFreshIds } from '../../data/models/protected-fields.ts';

export interface RepairSettings {
  /** Interval between anti-entropy passes over a keyspace, cluster-wide. 0 disables them. */
  readonly antiEntropyEveryMs: number;
  /** Minimum tombstone retention. */
  readonly tombstoneGraceMs: number;
  /** Interval between scans for deleted and expired cells to retire. 0 disables them. */
  readonly retireEveryMs: number;
  /** Rate limit for background read repair comparisons. Defaults to that of `ReadRepair`. */
  readonly comparedPerSecond?: number;
}

export const repairSettings: RepairSettings = {
  antiEntropyEveryMs: 600_000,
  tombstoneGraceMs: 24 * 3_600_000,
  retireEveryMs: 300,
};

export interface RepairDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly owner: string;
  readonly duty: ScanDuty;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly consensus: Consensus;
  readonly repair: ReadRepair;
  readonly settings: RepairSettings;
  readonly purgeGuard?: Pick<PurgeGuard, 'isNeeded'>;
}

export interface AssembledRepair {
  readonly antiEntropy: AntiEntropy;
  readonly reaper: TombstoneReaper;
  readonly emptyRows: EmptyRowReaper;
  readonly trimmer: RecordTrimmer;
  readonly loop: RepairLoop;
  readonly retirer: Retirer;
  keyspaces(overrides?: PlanOverrides): Promise<readonly RepairKeyspace[]>;
  readonly viewOf: (keyspace: Keyspace) => RepairKeyspace;
  /** Gives a replica that has lost data what it needs to refuse writes under an outdated index or model. */
  installCatalogs(replica: GuardedReplica, overrides?: PlanOverrides): Promise<void>;
}

const hintCheckTimeoutMs = 5_000;

/** Creates the anti-entropy and tombstone components without starting their loops. */
export function assembleRepair(deps: RepairDeps): AssembledRepair {
  const { clock, random, log, metrics, owner, cluster, directory, settings } = deps;
  const voters = () => cluster.members.filter(({ votes }) => votes);
  const toRepairKeyspace = (keyspace: Keyspace): RepairKeyspace => {
    const settle = (key: string, above: number) =>
      finishRound(deps, cluster.placeKey(keyspace, key), { above });
    const latest = () => toRepairKeyspace(keyspace);
    const view = { ...cluster.repairView(keyspace), settle, voters, latest };
    const markChosen = (key: string) => markLate(deps, cluster.placeKey(keyspace, key));
    return {
      ...view,
      ...(hasFreshIds(keyspace.model) && { extraGraceMs: maxCreationAgeMs }),
      ...(view.regionLayouts && marksChosenVersions(keyspace) && { markChosen }),
    };
  };
  const keyspaces = async (overrides?: PlanOverrides): Promise<readonly RepairKeyspace[]> =>
    (await directory.all(overrides)).map(toRepairKeyspace);
  // A region that is cut off keeps repairing its own replicas. Moves and readmission must not use this list.
  const keyspacesOrMirrored = (): Promise<readonly RepairKeyspace[]> =>
    keyspaces().catch((error: unknown) => {
      const mirrored = mirroredKeyspaces(directory);
      if (!mirrored) throw error;
      return [...cluster.systemKeyspaces, ...mirrored].map(toRepairKeyspace);
    });
  const retirer = new Retirer({
    ...{ clock, random, log, metrics, repair: deps.repair, duty: deps.duty },
    get replicas() {
      return cluster.replicas;
    },
    keyspaceOf: async ({ tenant, storageName }) => {
      const keyspace = await directory.findByStorageName(tenant, storageName);
      return keyspace && toRepairKeyspace(keyspace);
    },
  });
  const antiEntropy = new AntiEntropy({ clock, log, metrics, keyspaces });
  const recordGuard = new RecordGuard(deps);
  const isHinted = (ref: CellRef) => hasHint(cluster, ref, deadlineIn(clock, hintCheckTimeoutMs));
  const reaperDeps: ReaperDeps = {
    clock,
    metrics,
    graceMs: settings.tombstoneGraceMs,
    // Purge nothing in a moving keyspace: a key's former replica may still hold the deleted value, and its rows are
    // merged once more.
    isHealthy: ({ id }, keyspace) =>
      cluster.replica(id)?.state === 'UP' && !isMoving(cluster.topology, keyspace),
    isNeeded: async (ref, cell) =>
      (await recordGuard.isNeeded(ref)) || (await deps.purgeGuard?.isNeeded(ref, cell)) === true,
    hasHint: isHinted,
  };
  const reaper = new TombstoneReaper(reaperDeps);
  const emptyRows = new EmptyRowReaper(reaperDeps);
  const trimmer = new RecordTrimmer({
    clock,
    log,
    metrics,
    hasHint: isHinted,
    hasOlderGateway: () => hasOlderGateway(deps, cluster, 'modelSafeguards'),
    isStable: (keyspace) =>
      cluster.members.every(({ votes }) => votes) && !isMoving(cluster.topology, keyspace),
  });
  const everyMs = settings.antiEntropyEveryMs;
  const loop = new RepairLoop({
    clock,
    random,
    log,
    metrics,
    members: () => cluster.members,
    antiEntropy,
    reaper,
    emptyRows,
    trimmer,
    keyspaces: keyspacesOrMirrored,
    owner,
    everyMs,
  });
  const install: AssembledRepair['installCatalogs'] = async (replica, overrides) => {
    const all = await directory.all(overrides);
    await installCatalogs(clock, replica, all);
    await directory.requiredVersions.install(all, [replica]);
  };
  return {
    antiEntropy,
    reaper,
    emptyRows,
    trimmer,
    loop,
    retirer,
    keyspaces,
    viewOf: toRepairKeyspace,
    installCatalogs: install,
  };
}

/** Returns true if any member holds a hint for the key or cannot be reached. */
async function hasHint(cluster: Cluster, ref: CellRef, options: CallOptions): Promise<boolean> {
  const results = await Promise.all(
    cluster.members.map((replica) => replica.hasHintFor(ref, options).catch(() => true)),
  );
  return results.some(Boolean);
}
