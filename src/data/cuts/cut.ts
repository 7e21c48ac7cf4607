import type { Cell } from '../../replication/causality/cell.ts';
import type { Topology } from '../../replication/placement/membership.ts';
import { majority } from '../../replication/placement/quorum.ts';
import type { RepairKeyspace } from '../../replication/repair/anti-entropy/repair-keyspace.ts';
import type { Barrier, CellSource, SnapshotPosition } from '../../replication/replica/barrier.ts';
import type { Cluster } from '../metadata/cluster/cluster.ts';
import type { Keyspace } from '../metadata/keyspaces/keyspace.ts';

/** One replica's part of a cut. */
export interface CutPart {
  readonly barrier: Pick<Barrier, 'close'>;
  readonly position: SnapshotPosition;
  readonly snapshot: CellSource;
}

export interface CutDetails {
  /** A time at which all barriers stood, in ms since 1970. */
  readonly atMs: number;
  /** The time from the first `hold` to the last `release`, which bounds the pause of writes. */
  readonly pausedMs: number;
  /** For a cut of the past: returns the join of what the replicas have stored in a transaction's record since. */
  readonly readLaterRecord?: (transaction: string) => Promise<Cell>;
}

/** Snapshots that show several replicas as they were at one instant. They hold back vacuum until `close`. */
export class Cut {
  readonly atMs: number;
  readonly pausedMs: number;
  readonly readLaterRecord: CutDetails['readLaterRecord'];
  /** Places keys as they were placed at the cut. It never adopts a later topology. */
  readonly cluster: Cluster;
  /** By replica ID. */
  readonly positions: ReadonlyMap<string, SnapshotPosition>;
  /** A reader removes a snapshot that fails. */
  readonly snapshots: Set<CellSource>;
  readonly #parts: readonly CutPart[];

  constructor(parts: readonly CutPart[], cluster: Cluster, details: CutDetails) {
    this.atMs = details.atMs;
    this.pausedMs = details.pausedMs;
    this.readLaterRecord = details.readLaterRecord;
    this.cluster = cluster;
    this.positions = new Map(parts.map(({ snapshot, position }) => [snapshot.id, position]));
    this.snapshots = new Set(parts.map(({ snapshot }) => snapshot));
    this.#parts = parts;
  }

  /** Reports whether the remaining snapshots overlap every majority of every partition of the keyspace. */
  covers(keyspace: Keyspace): boolean {
    return coversMajorities(this.cluster.repairView(keyspace), this.snapshots);
  }

  close(): void {
    for (const { barrier } of this.#parts) barrier.close();
  }
}

/** In FILL, the old replicas still have a majority of every write, so a cut does without the new ones. */
export function topologyOfCut(topology: Topology): Topology {
  return topology.move?.stage === 'FILL' ? { ...topology, move: undefined } : topology;
}

/** Unlike `computeCoverage`, it counts both sides of a move, because some gateways may be a stage ahead of a cut. */
export function coversMajorities(
  keyspace: RepairKeyspace,
  replicas: ReadonlySet<{ readonly id: string }>,
): boolean {
  const read = new Set([...replicas].map(({ id }) => id));
  for (let partition = 0; partition < keyspace.partitions; partition += 1) {
    const primaries = keyspace.primariesOf(partition);
    const copies = primaries.length - keyspace.joiningReplicasOf(partition).length;
    if (primaries.filter(({ id }) => !read.has(id)).length >= majority(copies)) return false;
    for (const { replicas: ids } of keyspace.regionLayouts?.(partition).flat() ?? [])
      if (ids.filter((id) => !read.has(id)).length >= majority(ids.length)) return false;
  }
  return true;
}
