import { quorumCovering, type RereadLevel } from '../../links/named-level.ts';
import type { Model } from '../schema/catalog.ts';

/** Returns the level for rereading what was read at `named`, where undefined stands for the model's default. */
export function rereadLevel({ settings }: Model, named: Iterable<unknown> = []): RereadLevel {
  const levels = [...named];
  if (levels.length === 0) levels.push(undefined);
  const reads = levels.map((level) => level ?? settings?.defaultReadLevel ?? 'QUORUM');
  // Weaker reads promise no quorum, so a reread only has to see the application's writes.
  const isLocal = settings?.defaultWriteLevel === 'LOCAL_QUORUM';
  return quorumCovering(reads) ?? (isLocal ? 'LOCAL_QUORUM' : 'QUORUM');
}
