import { prepend } from '../../base/runtime/prepend.ts';
import { withoutReplacedAttempts } from './attempts.ts';
import { ballotTimeUs } from './ballot.ts';
import { compareDots, formatDot, PI, type Dot } from './dot.ts';
import type { Intent } from './intent.ts';
import { mergeOutcomes } from './merge-outcomes.ts';
import {
  isHiddenByFence,
  isBeingResolved,
  noOutcomes,
  type OutcomeRecord,
  type Outcomes,
} from './outcomes.ts';
import type { StoredParts } from './stored-parts.ts';
import {
  covers,
  includes,
  withDot,
  merge,
  emptyVector,
  withoutActor,
  type VersionVector,
} from './version-vector.ts';

/** A causal dependency on another key: the latest dot of each actor that a causal reader must see there. */
export interface Dependency {
  readonly storageName: string;
  readonly key: string;
  readonly dots: readonly (readonly [actor: string, counter: number])[];
}

/**
 * The quorum that holds what a session has seen but does not list: `true` for a majority of all replicas, a region's
 * name for a majority there, or `*` for several of these.
 */
export type UnlistedQuorum = true | string;

/** The ballots that a consensus version reserves for its successor, and the leader that grants one. */
export interface Reservation {
  /**
   * The lowest reserved ballot (proposer number 0). All ballots of its millisecond are reserved; see paxos/reservation.
   */
  readonly ballot: number;
  /** The leader's incarnation. */
  readonly leader: string;
  readonly term: number;
}

/** One version of a key. */
export interface Sibling {
  readonly dot: Dot;
  /** Identifies the client's write. Unchanged when consensus re-tags the version with a later ballot. */
  readonly writeId: string;
  /** µs since 1970. */
  readonly writtenAtUs: number;
  /** The time at which the version becomes a tombstone, in ms since 1970. */
  readonly expiresAtMs?: number;
  /**
   * Present if a document update inherited its expiry: the time the expiry was set in µs since 1970, or 0 if it never
   * was.
   */
  readonly expirySetAtUs?: number;
  /** The exact JSON text that was sent, or null for a tombstone. */
  readonly value: string | null;
  readonly parts?: StoredParts;
  readonly dependencies?: readonly Dependency[];
  /** Consensus versions only: the ballots that this version descends from. See paxos/lineage. */
  readonly lineage?: readonly number[];
  /**
   * The context that the writer had seen and therefore replaces. A consensus version omits `PI`. It is stored on the
   * version so that it applies only as long as the version does (docs/internals/data-model.md).
   */
  readonly past?: VersionVector;
  /** The consensus versions that this one replaces, by write ID because a re-tag changes their dots. */
  readonly replaces?: readonly string[];
  /** Writes that were applied and then replaced within the same round or swap, so no stored cell ever held them. */
  readonly overtook?: readonly string[];
  /** The dot counters of `overtook` in a swap, and then the actor's counter before it. An older gateway drops them. */
  readonly overtookAt?: readonly number[];
  /** Consensus versions only: the writes of the predecessor, if its ballot is much older than those writes. */
  readonly follows?: readonly string[];
  readonly reserves?: Reservation;
  /**
   * Previous dots of this version (see coordinator/unknown-outcome/renew). A reader that has seen any of them has seen
   * this version.
   */
  readonly earlier?: readonly Dot[];
  /** Set if the session had more dependencies than are listed. The unlisted ones are stored on a quorum. */
  readonly dependsOnQuorum?: UnlistedQuorum;
  /** The ID of the transaction that wrote this version. */
  readonly transaction?: string;
  /** Consensus versions only: the lock of a transaction that has not finished. */
  readonly intent?: Intent;
  /** Set on a consensus version that exists only to carry an intent. Readers never see it, and it replaces nothing. */
  readonly isPlaceholder?: true;
  /** Set on the tombstone of a cascade's parent that never existed. An older gateway drops it. */
  readonly deletesNothing?: true;
  /** Consensus versions only: set if a majority has accepted the version under an earlier ballot. */
  readonly isChosen?: true;
  /** Set on a committed version that a reader took from an intent. Such a version is never stored. */
  readonly isUnfinished?: true;
  /** LWW only: set while the write may turn out to be a retry of an earlier attempt. See `provisional`. */
  readonly isProvisional?: true;
  /** LWW only: the stamp by which the version ranks, if it is earlier than `dot`. */
  readonly countsAt?: Dot;
  /** LWW only: the key's other candidates, best first. Readers never see them. */
  readonly rivals?: readonly Sibling[];
}

