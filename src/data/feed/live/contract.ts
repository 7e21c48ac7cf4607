import type { Cell } from '../../../replication/causality/cell.ts';
import type { Selection } from '../../../replication/indexing/selection.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { SeenKeys } from '../dedup/seen-keys.ts';
import type { Selector } from '../selector.ts';
import type { CommonOptions, SubscriptionLimits } from '../subscription/contract.ts';
import type { KeyState, QueryReader } from './query-reader.ts';

export interface LiveQueryOptions extends CommonOptions {
  readonly selector: Selector & { readonly selection: Selection };
  /** Returns the latest known settings of the keyspace. */
  readonly keyspace: () => Keyspace;
  readonly limits: SubscriptionLimits & LiveQueryLimits;
  readonly hasSnapshot: boolean;
  /** See `ChangesArguments.reportsSkipped`. */
  readonly reportsSkipped: boolean;
  readonly createSeen: () => SeenKeys;
  readonly reader: QueryReader;
}

export interface LiveQueryLimits {
  /** The number of keys that a live query tracks. Past it, the query receives every change of its keyspace. */
  readonly maxKeys: number;
  /** The number of matches that a live query without a snapshot reads to learn its keys. Past it, the same applies. */
  readonly maxSeedKeys: number;
  /** The time until the next gap, if the seed is incomplete and keys can have siblings, whose expiry no log records. */
  readonly maxStaleMs: number;
  /** How long a state waits for more replicas' reports before the key is read. Also the first delay of a retry. */
  readonly confirmMs: number;
  /** A live query sends a gap instead of reading more rows than this from one log. */
  readonly maxCatchUpRows: number;
  /** A resumed live query sends a gap instead of reporting on more keys than this. */
  readonly maxCatchUpKeys: number;
}

/** A change to a live query's result. The entry matches at `atMs`. */
export type Update =
  | (KeyState & { readonly kind: 'changed'; readonly atMs: number })
  | {
      readonly kind: 'left';
      readonly key: string;
      readonly skipped?: Cell;
      readonly transaction?: string;
    };
