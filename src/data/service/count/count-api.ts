import type { KeyBounds } from '../../../replication/placement/key-bounds.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Conditions } from '../../../replication/indexing/selection.ts';

export type IndexRange = Conditions & { readonly index: string };

/** The live keys in any of some ranges, which may overlap. An index lists a key by the version that a client sees. */
export type CountQuery =
  | { readonly keyRanges: readonly KeyBounds[] }
  | {
      readonly indexRanges: readonly IndexRange[];
      /** The position of a field to group by. The ranges must have one index, and fix the fields before this one. */
      readonly groupBy?: number | undefined;
    };

/** A part of one query's matches. No key is in two parts. */
export interface Counted<Entry> {
  /** The number of matches that the replicas have counted. */
  readonly count: number;
  /** The same for each value of `groupBy`, as the index encodes it. */
  readonly groups: ReadonlyMap<string, number>;
  /** Further matches, which had to be read. */
  readonly entries: readonly Entry[];
}

export interface CountArguments<Entry> {
  readonly keyspace: string;
  readonly queries: readonly CountQuery[];
  /** A query may end once it has this many matches. */
  readonly upTo?: number | undefined;
  /** Keys that the replicas leave out, so that each is among the `entries` exactly if it counts. */
  readonly alwaysRead?: readonly string[] | undefined;
  /** Receives the matches as they are found, so that the store holds none. It may throw. */
  readonly add: (query: number, counted: Counted<Entry>) => void;
  /** Set if rules allow a USER every plain match, but not every key. It decides the matches that had to be read. */
  readonly areVisible?: (
    entries: readonly Entry[],
  ) => readonly boolean[] | Promise<readonly boolean[]>;
  /** Refuses the request if the keyspace is not the one that the rules were applied to. */
  readonly accepts?: (keyspace: Keyspace) => boolean;
}
