import type { Resolution } from '../../../../replication/coordinator/unknown-outcome/resolve.ts';
import type { Outcome } from '../../../../base/errors.ts';
import type { ClientReceipt } from '../../../../data/service/store.ts';
import type {
  AwaitReplicationOptions,
  ChangesOptions,
  CompareAndSetOptions,
  DeleteManyOptions,
  DeleteOptions,
  DeleteRangeOptions,
  FindOptions,
  GetManyOptions,
  GetOptions,
  IncrementOptions,
  PutManyOptions,
  PutOptions,
  QueryOptions,
  RangeOptions,
  ResolveWriteOptions,
  SnapshotOptions,
  SummarizeOptions,
  TransactOptions,
  UpdateOptions,
} from './options.ts';
import type { AnyModels, QuorateModels } from './models-api.ts';

/**
 * The data API for server-side code. Each method takes the arguments of the GraphQL field with the same name, and
 * rejects with `StoreError`. `T` is the type of the keyspace's values; it is not checked at run time.
 */
export interface QuorateStore<Schema = AnyModels, Hidden = null> {
  /** The typed operations of the tenant's models, with the same permissions. */
  readonly models: QuorateModels<Schema, Hidden>;
  readonly get: <T = unknown>(options: GetOptions) => Promise<GetResult<T>>;
  readonly getMany: <T = unknown>(options: GetManyOptions) => Promise<GetManyResult<T>>;
  readonly range: <T = unknown>(options: RangeOptions) => Promise<Page<T>>;
  readonly find: <T = unknown>(options: FindOptions) => Promise<Page<T>>;
  /** Filters and sorts the records of a model, like its list query. */
  readonly query: <T = unknown>(options: QueryOptions) => Promise<Page<T>>;
  /** Counts, aggregates and groups all matching records of a model. */
  readonly summarize: (options: SummarizeOptions) => Promise<SummarizeResult>;
  readonly put: <T = unknown>(options: PutOptions<T>) => Promise<WriteResult<T>>;
  readonly putMany: <T = unknown>(options: PutManyOptions<T>) => Promise<PutManyResult<T>>;
  readonly update: <T = unknown>(options: UpdateOptions) => Promise<WriteResult<T>>;
  readonly increment: <T = unknown>(options: IncrementOptions) => Promise<WriteResult<T>>;
  readonly delete: <T = unknown>(options: DeleteOptions) => Promise<WriteResult<T>>;
  readonly deleteMany: (options: DeleteManyOptions) => Promise<DeleteManyResult>;
  readonly deleteRange: (options: DeleteRangeOptions) => Promise<DeleteRangeResult>;
  readonly compareAndSet: <T = unknown>(
    options: CompareAndSetOptions<T>,
  ) => Promise<CompareAndSetResult<T>>;
  /** Applies all writes if all checks hold, and otherwise none. */
  readonly transact: <T = unknown>(
    options: TransactOptions<NoInfer<T>>,
  ) => Promise<TransactResult<T>>;
  /** Reads the keys as they all were at one moment. */
  readonly snapshot: <T = unknown>(
    options: SnapshotOptions,
  ) => Promise<GetManyResult<T> & { readonly ticket: string | null }>;
  readonly resolveWrite: (options: ResolveWriteOptions) => Promise<Resolution>;
  readonly awaitReplication: (options: AwaitReplicationOptions) => Promise<Receipt>;
  /** Opens the feed when the first event is requested. That event is a bookmark, which says that the feed is live. */
  readonly changes: <T = unknown>(options: ChangesOptions) => AsyncIterableIterator<ChangeEvent<T>>;
}

/** A resolver can return this for a field of the GraphQL type `Receipt`. */
export type Receipt = ClientReceipt;

