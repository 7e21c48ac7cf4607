/** The contract between the engine and its two sources: keys, and the records of models. */
import type { Observable } from '@apollo/client';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import type { ListSpec, Page, Selection } from './list-spec.ts';
import type { ListState } from './list-state.ts';
import type { RecordState } from './record-state.ts';

/** The records that one subscription covers: a selection, or one record. */
export interface Target<Value> {
  readonly collection: string;
  readonly selection?: Selection<Value>;
  readonly id?: string;
}

export type Follower<Value> = RecordState<Value> | ListState<Value>;

export type FeedEvent =
  | { readonly type: 'bookmark' | 'gap' }
  /** Changes are delayed at least until the next bookmark. None is lost. */
  | { readonly type: 'stalled'; readonly error: Error }
  /** A read may return a record that is hidden again before the subscription sees it. Another event follows this one. */
  | { readonly type: 'mayMissAccess' }
  /** The source asks for a new subscription, in order to combine it with others. */
  | { readonly type: 'restart' }
  | { readonly type: 'changed'; readonly id: string }
  /** A record was deleted and the source has passed that on, or the event names no record. */
  | { readonly type: 'deleted' }
  /** The subscription no longer selects the record. The event has no revision, and gives no reason. */
  | { readonly type: 'left'; readonly id: string };

export function stalledEvent(collection: string): FeedEvent {
  const message = `The gateway reaches too few replicas to deliver the changes of ${collection}.`;
  const extensions = { code: 'QUORUM_UNAVAILABLE', retryable: true };
  return {
    type: 'stalled',
    error: new CombinedGraphQLErrors({ errors: [{ message, extensions }] }),
  };
}

/** Describes a kind of value, and the pending edits on top of it. */
export interface ValueType<Value> {
  /** Returns text that sorts in the order in which a record's values were written. */
  revisionOf(value: Value): string;
  /** Returns the value to keep when `next` arrives. */
  merge(previous: Value, next: Value): Value;
  /** Returns a record with its pending edits: null if it is absent, and undefined if it is unknown. */
  viewOf(record: RecordState<Value>): Value | null | undefined;
  hasEdits(record: RecordState<Value>): boolean;
}

/** Talks to a gateway. Each method passes the records that it receives to `SyncData` before it resolves or emits. */
export interface Source<Value> {
  /** Whether a feed's start brings the state of its followers. The engine then waits for that before it refines a list. */
  readonly readsAtStart: boolean;
  /** How long and up to how many feeds stay open after their last follower, in case the user returns to its page. */
  readonly linger?: { readonly ms: number; readonly maxFeeds: number };
  /** A record that cannot be read for now stays in doubt. Default: true. */
  canRead?(record: RecordState<Value>): boolean;
  /** Reads records at a quorum. */
  readRecords(collection: string, records: readonly RecordState<Value>[]): Promise<void>;
  /** Reads the page of `list` that `spec` describes. */
  readPage(list: ListState<Value>, spec: ListSpec<Value>): Promise<Page>;
  /** Fails with CombinedGraphQLErrors if a gateway refuses or ends the subscription. */
  subscribe(
    target: Target<Value>,
    followers: () => readonly Follower<Value>[],
  ): Observable<FeedEvent>;
  /** Changes when the subscription of these followers must be replaced. */
  signatureOf(collection: string, followers: readonly Follower<Value>[]): string;
  /** Returns whether an error means that the user must no longer see the rows of a list. */
  isDenied(error: unknown): boolean;
}

/** The data that the application shows now. */
export interface Demand<Value> {
  /** Everything that is shown, and so must stay cached. */
  readonly records: ReadonlySet<RecordState<Value>>;
  readonly lists: ReadonlySet<ListState<Value>>;
  /** The parts that need a subscription. A list's subscription covers its rows. */
  readonly liveRecords: ReadonlySet<RecordState<Value>>;
  readonly liveLists: ReadonlySet<ListState<Value>>;
}
