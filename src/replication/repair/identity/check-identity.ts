import type { ServerLocation, ReplicaIdentity, Observation } from '../../replica/identity.ts';
import { WrongDatabaseError } from '../../replica/wrong-database.ts';

/** An identity, and the result of `IdentityStore.lacksWrites` if the database has been asked. */
type ExaminedIdentity = ReplicaIdentity & { readonly lacksWrites?: boolean | undefined };

const lostTransactions =
  'the database has lost acknowledged transactions: it is an older copy, or its last commits were not flushed to disk';

/**
 * Returns why a database may have lost acknowledged writes, or undefined if nothing suggests it. The signs are:
 *
 * - A different server or timeline. A promoted standby, a dump or a point-in-time restore can lack the last commits.
 * - A heartbeat counter lower than in the last observation.
 * - A change log without a write that this gateway saw.
 * - A next transaction id that is not above an acknowledged one.
 *
 * The last two signs also catch asynchronous commits lost in a crash. Only acknowledged transactions are compared.
 */
export function findDataLoss(
  identity: ExaminedIdentity,
  lastObservation: Observation | undefined,
): string | undefined {
  const moved = describeMove(identity.recordedLocation, identity.location);
  if (moved !== undefined) return moved;
  const rollback = findRollback(identity, lastObservation);
  if (rollback !== undefined) return rollback;
  if (!lastObservation || lastObservation.incarnation !== identity.incarnation) return undefined;
  if (lastObservation.xid >= identity.nextXid) return lostTransactions;
  return describeMove(lastObservation, identity.location);
}

/** Detects an older or diverged copy from its contents alone, on whichever server it is. */
function findRollback(
  identity: ExaminedIdentity,
  lastObservation: Observation | undefined,
): string | undefined {
  if (lastObservation && lastObservation.heartbeat > identity.heartbeat)
    return 'the database is an older copy: its heartbeat counter went backwards';
  if (identity.lacksWrites) return lostTransactions;
  if (lastObservation?.heartbeat !== identity.heartbeat) return undefined;
  return lastObservation.incarnation === identity.incarnation
    ? undefined
    : 'the database has diverged from the copy that was last seen';
}

/**
 * Interprets a database's pause marker.
 *
 * - `paused`: it has not moved, and rejects writes until an operator resumes it.
 * - `moved`: it was copied while paused, so it is complete and continues as a new incarnation.
 * - `over`: the marker is obsolete, because the database was resumed or has been seen in a later state.
 */
export function classifyPause(
  identity: ExaminedIdentity,
  lastObservation: Observation | undefined,
): 'paused' | 'moved' | 'over' | undefined {
  if (identity.paused === undefined) return undefined;
  if (identity.paused !== identity.incarnation || identity.status !== 'admitted') return 'over';
  if (findRollback(identity, lastObservation) !== undefined) return 'over';
  const isMoved =
    identity.isRenumbered ||
    describeMove(identity.recordedLocation, identity.location) !== undefined;
  return isMoved ? 'moved' : 'paused';
}

/**
 * Classifies the database of a cluster member.
 *
 * - `usable`: needs no action. This includes a paused database, which serves reads.
 * - `resumed`: an obsolete pause barrier must be removed.
 * - `moved`: complete, but on a different server.
 * - `behind`: may have lost acknowledged writes.
 */
export function classifyMember(
  identity: ExaminedIdentity,
  lastObservation: Observation | undefined,
): { readonly kind: 'usable' | 'resumed' | 'moved' | 'behind'; readonly why?: string } {
  const pause = classifyPause(identity, lastObservation);
  if (pause !== undefined) return { kind: kindOfPause[pause] };
  const why = findDataLoss(identity, lastObservation);
  if (why !== undefined) return { kind: 'behind', why };
  return { kind: identity.isRenumbered ? 'moved' : 'usable' };
}

const kindOfPause = { paused: 'usable', moved: 'moved', over: 'resumed' } as const;

/** Ignores fields that the database role lacks permission to read ('' or 0). */
function describeMove(before: ServerLocation, now: ServerLocation): string | undefined {
  if (before.server !== '' && now.server !== '' && before.server !== now.server)
    return 'the database is on a different Postgres server than before';
  if (before.timeline > 0 && now.timeline > 0 && before.timeline !== now.timeline)
    return 'the database is on a different timeline: a standby was promoted or a backup was restored to a point in time';
  return undefined;
}

export interface IdentifiedReplica {
  readonly id: string;
  readonly identity: ReplicaIdentity | undefined;
}

/**
 * Throws `WrongDatabaseError` if the database does not belong at this replica's URL. `cluster` is the id of the cluster
 * that this gateway already serves, if any.
 */
export function rejectWrongDatabase(
  { id, identity }: { readonly id: string; readonly identity: ReplicaIdentity },
  others: readonly IdentifiedReplica[],
  cluster: string | undefined,
): void {
  const duplicate = others.find((other) => other.identity?.incarnation === identity.incarnation);
  const isSame = duplicate?.identity?.boot === identity.boot;
  // If two URLs point to one database, accept the replica whose id the database has recorded.
  if (duplicate && !(isSame && identity.name === id)) {
    throw new WrongDatabaseError(
      isSame
        ? `Replicas "${duplicate.id}" and "${id}" are the same database. Each replica needs its own database.`
        : `The database of replica "${id}" is a copy of the database of replica "${duplicate.id}". Each replica needs its own database.`,
    );
  }
  if (identity.status === 'new') return;
  const other = others.find(
    (candidate) =>
      candidate.identity &&
      candidate.identity.status !== 'new' &&
      candidate.identity.cluster !== identity.cluster,
  );
  if (cluster !== undefined ? identity.cluster !== cluster : other !== undefined) {
    const expected = cluster === undefined && other ? `replica "${other.id}"` : 'this gateway';
    throw new WrongDatabaseError(
      `The database of replica "${id}" belongs to a different cluster than ${expected}. Check its URL.`,
    );
  }
  if (identity.name !== id)
    throw new WrongDatabaseError(
      `The URL of replica "${id}" points to the database of replica "${String(identity.name)}". Check whether two URLs were swapped or an id was changed.`,
    );
}
