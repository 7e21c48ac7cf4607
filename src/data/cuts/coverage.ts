import { majority } from '../../replication/placement/quorum.ts';
import type { RepairKeyspace } from '../../replication/repair/anti-entropy/repair-keyspace.ts';

export interface Coverage {
  /** Replicas of the keyspace that could not be read. */
  readonly unavailable: readonly string[];
  readonly partitions: number;
  /** Partitions that may be missing writes that a majority acknowledged, globally or in one region. */
  readonly incompletePartitions: number;
}

/**
 * Checks for each partition whether the replicas that were read hold every write that a majority acknowledged.
 * `unresolved` has the partitions in which a transaction's outcome is unknown, with the replicas that were missing.
 */
export function computeCoverage(
  keyspace: RepairKeyspace,
  replicas: ReadonlySet<{ readonly id: string }>,
  unresolved: ReadonlyMap<number, readonly string[]> = new Map(),
): Coverage {
  const { partitions } = keyspace;
  const read = new Set([...replicas].map(({ id }) => id));
  const unavailable = new Set([...unresolved.values()].flat());
  let incompletePartitions = 0;
  for (let partition = 0; partition < partitions; partition += 1) {
    const primaries = keyspace.primariesOf(partition);
    const missing = primaries.filter(({ id }) => !read.has(id));
    for (const { id } of missing) unavailable.add(id);
    // A write is lost only if an entire majority is missing: with 2 copies, either one has it. A new copy that is still
    // being filled does not count toward that majority.
    const copies = primaries.length - keyspace.joiningReplicasOf(partition).length;
    // A LOCAL_QUORUM write may be on a majority of one region only. During a move, the old replicas have every write.
    const [old] = keyspace.regionLayouts?.(partition) ?? [];
    const lacksMajority = old
      ? old.some(
          ({ replicas: ids }) => ids.filter((id) => !read.has(id)).length >= majority(ids.length),
        )
      : missing.length >= majority(copies);
    if (lacksMajority || unresolved.has(partition)) incompletePartitions += 1;
  }
  return { unavailable: [...unavailable].sort(), partitions, incompletePartitions };
}
