import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';

const minBatchSize = 64;

/** Returns the number of keys to read together: as many as fit in one page, but at least `minBatchSize`. */
export function batchSizeOf(keyspace: Keyspace, { pageBytes }: Pick<Deps, 'pageBytes'>): number {
  return Math.max(minBatchSize, Math.floor(pageBytes / keyspace.maxValueBytes));
}
