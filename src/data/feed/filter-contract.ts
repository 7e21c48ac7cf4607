import type { ConsistencyOptions, Entry } from '../service/store.ts';
import type { ChangeEvent, ChangesArguments } from './change-event.ts';

export type Events = AsyncIterableIterator<ChangeEvent>;

/** The arguments that select part of a keyspace. */
export type FeedPart = Omit<ChangesArguments, 'keyspace'>;

/** A part of the feed that covers every entry that can match. */
export interface FilterSource {
  readonly part: FeedPart;
  /** True if all its entries match. */
  readonly isExact?: boolean;
}

export type Rows = AsyncIterable<{ readonly entries: readonly Entry[]; readonly isLast: boolean }>;

/** The first matches in some order. The subscriber's own reads return no others. */
export interface FilterWindow {
  readonly size: number;
  /** Set if one scan lists all matches in that order. */
  readonly scan?: { readonly part: FeedPart; readonly reverse: boolean } | undefined;
  /** Returns a test for the entries that do not sort after this one. */
  upTo(last: Entry): (entry: Entry) => boolean;
}

/** A filter on one keyspace. Everything here acts as the subscriber, and must get no entry that the rules hide. */
export interface LiveFilter {
  /** Filters with the same ID select the same entries. */
  readonly id: string;
  /** Narrowest first. A later one is used if an earlier one is refused, as an index is while it builds. */
  readonly sources: readonly FilterSource[];
  readonly window?: FilterWindow | undefined;
  /** Each subscribes to a filter on other records that this one reads. `release` returns its share of the quota. */
  readonly related: readonly (() => Promise<{ events: Events; release: () => void }>)[];
  /** Set for such a filter. It identifies an entry's parents, and a match that keeps them causes no event. */
  readonly linkOf?: ((entry: Entry) => string) | undefined;
  /** Evaluates a live entry. Returns undefined if the related records could not be read. */
  matches(entry: Entry): Promise<boolean | undefined> | boolean;
  /** Reads up to `limit` matches in the window's order, or by key. It may end early. The default level is a quorum. */
  readMatches(limit: number, level?: ConsistencyOptions): Rows;
}

export interface FilteredArguments extends ChangesArguments {
  /** Returns the filter under the tenant's current schema. Its sources replace the other ways to select keys. */
  readonly filter?: () => LiveFilter | Promise<LiveFilter>;
  /** Called if a USER can read under access that ends before the subscription sees it. */
  readonly onMayMissAccess?: (() => void) | undefined;
}
