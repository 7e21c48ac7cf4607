import type { Caller, Entry } from '../service/store.ts';
import type { FeedMemory } from './feed-memory.ts';
import type {
  PastEntry,
  PastKey,
  WritePage,
  WritesSinceArguments,
} from './history/undo-contract.ts';
import type { KeyHistory } from './history/past-versions.ts';
import type { LevelName } from '../metadata/levels.ts';
import type { Conditions } from '../../replication/indexing/selection.ts';

/** An event for a subscriber, shaped like the schema's `ChangeEvent` union. */
export type ChangeEvent =
  | {
      readonly __typename: 'EntryChanged';
      readonly cursor: string;
      readonly entry: Entry;
      /** The number of replicas known to hold this state when the event was created. */
      readonly confirmedBy: number;
      readonly session: string;
      /** The ID of the transaction that wrote this state. Absent for other writes, and for an expiry. */
      readonly transaction?: string;
      /** A time at which this gateway already had the state, on its monotonic clock. */
      readonly seenMs?: number | undefined;
      /**
       * Set for a USER if the state may be older than one that was delivered. Before passing the event on, send a gap and
       * call this, once for all events that share it. The feed then starts over with its own gap.
       */
      readonly requestGap?: () => void;
    }
  /** The key no longer matches the subscription's index selection. */
  | {
      readonly __typename: 'EntryLeft';
      readonly cursor: string;
      readonly key: string;
      /** Set only with `reportsSkipped`. The event then says that this state was replaced, and the key may still match. */
      readonly skipped?: Entry;
      /** Set if the key may never have matched, because the index had only an overflow entry, a cut term or an intent's term for it. */
      readonly isUncertain?: true;
      /** The ID of the transaction whose write removed the key from the selection. */
      readonly transaction?: string;
      readonly seenMs?: number | undefined;
      readonly requestGap?: () => void;
    }
  /** Sent first when the feed is live, after a snapshot, and periodically while the feed is quiet. */
  | {
      readonly __typename: 'FeedBookmark';
      readonly cursor: string;
      /** Set while too few replicas respond to deliver changes. A bookmark reports the start and the end of that. */
      readonly isStalled?: true;
    }
  /** Changes before `cursor` may have been missed, so the client should reread. The subscription continues. */
  | { readonly __typename: 'FeedGap'; readonly cursor: string; readonly reason: string };

/** A state that a replica has logged, or the one that has replaced it. */
export interface LoggedState extends Pick<Entry, 'key' | 'cell'> {
  /** Undefined if an event is about to deliver the state. */
  readonly toEntry: (() => Promise<Entry>) | undefined;
}

/**
 * Takes at most one of `key`, `keys`, `prefix` and `from`/`to`. With none, the subscription covers the whole keyspace.
 * With `index`, it covers the entries that `find` selects, and `prefix`, `from` and `to` apply to values, not to keys.
 */
export interface ChangesArguments {
  readonly keyspace: string;
  readonly key?: string | null | undefined;
  /** 1 to 500 keys. Order and duplicates do not matter. */
  readonly keys?: readonly string[] | null | undefined;
  readonly prefix?: string | null | undefined;
  /** Inclusive. */
  readonly from?: string | null | undefined;
  /** Exclusive. */
  readonly to?: string | null | undefined;
  readonly index?: string | null | undefined;
  /** The values of the index's leading fields, as JSON texts. */
  readonly equal?: readonly string[] | null | undefined;
  /** Like `from`, for a bound of any type, as JSON text. */
  readonly fromValue?: string | null | undefined;
  /** Like `to`, for a bound of any type, as JSON text. */
  readonly toValue?: string | null | undefined;
  /** With `index`, in place of its other conditions: at least one range, of which a match is in any. */
  readonly ranges?: readonly Conditions[] | undefined;
  /** With `index`: selects only the keys with this prefix. */
  readonly keyPrefix?: string | null | undefined;
  /** Resumes after an event of a subscription to the same keys. The cursor works at any gateway. */
  readonly after?: string | null | undefined;
  /** If true, the current entries are sent first. */
  readonly snapshot?: boolean | null | undefined;
  /** ONE, LOCAL_QUORUM, QUORUM, EACH_QUORUM or ALL. Defaults to the weakest that is allowed. */
  readonly consistency?: LevelName | null | undefined;
  /**
   * For access rules and filters: also reports each selected state that is skipped, after the state that replaced it.
   * With 'once', a state is not reported again when a slower replica reaches it.
   */
  readonly reportsSkipped?: boolean | 'once';
  /** The version of the schema that a typed subscriber starts with. It gets a bookmark whenever the version changes. */
  readonly schemaVersion?: number | undefined;
  /**
   * For the lookups of access rules: called whenever a replica logs a selected key, which can bring a write to a quorum.
   * Writes from before the subscription may then cause no event. Not for an index.
   */
  readonly onLogged?: (state: LoggedState) => void;
  /** The levels that the caller's quota allows. Default: all. */
  readonly allowedLevels?: readonly LevelName[] | undefined;
}

/** The change feed's API for the GraphQL layer. Methods reject only with `StoreError`. */
export interface Feed {
  /** Bounds what all subscriptions keep. */
  readonly memory?: FeedMemory;
  /**
   * Resolves once the subscription is live. The first event is a bookmark. `return()` releases all resources, even
   * while `next()` is pending.
   */
  subscribe(caller: Caller, args: ChangesArguments): Promise<AsyncIterableIterator<ChangeEvent>>;
  /** Returns the versions that a key had in the last `minutes`. */
  history(
    caller: Caller,
    args: { readonly keyspace: string; readonly key: string; readonly minutes: number },
  ): Promise<KeyHistory>;
  /** Lists a page of the writes to a keyspace since a time. */
  writesSince(caller: Caller, keyspace: string, args: WritesSinceArguments): Promise<WritePage>;
  /** Returns the values that keys had before some of those writes. */
  pastEntries(
    caller: Caller,
    keyspace: string,
    keys: readonly PastKey[],
  ): Promise<readonly PastEntry[]>;
  /** Ends all subscriptions and closes the feed's connections. */
  close(): Promise<void>;
}