/** The state of a key. Times are ISO 8601 strings. */
export interface Entry<T = unknown> {
  readonly keyspace: string;
  readonly key: string;
  readonly exists: boolean;
  /** Null if the key is absent, or has a conflict that the keyspace does not resolve. */
  readonly value: T | null;
  readonly inConflict: boolean;
  /** The live versions, newest first. */
  readonly siblings: readonly Sibling<T>[];
  /** Pass this to the next write of the key, which then replaces these versions. */
  readonly context: string;
  readonly revision: string;
  readonly updatedAt: string | null;
  readonly expiresAt: string | null;
}

export interface Sibling<T = unknown> {
  readonly value: T;
  readonly dot: string;
  readonly writtenAt: string;
  readonly expiresAt: string | null;
}

interface Result {
  readonly receipt: Receipt;
  readonly session: string;
}

export interface GetResult<T = unknown> extends Result {
  readonly entry: Entry<T>;
}

export interface GetManyResult<T = unknown> extends Result {
  readonly entries: readonly Entry<T>[];
}

export interface Page<T = unknown> extends Result {
  readonly nodes: readonly Entry<T>[];
  readonly edges: readonly { readonly cursor: string; readonly node: Entry<T> }[];
  readonly pageInfo: {
    readonly hasNextPage: boolean;
    readonly hasPreviousPage: boolean;
    readonly startCursor: string | null;
    readonly endCursor: string | null;
  };
}

type ByField = Readonly<Record<string, string | number | boolean | null>>;
type Aggregates = Readonly<Record<'sum' | 'avg' | 'min' | 'max', ByField>>;

export interface SummarizeResult extends Result {
  readonly totalCount: number;
  readonly aggregate: Aggregates;
  /** Empty without `groupBy`. */
  readonly groups: readonly {
    readonly key: ByField;
    readonly count: number;
    readonly aggregate: Aggregates;
  }[];
}

export interface WriteResult<T = unknown> extends GetResult<T> {
  readonly writeId: string;
  readonly overwritten: number;
}

export interface CompareAndSetResult<T = unknown> extends GetResult<T> {
  readonly applied: boolean;
  readonly writeId: string | null;
}

/** `entries` has one entry per key: first the writes, then the keys that are only checked. */
export interface TransactResult<T = unknown> extends GetManyResult<T> {
  readonly applied: boolean;
  /** The keys whose checks failed. */
  readonly failed: readonly { readonly keyspace: string; readonly key: string }[];
  readonly transactionId: string | null;
  readonly writeId: string | null;
}

export interface WrittenItem<T = unknown> extends Omit<WriteResult<T>, 'session'> {
  readonly key: string;
  readonly error: null;
}

export interface FailedItem {
  readonly key: string;
  readonly error: {
    readonly code: string;
    readonly message: string;
    readonly outcome: Outcome;
    /** Set if the value fails a `@check` or a counter's bound in its model. */
    readonly fields?: readonly { readonly path: string; readonly message: string }[];
  };
  /** Set if the outcome is UNKNOWN. Pass it to `resolveWrite`. */
  readonly writeId: string | null;
  readonly entry: null;
  readonly overwritten: null;
  readonly receipt: null;
}

export interface PutManyResult<T = unknown> {
  /** One result for each item, in order. Items succeed or fail independently. */
  readonly results: readonly (WrittenItem<T> | FailedItem)[];
  readonly session: string;
}

export interface DeleteManyResult {
  readonly deleted: number;
  readonly failed: readonly FailedItem[];
  readonly session: string;
}

export interface DeleteRangeResult extends DeleteManyResult {
  readonly hasNextPage: boolean;
  readonly endCursor: string | null;
}

export type ChangeEvent<T = unknown> =
  | {
      readonly __typename: 'EntryChanged';
      readonly cursor: string;
      readonly entry: Entry<T>;
      readonly confirmedBy: number;
      readonly transactionId: string | null;
      readonly session: string;
    }
  | {
      readonly __typename: 'EntryLeft';
      readonly cursor: string;
      readonly key: string;
      readonly transactionId: string | null;
    }
  | { readonly __typename: 'FeedBookmark'; readonly cursor: string; readonly isStalled?: true }
  | { readonly __typename: 'FeedGap'; readonly cursor: string; readonly reason: string };
