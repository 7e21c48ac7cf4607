import type { Dependency, Sibling, UnlistedQuorum } from '../../../replication/causality/cell.ts';
import {
  merge,
  emptyVector,
  type VersionVector,
} from '../../../replication/causality/version-vector.ts';

/** The minimum that a session must see of one key: the latest dot of each actor that it has read or written. */
export interface Floor {
  readonly storageName: string;
  readonly key: string;
  readonly written: VersionVector;
  readonly read: VersionVector;
  /** True if the session may have seen more of the key, which a quorum then holds. Only set in a partial session. */
  readonly isPartial: boolean;
}

/**
 * An immutable record of what one session has seen.
 *
 * Invariant: everything the session has read or written is listed here, or held by all of its replicas, or, if
 * `isPartialOn` the key, held by a quorum. So a read can start at one replica, unless the session is partial on the
 * key.
 */
export interface Session {
  /** Keyed by `floorName`, least recently used first. */
  readonly floors: ReadonlyMap<string, Floor>;
  /** True if the session has seen something that is unlisted and only known to be on a quorum. */
  readonly isPartial: boolean;
  /** The region whose majority is that quorum, or `severalRegions`. Undefined for a majority of all replicas. */
  readonly heldIn?: string | undefined;
  /**
   * The latest LWW stamp seen, in µs since 1970, or 0 for none. The session's next write gets a later stamp, regardless
   * of the gateway's clock.
   */
  readonly stampUs: number;
}

export const emptySession: Session = { floors: new Map(), isPartial: false, stampUs: 0 };

/** The history is spread over several quorums, so a read needs EACH_QUORUM. No region can have this name. */
export const severalRegions = '*';

/** Returns the quorum that holds the session's unlisted history, or undefined if it has none. */
export function quorumOf({ isPartial, heldIn }: Session): UnlistedQuorum | undefined {
  return isPartial ? (heldIn ?? true) : undefined;
}

/** Returns the quorum that holds the versions' unlisted dependencies, or undefined if they have none. */
export function quorumOfDependencies(versions: readonly Sibling[]): UnlistedQuorum | undefined {
  let quorum: UnlistedQuorum | undefined;
  for (const { dependsOnQuorum } of versions) quorum = joinQuorums(quorum, dependsOnQuorum);
  return quorum;
}

function joinQuorums(
  a: UnlistedQuorum | undefined,
  b: UnlistedQuorum | undefined,
): UnlistedQuorum | undefined {
  return a === undefined || b === undefined || a === b ? (a ?? b) : severalRegions;
}

function relyingOn(session: Session, added: UnlistedQuorum | undefined): Session {
  const before = quorumOf(session);
  const quorum = joinQuorums(before, added);
  if (quorum === before) return session;
  return { ...session, isPartial: true, heldIn: quorum === true ? undefined : quorum };
}

export function floorName(at: StorageKey): string {
  return `${at.storageName}\0${at.key}`;
}

export function floorOf(session: Session, at: StorageKey): Floor | undefined {
  // Most requests have no session, so skip building the name.
  return session.floors.size === 0 ? undefined : session.floors.get(floorName(at));
}

/** Returns whether the session may have seen more of the key than it lists. */
export function isPartialOn(session: Session, at: StorageKey): boolean {
  return floorOf(session, at)?.isPartial ?? session.isPartial;
}

/** Adds dots to a key's floor and marks the key as most recently used. */
export function recordDots(session: Session, at: StorageKey, seen: SeenDots): Session {
  const floors = new Map(session.floors);
  addFloor(floors, at, { ...seen, isPartial: isPartialOn(session, at) });
  return { ...session, floors };
}

export interface StorageKey {
  readonly storageName: string;
  readonly key: string;
}
interface SeenDots {
  readonly written?: VersionVector;
  readonly read?: VersionVector;
}

function addFloor(
  floors: Map<string, Floor>,
  { storageName, key }: StorageKey,
  seen: SeenDots & { readonly isPartial: boolean },
): void {
  const name = floorName({ storageName, key });
  const before = floors.get(name);
  if (before) floors.delete(name);
  floors.set(name, {
    storageName,
    key,
    written: merge(before?.written ?? emptyVector, seen.written ?? emptyVector),
    read: merge(before?.read ?? emptyVector, seen.read ?? emptyVector),
    isPartial: seen.isPartial,
  });
}

/** The result of reading one key. */
export interface ObservedKey {
  readonly at: StorageKey;
  readonly versions: readonly Sibling[];
  /** Returns whether all replicas hold the result and it covers `dots`. The key then needs no floor. */
  readonly isOnAllReplicas: (dots: VersionVector) => boolean;
  /** A quorum read includes everything that was on a quorum before, so it makes the floor complete. */
  readonly wasQuorumRead?: boolean;
}

