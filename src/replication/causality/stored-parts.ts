import type { Dot } from './dot.ts';

/** Distinguishes a model's record from earlier ones with the same ID. See merging/generations. */
export interface Generation {
  /** The fields that no write to the record could change. */
  readonly fixed?: readonly string[];
  /** The write that created the record, if its ID may have been used before. */
  readonly created?: Dot;
  /** The time of the latest creation that reused a chosen ID, in µs since 1970. A put that restores a record keeps it. */
  readonly startedAtUs?: number;
  /** Set if the record can outlive a deletion: the paths that it needs to be valid. See merging/renewal. */
  readonly required?: readonly string[];
  /** The paths at which the earliest of concurrent times wins. Set only with `required`. */
  readonly earliest?: readonly string[];
}

/** The paths that one write left without a value, as fingerprints. See merging/removals. */
export interface Removal {
  /** The write's context. */
  readonly seen: Readonly<Record<string, number>>;
  readonly unset: readonly string[];
  /** The members of objects that the write replaced as a whole. */
  readonly replaced: readonly string[];
}

/** The metadata that a version stores beside its parts. A write by an older gateway drops it. */
export interface Annotations extends Generation {
  /** The latest first. */
  readonly removals?: readonly Removal[];
  /** The types of a record's counters, by path. An index has no model to look them up in. */
  readonly counterTypes?: Readonly<Record<string, string>>;
}

/**
 * CRDT metadata that attributes each part of a MERGE document to a write (see src/replication/merging). It is stored beside the
 * plain JSON value, and omitted if the whole value comes from the version's own write.
 */
export interface StoredParts extends Annotations {
  /** The dots of the contributing writes. */
  readonly dots: readonly (readonly [actor: string, counter: number])[];
  /**
   * Run-length encoded indexes into `dots`, one for each object and leaf of the value, in preorder with members sorted
   * by name. An index of -1 means that the node is described in `more`.
   */
  readonly runs: readonly (readonly [write: number, count: number])[];
  /** Parts that cannot be derived from the value: sets, counters, and values that lost to a concurrent write. */
  readonly more?: readonly unknown[];
  /** Set if a value lost to a concurrent write and can be reported as a sibling. */
  readonly hasLost?: true;
  /**
   * Set if `more` changes a list and the value shows the list's saved order and duplicates. Older gateways keep all
   * parts but render lists as plain sets, and they drop this flag.
   */
  readonly exactLists?: true;
}
