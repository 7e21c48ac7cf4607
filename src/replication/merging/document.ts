import { compareDots, formatDot, type Dot } from '../causality/dot.ts';
import { covers, merge, type VersionVector } from '../causality/version-vector.ts';
import { forEachInSteps, groupInSteps } from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

/**
 * A replica's running total as a reset observed it. `folded` is the amount that came from `once` parts, and accounts for
 * all of them up to the dot counter `foldedUpTo`. An older gateway leaves both out.
 */
export type SeenTotal = readonly [
  counter: number,
  total: string,
  folded?: string,
  foldedUpTo?: number,
];

/** The sum of a replica's increments of one kind, up to and including the one with this dot counter. */
export type Subtotal = readonly [counter: number, sum: string];

/** No record after the one that was created at `startedAtUs` had taken its ID by `atUs`. */
export type Confirmed = readonly [atUs: number, startedAtUs: number];

/** A `once` part that a reset removed. */
export type SeenIncrement = readonly [counter: number, amount: string];

/**
 * An immutable piece of a document, identified by the dot of the write that created it. Its keys and `kind` values are
 * a stored format.
 */
export type Part = {
  /** A JSON Pointer. */
  readonly at: string;
  readonly dot: Dot;
} & Content;

type Content =
  /**
   * A string, number, boolean, null or list; or `{}`, which marks an object. It is contested if a duplicate attempt was
   * dropped in its favor, which another replica may have decided the other way. See `duplicates`.
   */
  | { readonly kind: 'leaf'; readonly text: string; readonly isContested?: true }
  /** An element that was added to a list. Added elements are sorted by `rank`, which defaults to the dot's counter. */
  | { readonly kind: 'element'; readonly text: string; readonly rank?: number }
  /**
   * The order and the duplicates that a `put` gave to the list whose leaf has the dot `of`. It does not position
   * elements whose rank is above `rank`, because they were added later.
   */
  | { readonly kind: 'order'; readonly text: string; readonly of: string; readonly rank: number }
  /** An element that was removed from the list whose leaf has the dot `of`. */
  | { readonly kind: 'gone'; readonly text: string; readonly of: string }
  /**
   * The running total of the minting replica, which started at dot counter `from`. `less` is the amount observed by the
   * latest reset that the replica knows of. `folded` has the sum of the `once` parts in it, and their dot counters' range.
   * `foldedSums` has earlier values of that sum, and `plainSums` of the rest, since
   * `confirmed`; see `counter-history`.
   */
  | {
      readonly kind: 'total';
      readonly text: string;
      readonly from: number;
      readonly less?: SeenTotal;
      readonly folded?: readonly [last: number, sum: string, first: number];
      readonly plainSums?: readonly Subtotal[];
      readonly foldedSums?: readonly Subtotal[];
      readonly confirmed?: Confirmed;
    }
  /**
   * An increment with an idempotency key. It counts once, however many replicas minted it. `after` has the dots of the
   * increments that used the same key before it expired.
   */
  | {
      readonly kind: 'once';
      readonly text: string;
      readonly id: string;
      readonly after?: readonly string[];
    }
  /**
   * The totals that a reset observed, by actor. Newer values of those totals may still arrive. The reset also removed
   * each actor's parts in `once`, which that actor may be folding into its total.
   */
  | {
      readonly kind: 'taken';
      readonly totals: Readonly<Record<string, SeenTotal>>;
      readonly once?: Readonly<Record<string, readonly SeenIncrement[]>>;
    };

export type PartOf<Kind extends Part['kind']> = Extract<Part, { readonly kind: Kind }>;

/**
 * A JSON CRDT: the parts that no write has replaced, and a version vector of all writes seen.
 *
 * Invariant: `seen` covers the dot of every part.
 */
export interface MergingDocument {
  readonly parts: readonly Part[];
  readonly seen: VersionVector;
}

export const emptyDocument: MergingDocument = { parts: [], seen: new Map() };

/**
 * The dot of the parts that create a document under a key that no other creation can have. All attempts of that write
 * share it, so a write that has seen one attempt has seen them all, on any route and however late they arrive.
 */
export const creationDot: Dot = { actor: 'first', counter: 1 };

/**
 * Merges two documents by the same rule as `join` in causality/cell: a part survives unless the other side has seen it
 * and no longer holds it.
 *
 * The join is associative, commutative and idempotent, up to the order of the parts.
 */
export function* joinDocuments(a: MergingDocument, b: MergingDocument): Steps<MergingDocument> {
  if (b.seen.size === 0) return a;
  if (a.seen.size === 0) return b;
  const inB = yield* groupInSteps(b.parts, placeOf);
  const twins = new Set<Part>();
  const parts: Part[] = [];
  yield* forEachInSteps(a.parts, (part) => {
    let twin: Part | undefined;
    for (const other of inB.get(placeOf(part)) ?? []) {
      if (compareDots(other.dot, part.dot) !== 0) continue;
      twin = other;
      if (!covers(a.seen, other.dot)) twins.add(other);
    }
    if (twin) parts.push(earlierOf(part, twin));
    else if (!covers(b.seen, part.dot)) parts.push(part);
  });
  yield* forEachInSteps(b.parts, (part) => {
    if (!covers(a.seen, part.dot) && !twins.has(part)) parts.push(part);
  });
  return { parts, seen: merge(a.seen, b.seen) };
}

/** With the dot, this identifies a part. Most parts are leaves, and building a `partId` for each would be slow. */
function placeOf(part: Part): string {
  return part.kind === 'leaf' ? part.at : partId(part);
}

/** Two regions' attempts of a creation differ only in the times that their gateways set, whose texts sort by time. */
function earlierOf(a: Part, b: Part): Part {
  return a.kind === 'leaf' && b.kind === 'leaf' && b.text < a.text ? b : a;
}

/** Unique, because a write creates at most one part per kind and path, or per list element. */
export function partId(part: Part): string {
  const element = part.kind === 'element' || part.kind === 'gone' ? part.text : '';
  return `${formatDot(part.dot)} ${part.kind} ${part.at} ${element}`;
}
