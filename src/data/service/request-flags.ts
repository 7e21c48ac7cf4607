/** The arguments that layers add to a request, and that no client sets. `store.ts` lists the kinds that take each. */
import type { ScanWatch } from './read/watch/scan-watch.ts';

export interface ValueFlags {
  /** True if the client selected no values. They are then discarded early and do not count toward the response size. */
  readonly omitValues?: boolean | undefined;
}

export interface KeyReadFlags extends ValueFlags {
  /** If true, a read at a session level waits for a majority, so that its token need not list the keys. */
  readonly isUnlisted?: boolean | undefined;
  /**
   * If true, a `getMany` at a majority does not list its keys in a token that already relies on a majority. A USER's
   * `get` becomes a `getMany` if the rules need its value.
   */
  readonly prefersUnlisted?: boolean | undefined;
}

export interface SessionFlags {
  /** If true, the caller ignores the results' token, which then need not cover the keys. */
  readonly omitSession?: boolean | undefined;
}

export interface RetryFlags {
  /** If true, the entry's cell has its idempotency records, which readers otherwise do without. */
  readonly needsRecords?: boolean | undefined;
}

export interface LookupFlags {
  /** Set for a rule's lookup. Its bound may exceed the keyspace's, and its result is kept even if the bound is 0. */
  readonly isLookup?: boolean | undefined;
}

export interface ScanFlags extends ValueFlags {
  /** Called with the number of rows on each page, before rules hide any. It may throw. */
  readonly onScanned?: ((rows: number) => void) | undefined;
}

export interface IndexFlags extends ScanFlags {
  /** Set by a typed query whose records can move within the index. */
  readonly watch?: ScanWatch | undefined;
  /** If set, the index is not scanned. The candidates are these keys, of which there must be at least one. */
  readonly among?: readonly string[] | undefined;
}

export interface FeedFlags {
  /**
   * Set by the change feed, which names a quorum or ALL. The read finishes the committed transactions that it meets, so
   * that every state it returns is also in the logs (docs/internals/change-feed.md). The feed ignores the
   * read's token, so nothing is evicted to make that fit.
   */
  readonly finishesIntents?: boolean | undefined;
}

export interface WriteFlags {
  /** If true, the caller has no token yet but will use that of the result, so it must cover a write of any size. */
  readonly startsSession?: boolean | undefined;
}

/** Unlike the other flags, this one comes from a client. */
export interface OrphanFlags {
  /** If true, references with `mustExist` are not checked. */
  readonly allowOrphans?: boolean | undefined;
}

export type RequestFlag = keyof (KeyReadFlags &
  SessionFlags &
  RetryFlags &
  LookupFlags &
  IndexFlags &
  FeedFlags &
  WriteFlags);