/**
 * A replica's state for one key: the concurrent versions, and a version vector of every version it has seen.
 *
 * A cell holds ordinary versions, which replicas mint, and the consensus register, which is the version of actor `PI`.
 * Neither kind of write removes a version of the other kind. It lists that version in `past` or `replaces`, and
 * `unreplacedVersions` hides it. Hidden ordinary versions are removed once a later round finds the register chosen
 * (docs/internals/data-model.md).
 *
 * Invariant: `context` covers the dot of every sibling. Siblings are sorted by dot, and their dots are distinct.
 *
 * This is a dotted version vector set: Preguiça et al., "Dotted Version Vectors", 2010; Almeida et al., "Scalable and
 * Accurate Causality Tracking for Eventually Consistent Stores", DAIS 2014.
 */
export interface Cell {
  readonly siblings: readonly Sibling[];
  readonly context: VersionVector;
  /** Records of idempotent and resolved writes. Absent if there are none. */
  readonly outcomes?: Outcomes;
  /** Set if records were left out for a reader, here or in a cell that was joined into this one. See `forReading`. */
  readonly isTrimmed?: true;
}

/** The state of a key that was never written. It is a valid response and counts toward a quorum. */
export const emptyCell: Cell = { siblings: [], context: emptyVector };

/**
 * Merges two states. A version survives unless the other side has seen it and no longer holds it.
 *
 * The join is associative, commutative and idempotent. Collapsing two versions with the same `writeId` here would break
 * associativity (docs/internals/data-model.md), so `visibleVersions` does it at read time.
 */
export function join(a: Cell, b: Cell): Cell {
  if (a === b || b.context.size === 0) return a;
  if (a.context.size === 0) return b;
  if (supersedes(b, a)) return b;
  const inA = new Set(a.siblings.map((sibling) => formatDot(sibling.dot)));
  const inB = new Set(b.siblings.map((sibling) => formatDot(sibling.dot)));
  const siblings = [
    ...a.siblings.filter(({ dot }) => inB.has(formatDot(dot)) || !covers(b.context, dot)),
    ...b.siblings.filter(({ dot }) => !inA.has(formatDot(dot)) && !covers(a.context, dot)),
  ];
  const context = merge(a.context, b.context);
  return { siblings: siblings.sort(byDot), context, ...joinOutcomes(a, b, context) };
}

/** Fast path for an overwrite: `later` has seen all of `earlier` and holds only versions that are new to it. */
function supersedes(later: Cell, earlier: Cell): boolean {
  if (later.outcomes || earlier.outcomes || !includes(later.context, earlier.context)) return false;
  return !later.siblings.some(({ dot }) => covers(earlier.context, dot));
}

export function joinOutcomes(
  a: Cell,
  b: Cell,
  context: VersionVector,
): Pick<Cell, 'outcomes' | 'isTrimmed'> {
  const mark = a.isTrimmed || b.isTrimmed ? { isTrimmed: true as const } : {};
  if (!a.outcomes && !b.outcomes) return mark;
  const outcomes = mergeOutcomes(
    a.outcomes ?? noOutcomes,
    b.outcomes ?? noOutcomes,
    latestUs(context),
  );
  return outcomes.size === 0 ? mark : { outcomes, ...mark };
}

export function withOutcome(cell: Cell, writeId: string, outcome: OutcomeRecord): Cell {
  const outcomes = cell.outcomes ?? noOutcomes;
  const latest = Math.max(latestUs(cell.context), outcome.atUs);
  return { ...cell, outcomes: mergeOutcomes(outcomes, new Map([[writeId, outcome]]), latest) };
}

/** Returns the latest timestamp in a context, in µs since 1970. */
export function latestUs(context: VersionVector): number {
  let latest = 0;
  for (const [actor, counter] of context)
    latest = Math.max(latest, actor === PI ? ballotTimeUs(counter) : counter);
  return latest;
}

/** A writer's causal context: the dots it has seen, plus the write IDs of consensus versions, whose dots can change. */
export interface Seen {
  readonly context: VersionVector;
  readonly writeIds: readonly string[];
}

export const seenNothing: Seen = { context: emptyVector, writeIds: [] };

/** Returns the causal context of a client that has read this cell. */
export function seenOf(cell: Cell): Seen {
  const register = registerOf(cell);
  let ids = register ? prepend(register.writeId, register.replaces) : [];
  for (const sibling of unreplacedVersions(cell))
    if (sibling !== register && sibling.replaces) ids = ids.concat(sibling.replaces);
  return { context: pastOf(cell), writeIds: distinctIds(ids) };
}

