import type { AssembledStore } from '../../../src/app/assembly/store.ts';
import type { Store } from '../../../src/data/service/store.ts';
import { TombstoneReaper } from '../../../src/replication/repair/anti-entropy/tombstone-reaper.ts';
import type { CollectOptions } from '../../../src/replication/replica/digest-source.ts';
import type { CellRef } from '../../../src/replication/replica/replica.ts';
import type { TopologyRecord } from '../../../src/data/topology/record.ts';
import { twoOutages } from '../scripts/fallbacks.ts';
import {
  choiceBeforeMove,
  deletionDuringMove,
  disjointPairs,
  writeByOldTopology,
  writeMissedByCopy,
} from '../scripts/moves.ts';
import { commitAfterMove, lateMover, roundAcrossMove } from '../scripts/stalls.ts';
import type { World } from '../world/world.ts';
import type { Control } from './controls.ts';
import { PassingLink } from './links.ts';
import { UnawareReplica } from './replicas.ts';

/** Never raises the fence, so writes routed by an older topology still succeed. */
class UnfencedLink extends PassingLink {
  override async raiseFence(): Promise<void> {
    // Intentionally empty.
  }
}

/** Collects rows without checking the topology epoch. */
class EpochlessCollectLink extends PassingLink {
  override collect(ref: CellRef, expected: bigint, options: CollectOptions): Promise<boolean> {
    const { tenant, storageName, key } = ref;
    return super.collect({ tenant, storageName, key }, expected, options);
  }
}

/** Reports a handed-over row as collected but keeps it. */
class KeepingLink extends PassingLink {
  override async collect(
    ref: CellRef,
    expected: bigint,
    options: CollectOptions,
  ): Promise<boolean> {
    return options.isHandedOver ?? super.collect(ref, expected, options);
  }
}

/** Switches requests to the new replicas before any data is copied. */
function skipCopy(record: TopologyRecord): TopologyRecord {
  return { ...record, change: record.change && { ...record.change, stage: 'NEW' } };
}

/** Marks a healthy old member as lost. */
function markOneLost(record: TopologyRecord): TopologyRecord {
  const [first] = record.members;
  return { ...record, change: record.change && first && { ...record.change, lost: [first.id] } };
}

/** Uses a single quorum during a move instead of a joint quorum. */
function withSingleQuorum({ store, cluster }: AssembledStore): Store {
  const place = cluster.placeKey.bind(cluster);
  cluster.placeKey = (keyspace, key) => {
    const placed = place(keyspace, key);
    return { ...placed, replicationFactor: placed.targets.length };
  };
  return store;
}

/** Skips the comparison after the copy, so writes made during the copy are missed. */
function withoutComparing({ store, repair: { antiEntropy } }: AssembledStore): Store {
  const pass = antiEntropy.pass.bind(antiEntropy);
  antiEntropy.pass = (keyspace, options) =>
    pass(
      keyspace,
      options.onlyMoving && keyspace.tenant === 't' ? { ...options, from: Infinity } : options,
    );
  return store;
}

/** Routes each step of a round by the latest topology, reusing promises from other replicas. */
function withLatestPlacement({ store, cluster }: AssembledStore): Store {
  const place = cluster.placeKey.bind(cluster);
  cluster.placeKey = (keyspace, key, most) =>
    keyspace.tenant === 't'
      ? new Proxy(place(keyspace, key, most), {
          get: (_, name): unknown => Reflect.get(place(keyspace, key, most), name),
        })
      : place(keyspace, key, most);
  return store;
}

/** Collects tombstones during a move as soon as the old replicas agree on them. */
function withEarlyReaping({ store, deps, repair }: AssembledStore, world: World): Store {
  const graceMs = world.options.tombstoneGraceMs;
  const reaper = new TombstoneReaper({
    ...deps,
    graceMs,
    isHealthy: () => true,
    hasHint: async () => false,
  });
  const reap = repair.reaper.reap.bind(repair.reaper);
  repair.reaper.reap = async (keyspace) => {
    const primariesOf = (partition: number) =>
      keyspace
        .primariesOf(partition)
        .filter((item) => !keyspace.joiningReplicasOf(partition).includes(item));
    const partitions = Array.from({ length: keyspace.partitions }, (_, partition) => partition);
    const isMoving = partitions.some(
      (partition) => keyspace.joiningReplicasOf(partition).length > 0,
    );
    return isMoving ? reaper.reap({ ...keyspace, primariesOf }) : reap(keyspace);
  };
  return store;
}

const skipCopyControl = (scenario: string): Control => ({
  name: 'requests go to the new place of a key before its data',
  scenario,
  defects: () => ({ operator: skipCopy }),
});

/** Controls for topology changes. The base scenarios have their own. */
export const movingControls: readonly Control[] = [
  skipCopyControl('quorum-moving'),
  {
    name: 'replicas take what an older topology has placed',
    scenario: 'quorum-moving',
    script: writeByOldTopology,
    defects: () => ({ link: (link) => new UnfencedLink(link) }),
  },
  {
    name: 'a key in two places is read and written as if it were in one',
    scenario: 'quorum-moving',
    script: disjointPairs,
    defects: () => ({ store: withSingleQuorum }),
  },
  {
    name: 'a row that was emptied goes on under its old name',
    scenario: 'outages-moving',
    script: twoOutages,
    defects: () => ({ replica: (options) => new UnawareReplica(options) }),
  },
  {
    name: 'an old member that is there is left out of the copy',
    scenario: 'single-moving',
    defects: () => ({ operator: markOneLost }),
  },
  {
    name: 'what was written while the new replicas were filled is not brought to them',
    scenario: 'quorum-moving',
    script: writeMissedByCopy,
    defects: () => ({ store: withoutComparing }),
  },
  {
    name: 'closing a replica does not wait for the writes under way',
    scenario: 'stalls-moving',
    script: commitAfterMove,
    defects: () => ({ closesAtOnce: true }),
  },
  {
    name: 'a round takes its promises along into a later topology',
    scenario: 'stalls-moving',
    script: roundAcrossMove,
    defects: () => ({ store: withLatestPlacement }),
  },
  {
    name: 'a mover that comes late empties a row that has come back',
    scenario: 'stalls-moving',
    script: lateMover,
    defects: () => ({ link: (link) => new EpochlessCollectLink(link) }),
  },
  {
    name: 'the old place keeps its rows',
    scenario: 'repair-moving',
    defects: () => ({ link: (link) => new KeepingLink(link) }),
  },
  {
    name: 'deletions are forgotten by the old place alone',
    scenario: 'repair-moving',
    script: deletionDuringMove,
    defects: () => ({ store: withEarlyReaping }),
  },
  { ...skipCopyControl('linearizable-moving'), script: choiceBeforeMove },
  skipCopyControl('range-moving'),
];
