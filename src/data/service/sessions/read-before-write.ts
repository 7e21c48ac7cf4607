import { PI } from '../../../replication/causality/dot.ts';
import { CONSENSUS_ACTOR } from '../../../replication/merging/stored-document.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Level } from '../../metadata/levels.ts';
import { floorOf, isPartialOn, recordDots, type Session } from './session.ts';

interface WriteScope {
  readonly keyspace: Keyspace;
  readonly resolved: { readonly level: Level };
  readonly session: Session;
}

/**
 * Returns the options of the read for a write that first reads its key, as an overwrite does.
 *
 * The read must cover what the session has seen of the key. In a keyspace with regions it does not follow the
 * dependencies of the versions that it finds: they may be in another region, and the client never sees these versions.
 */
export function readBeforeWrite(
  { keyspace, resolved: { level }, session }: WriteScope,
  key: string,
): { level: Level; session: Session; needsRecords: true } {
  if (!keyspace.regions || level.floor !== 'all') return { level, session, needsRecords: true };
  const floor = floorOf(session, { storageName: keyspace.storageName, key });
  return {
    level: { ...level, floor: 'written' },
    session: floor ? recordDots(session, floor, { written: floor.read }) : session,
    needsRecords: true,
  };
}

/** Returns whether the write's level must reflect a version of the key that consensus did not write. */
export function mayKnowOrdinaryWrite(
  { keyspace: { storageName }, resolved: { level }, session }: WriteScope,
  key: string,
): boolean {
  if (level.floor === 'none') return false;
  const { written = [], read = [] } = floorOf(session, { storageName, key }) ?? {};
  return (
    isPartialOn(session, { storageName, key }) ||
    [...written, ...read].some(([actor]) => actor !== PI && actor !== CONSENSUS_ACTOR)
  );
}
