import type { Entry } from '../../service/store.ts';
import type { ChangeEvent, ChangesArguments } from '../change-event.ts';

export type Events = AsyncIterableIterator<ChangeEvent>;

export type SourceOptions = Pick<ChangesArguments, 'after' | 'snapshot' | 'reportsSkipped'>;

/** A subscription that covers every entry that can match. */
export interface Source {
  /** Sources with the same ID accept each other's cursors. */
  readonly id: string;
  open(options: SourceOptions): Promise<Events>;
}

/** The keys of some matches. Pages come in key order. */
export interface MatchPage {
  readonly entries: readonly Entry[];
  readonly isLast: boolean;
}

/** A filter on one keyspace. Everything here acts as the subscriber, so access rules apply before the filter. */
export interface LiveFilter {
  /** Filters with the same ID select the same entries. */
  readonly id: string;
  /** Narrowest first. A later one is used if an earlier one is refused, as an index is while it builds. */
  readonly sources: readonly Source[];
  /** The filters on other records that this one reads. */
  readonly related: readonly LiveFilter[];
  /** True if access rules can reveal an entry as time passes, which causes no event. */
  readonly revealsOverTime: boolean;
  /** Evaluates a live entry. Returns undefined if the related records could not be read. */
  matches(entry: Entry): Promise<boolean | undefined> | boolean;
  /** Identifies the records that a related entry belongs to, if the entry itself names them. */
  linkOf(entry: Entry): string;
  /** Reads the current matches from a quorum. It may end before the last page. */
  readMatches(): AsyncIterable<MatchPage>;
}