/** Removes duplicates and preserves order. Avoids a `Set` for the usual one or two IDs. */
export function distinctIds(ids: readonly string[]): readonly string[] {
  return ids.length < 2 || (ids.length === 2 && ids[0] !== ids[1]) ? ids : [...new Set(ids)];
}

export function pastOf({ siblings, context }: Cell): VersionVector {
  return siblings.reduce((vector, { past }) => (past ? merge(vector, past) : vector), context);
}

/**
 * Adds an ordinary version and removes the ordinary versions that its writer has seen. The consensus register is never
 * removed here; the new version hides it through `past` and `replaces`.
 */
export function write(cell: Cell, seen: Seen, version: Sibling): Cell {
  const survivors = cell.siblings.filter(
    (sibling) =>
      sibling.dot.actor === PI ||
      (!hasSeen(seen.context, sibling) && sibling.writeId !== version.writeId),
  );
  const added: Sibling = {
    ...version,
    ...(seen.context.size === 0 ? {} : { past: seen.context }),
    ...(seen.writeIds.length === 0 ? {} : { replaces: seen.writeIds }),
  };
  return {
    siblings: [...survivors, added].sort(byDot),
    context: withDot(merge(cell.context, withoutActor(seen.context, PI)), version.dot),
    ...(cell.outcomes ? { outcomes: cell.outcomes } : {}),
  };
}

/** Reports whether `seen` covers the version's current dot or any earlier one. */
export function hasSeen(seen: VersionVector, { dot, earlier }: Sibling): boolean {
  return covers(seen, dot) || earlier?.some((earlierDot) => covers(seen, earlierDot)) === true;
}

/** Reports whether the version is the given write, or replaced it before it was ever stored. */
export function carriesWrite(
  version: Pick<Sibling, 'writeId' | 'overtook'>,
  writeId: string,
): boolean {
  return version.writeId === writeId || version.overtook?.includes(writeId) === true;
}

/**
 * Reports whether the version replaced, within its own round, the write that `seen` ends with. The writes of a round
 * share one dot, so that context covers the version although its reader has never seen it.
 */
export function hasOvertaken({ writeId, overtook }: Sibling, { writeIds }: Seen): boolean {
  return overtook?.some((id) => writeIds.includes(id)) === true && !writeIds.includes(writeId);
}

/** Reports whether the version is a deletion or has expired. */
export function isTombstone(sibling: Sibling, nowMs: number): boolean {
  return (
    sibling.value === null || (sibling.expiresAtMs !== undefined && sibling.expiresAtMs <= nowMs)
  );
}

/**
 * Returns the cell without its consensus state. It is safe to join into a replica regardless of its promise.
 *
 * Its context omits the versions that only the register has replaced. A replica without the register would otherwise
 * count them as seen, and its next version of a document would remove their changes.
 */
export function ordinaryPart({ siblings, context, outcomes }: Cell): Cell {
  const versions = siblings.filter(({ dot }) => dot.actor !== PI);
  const seen = registerOf({ siblings })?.past ? contextOf(versions) : context;
  // A record with a ballot is valid only if that ballot is chosen.
  const ordinary = [...(outcomes ?? [])].filter(([, { ballot }]) => ballot === undefined);
  return {
    siblings: versions,
    context: withoutActor(seen, PI),
    ...(ordinary.length > 0 ? { outcomes: new Map(ordinary) } : {}),
  };
}

function contextOf(versions: readonly Sibling[]): VersionVector {
  return versions.reduce(
    (context, { dot, earlier = [], past = emptyVector }) =>
      [dot, ...earlier].reduce(withDot, merge(context, past)),
    emptyVector,
  );
}

/** Returns the state that an ordinary write may build on, however few replicas it was read from. */
export function certainPart(cell: Cell): Cell {
  return registerOf(cell)?.isChosen ? cell : ordinaryPart(cell);
}

/** Returns the consensus version, even if it is hidden. */
export function registerOf({ siblings }: Pick<Cell, 'siblings'>): Sibling | undefined {
  return siblings.find(({ dot }) => dot.actor === PI);
}

export function intentOf({ siblings }: Pick<Cell, 'siblings'>): Intent | undefined {
  for (const { intent } of siblings) if (intent) return intent;
  return undefined;
}

/**
 * Returns the versions that no write in this cell has replaced.
 *
 * A consensus version hides the ordinary versions that its round read, but only while it is in the register: if its
 * ballot loses, they reappear. An ordinary version hides the consensus versions that its writer saw, even if they
 * return under a later ballot.
 */