/** Returns the session after it has read these keys, including their dependencies. */
export function afterObserving(session: Session, observed: readonly ObservedKey[]): Session {
  let quorum: UnlistedQuorum | undefined;
  for (const { at, versions } of observed)
    if (hasUnlistedDependencies(session, at, versions))
      quorum = joinQuorums(quorum, quorumOfDependencies(versions));
  const becomesPartial = quorum !== undefined;
  const before = becomesPartial ? markPartial(session, session.floors.values(), quorum) : session;
  const floors = new Map(before.floors);
  for (const { versions } of observed) addDependencies(before, floors, versions);
  for (const { at, versions, isOnAllReplicas, wasQuorumRead = false } of observed) {
    const read = dotsOf(versions);
    const { written = emptyVector, read: readBefore = emptyVector } =
      floors.get(floorName(at)) ?? {};
    // Include the existing floor: another key in the response may depend on a later version than the one read.
    if (isOnAllReplicas(merge(read, merge(written, readBefore)))) floors.delete(floorName(at));
    else
      addFloor(floors, at, {
        read,
        isPartial: becomesPartial || (!wasQuorumRead && isPartialOn(before, at)),
      });
  }
  return { ...before, floors };
}

/**
 * Returns whether a version has dependencies that only a quorum can supply and that the session has not inherited yet.
 * The session has inherited them once it lists that version's exact dot.
 */
export function hasUnlistedDependencies(
  session: Session,
  at: StorageKey,
  versions: readonly Sibling[],
): boolean {
  if (!versions.some(({ dependsOnQuorum }) => dependsOnQuorum)) return false;
  const { written, read } = floorOf(session, at) ?? {};
  return versions.some(
    ({ dependsOnQuorum, dot: { actor, counter } }) =>
      dependsOnQuorum && written?.get(actor) !== counter && read?.get(actor) !== counter,
  );
}

function addDependencies(
  session: Session,
  floors: Map<string, Floor>,
  versions: readonly Sibling[],
): void {
  for (const { dependencies = [] } of versions) {
    for (const { dots, ...at } of dependencies)
      addFloor(floors, at, { read: new Map(dots), isPartial: isPartialOn(session, at) });
  }
}

/**
 * Returns a session that has seen everything that `a` and `b` have.
 *
 * The join is associative, commutative and idempotent, except for the order of the floors. If only one session lists a
 * key, the other has either never seen it, or has seen only what all replicas or a quorum hold. Keeping the one floor
 * therefore loses nothing.
 */
export function joinSessions(a: Session, b: Session): Session {
  const floors = new Map(a.floors);
  for (const floor of b.floors.values()) addFloor(floors, floor, floor);
  for (const [name, floor] of floors) {
    const isPartial = isPartialOn(a, floor) || isPartialOn(b, floor);
    if (floor.isPartial !== isPartial) floors.set(name, { ...floor, isPartial });
  }
  const stampUs = Math.max(a.stampUs, b.stampUs);
  return relyingOn({ ...a, floors, stampUs }, quorumOf(b));
}

export function withStamp(session: Session, stampUs: number): Session {
  return stampUs > session.stampUs ? { ...session, stampUs } : session;
}

/** Removes the floors of keys that a quorum holds, and marks the session as partial. */
export function evictFloors(
  session: Session,
  keys: readonly StorageKey[],
  quorum: UnlistedQuorum = true,
): Session {
  const floors = new Map(session.floors);
  for (const at of keys) floors.delete(floorName(at));
  return relyingOn({ ...session, floors }, quorum);
}

/** Marks the session, and its floors for these keys, as partial. `quorum` must hold whatever it has seen of them. */
export function markPartial(
  session: Session,
  keys: Iterable<StorageKey>,
  quorum: UnlistedQuorum = true,
): Session {
  if (session.floors.size === 0) return relyingOn(session, quorum);
  const completeFloors = [...keys]
    .flatMap((at) => floorOf(session, at) ?? [])
    .filter((floor) => !floor.isPartial);
  if (completeFloors.length === 0) return relyingOn(session, quorum);
  const floors = new Map(session.floors);
  for (const floor of completeFloors) floors.set(floorName(floor), { ...floor, isPartial: true });
  return relyingOn({ ...session, floors }, quorum);
}

/** Adds the versions' dependencies to the session, because a reader must be able to see those too. */
export function inheritDependencies(session: Session, versions: readonly Sibling[]): Session {
  const quorum = quorumOfDependencies(versions);
  const before = quorum ? markPartial(session, session.floors.values(), quorum) : session;
  const floors = new Map(before.floors);
  addDependencies(before, floors, versions);
  return { ...before, floors };
}

/**
 * Returns the dependencies of a new write: all floors, including that of the written key. The minting replica may lack
 * the session's previous write of that key, and no reader may see the second write without the first.
 */
export function dependenciesOf(session: Session): readonly Dependency[] {
  return [...session.floors.values()].map(({ storageName, key, written, read }) => ({
    storageName,
    key,
    dots: [...merge(written, read)],
  }));
}

/** Returns the versions' dependencies on their own key. */
export function ownDependencies(versions: readonly Sibling[], at: StorageKey): VersionVector {
  let floor = emptyVector;
  for (const { dependencies = [] } of versions)
    for (const { storageName, key, dots } of dependencies)
      if (storageName === at.storageName && key === at.key) floor = merge(floor, new Map(dots));
  return floor;
}

/**
 * Returns the latest dot of each actor. A session that has seen these dots has also seen everything that the versions
 * replaced.
 */
export function dotsOf(versions: readonly Sibling[]): VersionVector {
  const dots = new Map<string, number>();
  for (const { dot } of versions)
    dots.set(dot.actor, Math.max(dots.get(dot.actor) ?? 0, dot.counter));
  return dots;
}
