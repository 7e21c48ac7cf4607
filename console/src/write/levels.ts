import type { Keyspace } from '../api/models.ts';
import type { ConsistencyLevel } from '../api/operations.generated.ts';

/** Consistency levels from weakest to strongest, with short descriptions for writes and reads. */
const levels: readonly {
  readonly name: ConsistencyLevel;
  readonly write: string;
  readonly read: string;
  /** Set if the level differs from QUORUM only in a keyspace with regions. */
  readonly isRegional?: true;
}[] = [
  { name: 'ONE', write: 'one replica', read: 'first response' },
  { name: 'READ_YOUR_WRITES', write: 'one replica', read: 'includes your writes' },
  { name: 'SESSION', write: 'one replica', read: 'includes all you have seen' },
  { name: 'CAUSAL', write: 'one replica', read: 'respects causal order' },
  {
    name: 'LOCAL_QUORUM',
    write: 'a majority in this region',
    read: 'a majority in this region',
    isRegional: true,
  },
  { name: 'QUORUM', write: 'a majority', read: 'a majority' },
  {
    name: 'EACH_QUORUM',
    write: 'a majority in each region',
    read: 'a majority in each region',
    isRegional: true,
  },
  { name: 'ALL', write: 'every replica', read: 'every replica' },
  { name: 'LINEARIZABLE', write: 'consensus', read: 'latest committed value' },
];

export const levelNames = levels.map(({ name }) => name);

export function waitsForOne(level: ConsistencyLevel): boolean {
  return levelNames.indexOf(level) < levelNames.indexOf('LOCAL_QUORUM');
}

export function levelsFor(
  { minimumReadLevel, minimumWriteLevel, conflicts, regions }: Keyspace,
  operation: 'read' | 'range' | 'write',
): readonly { readonly name: ConsistencyLevel; readonly description: string }[] {
  const kind = operation === 'write' ? 'write' : 'read';
  const minimum = kind === 'read' ? minimumReadLevel : minimumWriteLevel;
  const hasConsensus = operation !== 'range' && conflicts !== 'LAST_WRITE_WINS';
  return levels
    .slice(levels.findIndex(({ name }) => name === minimum))
    .filter(({ name }) => name !== 'LINEARIZABLE' || hasConsensus)
    .map((level) => ({
      name: level.name,
      description:
        level.isRegional && regions.length === 0 ? 'the same as QUORUM here' : level[kind],
    }));
}

/** Consensus covers one key at a time, so a range or an index is read at QUORUM instead. */
export function defaultRangeLevel({ defaultReadLevel }: Keyspace): ConsistencyLevel {
  return defaultReadLevel === 'LINEARIZABLE' ? 'QUORUM' : defaultReadLevel;
}