export function unreplacedVersions(cell: Cell): readonly Sibling[] {
  if (hasOnePlainVersion(cell)) return cell.siblings;
  const unreplaced = withoutReplacedAcrossRegister(
    withoutReplacedEarlier(withoutPlaceholder(withoutFenced(cell)), cell),
  );
  return withoutReplacedAttempts(unreplaced, cell.outcomes);
}

/** True for most cells. Nothing can hide or replace their version. */
function hasOnePlainVersion({ siblings, outcomes }: Cell): boolean {
  const only = siblings.length === 1 ? siblings[0] : undefined;
  return only !== undefined && !only.earlier && !only.isPlaceholder && !outcomes;
}

function withoutPlaceholder(siblings: readonly Sibling[]): readonly Sibling[] {
  return siblings.some(isPlaceholder) ? siblings.filter((each) => !isPlaceholder(each)) : siblings;
}

function isPlaceholder(sibling: Sibling): boolean {
  return sibling.isPlaceholder === true;
}

/** Filters out the ordinary versions that the register replaces, and the register if an ordinary write replaces it. */
export function withoutReplacedAcrossRegister(siblings: readonly Sibling[]): readonly Sibling[] {
  const register = registerOf({ siblings });
  if (!register || siblings.length === 1) return siblings;
  const isReplacedById = siblings.some(({ replaces }) => replaces?.includes(register.writeId));
  const isOutdated = siblings.some((sibling) => hasSeenBallot(sibling, register));
  // If a writer saw a later ballot but not this consensus version, the version is outdated. It is hidden, and it no
  // longer hides the versions it replaced.
  const replacedByRegister =
    (isReplacedById || !isOutdated ? register.past : undefined) ?? emptyVector;
  return siblings.filter((sibling) => {
    if (sibling === register) return !isReplacedById && !isOutdated;
    return sibling.replaces?.includes(register.writeId) || !hasSeen(replacedByRegister, sibling);
  });
}

/** Reports whether a version's writer saw the register's round, as far as the register's own write, or a later round. */
function hasSeenBallot({ past, replaces = [] }: Sibling, register: Sibling): boolean {
  if (!past || !covers(past, register.dot)) return false;
  const isSameRound = past.get(PI) === register.dot.counter;
  return !isSameRound || !hasOvertaken(register, { context: past, writeIds: replaces });
}

/**
 * Filters out the versions of fenced writes, so that they hide nothing. They stay stored until a later write replaces
 * them. The register is exempt: it is either chosen or will lose to a higher ballot.
 */
function withoutFenced(cell: Cell): readonly Sibling[] {
  const { siblings, outcomes } = cell;
  if (!outcomes) return siblings;
  return siblings.filter(({ dot, writeId }) => dot.actor === PI || !isHiddenByFence(cell, writeId));
}

/**
 * Filters out versions that a writer saw, and replaced, under an earlier dot. A version that may still be fenced
 * replaces nothing, so readers see both.
 */
function withoutReplacedEarlier(siblings: readonly Sibling[], cell: Cell): readonly Sibling[] {
  if (!siblings.some(({ earlier }) => earlier)) return siblings;
  const notFenceable = siblings.filter(({ writeId }) => !isBeingResolved(cell, writeId));
  return siblings.filter(
    (sibling) => !notFenceable.some((other) => replacesEarlierDot(other, sibling)),
  );
}

/** Reports whether the first version is ordinary and its writer saw the second under an earlier dot. */
function replacesEarlierDot({ dot, past }: Sibling, { earlier }: Sibling): boolean {
  if (dot.actor === PI || !past || !earlier) return false;
  return earlier.some((earlierDot) => covers(past, earlierDot));
}

/** Returns the versions that a reader sees, newest first. Two dots of the same write count as one version. */
export function visibleVersions(cell: Cell): readonly Sibling[] {
  if (hasOnePlainVersion(cell)) return cell.siblings;
  const byWrite = new Map<string, Sibling>();
  for (const sibling of unreplacedVersions(cell)) byWrite.set(sibling.writeId, sibling); // Sorted by dot, so the highest wins.
  return [...byWrite.values()].sort(
    (a, b) => b.writtenAtUs - a.writtenAtUs || compareDots(b.dot, a.dot),
  );
}

/** Returns the highest ballot that the cell has reached, or 0. */
export function ballotOf(cell: Cell): number {
  return cell.context.get(PI) ?? 0;
}

function byDot(a: Sibling, b: Sibling): number {
  return compareDots(a.dot, b.dot);
}
