/**
 * Of which writes a version is made, where its keyspace merges documents (src/merging). Kept beside the value, which is
 * the plain document. Absent where all of it is of the write that made the version.
 */
export interface StoredParts {
  /** The writes. */
  readonly dots: readonly (readonly [actor: string, counter: number])[];
  /**
   * For each object and leaf of the value, from the top and by name: the number of its write in `dots`, and how many
   * follow each other that are of the same. -1: it is told in `more`.
   */
  readonly runs: readonly (readonly [write: number, count: number])[];
  /** All that the value does not show, or not by itself: sets, counters, and what has lost to a later write. */
  readonly more?: readonly unknown[];
  /** Whether something has lost that a reader may want to see. */
  readonly hasLost?: true;
  /**
   * Set if `more` changes a list and the value shows the list's saved order and duplicates. Older gateways keep all parts
   * but render lists as plain sets, and they drop this flag.
   */
  readonly exactLists?: true;
}
