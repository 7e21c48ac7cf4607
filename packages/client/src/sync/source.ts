/** The contract between the engine and its two sources: keys, and the records of models. */
import type { Observable } from '@apollo/client';
import type { ListSpec, Page, Selection } from './list-spec.ts';
import type { ListState } from './list-state.ts';
import type { RecordState } from './record-state.ts';

/** The records that one subscription covers: a selection, one record, or else the whole collection. */
export interface Target<Value> {
  readonly collection: string;
  readonly selection?: Selection<Value>;
  readonly id?: string;
}

export type FeedEvent =
  | { readonly type: 'bookmark' | 'gap' }
  /** Changes are delayed until the next bookmark. None is lost, so nothing has to be read. */
  | { readonly type: 'stalled'; readonly error: Error }
  | { readonly type: 'changed'; readonly id: string }
  /** The record was deleted, and the source has passed that on. */
  | { readonly type: 'deleted' }
  /** The subscription no longer selects the record. The event has no revision, and gives no reason. */
  | { readonly type: 'left'; readonly id: string };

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
  /** Whether reads that start together share requests. The engine then starts them together where it can. */
  readonly batchesReads: boolean;
  /** Reads records at a quorum. */
  readRecords(collection: string, records: readonly RecordState<Value>[]): Promise<void>;
  /** Reads the page of `list` that `spec` describes. */
  readPage(list: ListState<Value>, spec: ListSpec<Value>): Promise<Page>;
  /** Fails with CombinedGraphQLErrors if a gateway refuses or ends the subscription. */
  subscribe(target: Target<Value>): Observable<FeedEvent>;
  /** Returns a wider selection for each of these that can share a subscription with others. */
  share?(selections: readonly Selection<Value>[]): ReadonlyMap<Selection<Value>, Selection<Value>>;
  /** Changes when a collection's open subscriptions must be replaced. */
  signatureOf(collection: string): string;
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
