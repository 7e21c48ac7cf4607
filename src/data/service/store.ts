import type { Footprint } from './footprint.ts';
import type { Cell, Sibling } from '../../replication/causality/cell.ts';
import type { Receipt, ReplicaOutcome } from '../../replication/coordinator/receipt.ts';
import type { Resolution } from '../../replication/coordinator/unknown-outcome/resolve.ts';
import type { Role } from '../../base/config/config.ts';
import type { Outcome, StoreError } from '../../base/errors.ts';
import type { Edit } from '../../replication/merging/edit.ts';
import type { RecordShape } from '../models/model.ts';
import type { ImpliedFilters } from '../queries/implied-filter.ts';
import type { FieldError } from '../models/validation/field-errors.ts';
import type { RuleVerdict } from '../rules/decide.ts';
import type { Claims } from '../rules/rule.ts';
import type { ClusterStatus } from '../metadata/cluster/cluster-status.ts';
import type {
  FindArguments,
  FindEachArguments,
  IndexRef,
  IndexVerification,
  PageArguments,
  SkippedCount,
  SkippedKeyPage,
  SkippedKeysArguments,
  VerifyArguments,
} from './indexes/index-api.ts';
import type { CountArguments } from './count/count-api.ts';
import type { Index } from '../metadata/indexes/index-record.ts';
import type {
  Keyspace,
  KeyspaceChanges,
  KeyspaceSettings,
} from '../metadata/keyspaces/keyspace.ts';
import type { LevelName } from '../metadata/levels.ts';
import type { RecordWrite } from './records/record-write.ts';
import type { CheckReferences } from './write/reference-check.ts';
import type { WriteContent } from './transactions/transaction-api.ts';
import type {
  FeedFlags,
  IndexFlags,
  KeyReadFlags,
  LookupFlags,
  OrphanFlags,
  RequestFlag,
  ScanFlags,
  SessionFlags,
  ValueFlags,
  WriteFlags,
  RetryFlags,
} from './request-flags.ts';

/** The tenant always comes from the credential, never from an argument. */
export interface Caller {
  readonly tenant: string;
  /** Undefined for the gateway's own requests. Access rules apply if it is USER. */
  readonly role?: Role;
  /** The verified claims of a USER's token. Undefined for a visitor, who has only an API key. */
  readonly claims?: Claims | undefined;
  /** Keyspace patterns that the caller is limited to; undefined allows all of the tenant's keyspaces. */
  readonly keyspaces?: readonly string[] | undefined;
}

/** The caller's choices. An omitted level defaults to the keyspace's. */
export interface ConsistencyOptions {
  readonly level?: LevelName | undefined;
  /** R or W as a number, instead of a level. */
  readonly replicas?: number | undefined;
  readonly session?: string | undefined;
  readonly timeoutMs?: number | undefined;
  /** For gets, ranges and `find`. The result includes everything that its quorum held this long ago. */
  readonly maxStalenessMs?: number | undefined;
}

/** The settings that a request inherits from the operation that sends it, and passes on to the requests that carry it out. */
export interface OperationScope {
  /** The part of the timeout that passed before the operation executed. Use `withTimeLeft` to replace the timeout. */
  readonly waitedMs?: number | undefined;
  /** Set for a query. Once it returns true, the client has gone and no further read starts. */
  readonly isAbandoned?: (() => boolean) | undefined;
  /** Counts the values that are read toward the operation's response size limit. */
  readonly responseSize?: ResponseSizeMeter | undefined;
  /** The memory that the request uses counts toward this. */
  readonly footprint?: Footprint | undefined;
  /** Set for the fields of a query, which then share their polls. */
  readonly horizon?: ReadHorizon | undefined;
  /** Set for a client's own reads. The keyspace's default bound then applies, unless a level, count or bound is given. */
  readonly allowsDefaultBound?: boolean | undefined;
  /** If true, a staleness bound counts as 0. For a USER, so does that of the keys that rules look up. */
  readonly refusesStale?: boolean | undefined;
  /** If true, reads are not validated: they read their rows from the replicas, unless they have a staleness bound. */
  readonly bypassesCache?: boolean | undefined;
}

/**
 * The time that the reads of one query must reflect, on the monotonic clock. They see everything that was acknowledged
 * before it. Each result that may be newer advances it, so that a relation is never older than its parent.
 */
export interface ReadHorizon {
  readonly startMs: number;
  sinceMs: number;
}

/** Who sends a request, with which options, and as part of which operation. */
export interface Call extends OperationScope {
  readonly caller: Caller;
  readonly options: ConsistencyOptions;
  /** Set by the access layer. Without it, a write's references are not checked. */
  readonly checkReferences?: CheckReferences | undefined;
  /** Called with each write ID that the request's versions can have, before any replica gets them. */
  readonly onWriteId?: ((writeId: string) => void) | undefined;
  /** By keyspace, the keys that the request may create only if they have no version. See `checkUnused`. */
  readonly unusedKeys?: ReadonlyMap<string, ReadonlySet<string>> | undefined;
  /** The IDs that the caller has proved to have made up. */
  readonly seededIds?: ReadonlySet<string> | undefined;
}

export interface JoinOptions {
  /** A token that the result covers without listing its keys. They are replicated to a quorum instead. */
  readonly unlisted?: string;
}

/** Tracks the response size of one GraphQL operation, across all its fields. */
export interface ResponseSizeMeter {
  /** True if the response has only the members that a record's model declares. See `countEntries`. */
  readonly isForUser?: true | undefined;
  /** Throws if the total exceeds the limit, which stops further reads. `hiddenBytes` take memory, but are not sent. */
  add(bytes: number, hiddenBytes?: number): void;
}

export interface ClientReceipt extends Receipt {
  /** Undefined when the request gave `replicas` as a number. */
  readonly level: LevelName | undefined;
  /** Whether R + W > N, using the keyspace's default level for the other side. */
  readonly overlapping: boolean;
}

/** A key as a reader sees it at one moment. `cell` still includes tombstones and expired versions. */
export interface Entry {
  readonly keyspace: Keyspace;
  readonly key: string;
  readonly cell: Cell;
  /** Live versions, newest first. */
  readonly live: readonly Sibling[];
  /** Set if `live` lacks members of a MERGE document, because this model does not declare them. */
  readonly filteredBy?: RecordShape;
  /** The size of the private fields that `live` shows to a USER. */
  readonly privateBytes?: number;
  /** Computed before the values were omitted or filtered. */
  readonly conflictSummary?: {
    readonly inConflict: boolean;
    readonly current: Sibling | undefined;
  };
}

export interface KeyCopy extends ReplicaOutcome {
  /** The actor of the dots that this replica mints. Empty until the replica has been reached. */
  readonly incarnation: string;
  /** Undefined if the replica did not respond. */
  readonly cell: Cell | undefined;
}

export interface StoreResult {
  readonly receipt: ClientReceipt;
  readonly session: string;
}
export interface EntryResult extends StoreResult {
  readonly entry: Entry;
}
export interface GetManyResult extends StoreResult {
  readonly entries: readonly Entry[];
}
export interface Page {
  readonly receipt: ClientReceipt;
  readonly edges: readonly { readonly entry: Entry; readonly cursor: string }[];
  readonly hasNextPage: boolean;
  readonly hasPreviousPage: boolean;
  /** Set only if the page ended early after scanning many deleted keys. Otherwise use the edges' cursors. */
  readonly startCursor?: string;
  readonly endCursor?: string;
}
export interface RangeResult extends Page, StoreResult {}
export interface FindEachResult {
  /** One for each query, in order. */
  readonly pages: readonly Page[];
  /** Covers all the pages. */
  readonly session: string;
}
/** `counted` is false for a query that a USER's rules do not decide, whose matches must be discarded. Undefined stands for all. */
export type CountResult = (StoreResult & { readonly counted: readonly boolean[] }) | undefined;
export interface StoreWriteResult extends EntryResult {
  readonly writeId: string;
  /** The number of live versions that a LINEARIZABLE write replaced although its context had not seen them. */
  readonly overwritten: number;
}
export interface CompareAndSetResult extends EntryResult {
  readonly applied: boolean;
  readonly writeId: string | undefined;
}
interface ItemError {
  readonly code: string;
  readonly message: string;
  readonly outcome: Outcome;
  /** Set if the value fails its model's checks. */
  readonly fields?: readonly FieldError[];
}
export type BatchItemResult =
  | { readonly key: string; readonly result: StoreWriteResult }
  | {
      readonly key: string;
      readonly error: ItemError;
      /** The ID to pass to `resolveWrite`. Set if the outcome is UNKNOWN. */
      readonly writeId?: string;
      /** The error that a single write would throw, without its write ID. */
      readonly cause: StoreError;
    };
export interface PutManyResult {
  readonly results: readonly BatchItemResult[];
  readonly session: string;
  /** True if no session has started and `session` does not cover the batch. It must then not reach the client. */
  readonly isUntracked: boolean;
}

export interface KeyRef {
  readonly keyspace: string;
  readonly key: string;
}
/** Identifies a past write by its key and the ID from its response or error. */
export interface WriteRef extends KeyRef {
  readonly writeId: string;
  /** True if the ID was issued by an earlier release, and does not record whether the write succeeded. */
  readonly mayBeAcknowledged?: boolean;
}
export interface RangeArguments extends PageArguments {
  readonly keyspace: string;
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  readonly prefix?: string | undefined;
}
export interface ConflictsArguments {
  readonly keyspace: string;
  readonly prefix?: string | undefined;
  /** The maximum number of conflicts to return. Default: 100. */
  readonly first?: number | undefined;
  readonly after?: string | undefined;
}
/** Takes either `prefix` or `from`/`to`. With neither, the range is the whole keyspace. */
export interface DeleteRangeArguments {
  readonly keyspace: string;
  readonly prefix?: string | undefined;
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  /** The maximum number of keys to delete. Default: 500. */
  readonly first?: number | undefined;
  readonly after?: string | undefined;
}
export interface KeysArguments {
  readonly keyspace: string;
  readonly keys: readonly string[];
}

/**
 * Authorizes a write against the state that it replaces. Unless `decideFixed` decides it, the write runs as a consensus
 * round at any level, so that no other guarded write can come between the check and the write.
 *
 * The predicates may run several times, on states that are never committed. They return false if they lack an input.
 */
export interface WriteGuard {
  /** `newValue` is null for a deletion. */
  canWrite(before: Entry, newValue: string | null): boolean;
  canRead(before: Entry): boolean;
  /** Returns true if even building the new value could reveal a private field, by failing. */
  dependsOnHidden?(before: Entry): boolean;
  /** Returns whether the writer could replace a version with this value, and so resolve a conflict with it. */
  canReplace(value: string): boolean;
  /** Returns the verdict on changing or deleting any version that has the same `fields` as `before`. */
  decideFixed(before: Entry, fields: readonly string[]): RuleVerdict;
  denial(): StoreError;
  /** Returns whether a predicate has failed for lack of an input that `refresh` loads. */
  lacksInputs?(): boolean;
  /** Loads the inputs that the predicates lacked. Returns false if another attempt would be rejected too. */
  refresh(): Promise<boolean>;
}

export interface WriteOptions {
  /** The signed causal context from a read of this key. */
  readonly context?: string | undefined;
  /** Also replaces the versions that a read at the write's level finds. A deletion without a context always does so. */
  readonly overwrite?: boolean | undefined;
  /** Applies `strictContext` to this write, even if its keyspace does not have the setting. */
  readonly strictContext?: boolean | undefined;
  readonly ttlSeconds?: number | undefined;
  /** If true, an existing key keeps its expiry, and `ttlSeconds` applies only to a new key. */
  readonly keepExpiry?: boolean | undefined;
  readonly sloppy?: boolean | undefined;
  readonly idempotencyKey?: string | undefined;
  /** The tenant's quota on the size of a MERGE document. The keyspace's limit applies as well. */
  readonly maxDocumentBytes?: number | undefined;
  readonly guard?: WriteGuard | undefined;
  readonly record?: RecordWrite | undefined;
  /** Returns the error that refuses the write, given the existing record that it builds on. A repeat is not checked. */
  readonly checkStored?: ((before: Entry) => StoreError | undefined) | undefined;
}
/** `value` is the exact JSON text. */
export interface PutArguments extends KeyRef, WriteOptions {
  readonly value: string;
}
/** Edits to one document, applied atomically. */
export interface UpdateArguments extends KeyRef, WriteOptions {
  readonly changes: readonly Edit[];
}
export interface DeleteArguments extends KeyRef, WriteOptions {}
export interface PutManyArguments {
  readonly keyspace: string;
  readonly items: readonly {
    key: string;
    /** Null deletes the versions that the context has seen. Undefined if the item has `changes`. */
    value: string | null | undefined;
    changes?: readonly Edit[];
    record?: RecordWrite | undefined;
    checkStored?: WriteOptions['checkStored'];
    context?: string | undefined;
    overwrite?: boolean | undefined;
    ttlSeconds?: number | undefined;
    keepExpiry?: boolean | undefined;
    idempotencyKey?: string | undefined;
    maxDocumentBytes?: number | undefined;
    guard?: WriteGuard | undefined;
  }[];
}
export interface DeleteManyResult {
  /** The number of keys that existed and were deleted. */
  readonly deleted: number;
  readonly failed: readonly BatchItemResult[];
  readonly session: string;
}
export interface DeleteRangeResult extends DeleteManyResult {
  readonly hasNextPage: boolean;
  readonly endCursor: string | undefined;
}
export type Expectation =
  | { readonly absent: boolean }
  /** With `asSeen`, the value is compared with the part of the stored one that the writer may read. */
  | { readonly value: string; readonly asSeen?: (entry: Entry) => Entry }
  | { readonly context: string };
export interface CompareAndSetArguments extends KeyRef {
  readonly expect: Expectation;
  /** Undefined deletes the key. */
  readonly value: string | undefined;
  /** If true, a deleted parent comes back with the children that its cascade has not reached. */
  readonly keepChildren?: boolean | undefined;
  readonly ttlSeconds?: number | undefined;
  readonly keepExpiry?: boolean | undefined;
  readonly idempotencyKey?: string | undefined;
  readonly guard?: WriteGuard | undefined;
}

export interface TransactionCheck extends KeyRef {
  readonly expect: Expectation;
  /** Used only if the key is not also written. The check is refused unless the guard's `canRead` allows it. */
  readonly guard?: WriteGuard | undefined;
}
export type TransactionWrite = KeyRef &
  WriteContent &
  Omit<WriteOptions, 'strictContext' | 'sloppy' | 'idempotencyKey'> & {
    readonly order?: WriteOrder | undefined;
  };
/** Lets the guards of a transaction see the results of its earlier writes. Set on all of its writes, or on none. */
export interface WriteOrder {
  /** True if the write's guard may wait for those results in `refresh`. */
  readonly followsEarlier: boolean;
  /**
   * Called whenever the transaction starts to evaluate the write, before it starts any later one. `after` resolves to
   * the state that a commit would leave, or to undefined if the write was refused or not reached.
   */
  onEvaluation(after: Promise<Cell | undefined>): void;
}
export interface TransactArguments {
  readonly checks: readonly TransactionCheck[];
  readonly writes: readonly TransactionWrite[];
  /** Unique within the tenant. */
  readonly idempotencyKey?: string | undefined;
  /** The ticket of a hold, whose place the transaction takes. */
  readonly ticket?: string | undefined;
}
export interface TransactResult extends GetManyResult {
  readonly applied: boolean;
  /** The keys whose checks failed. Empty if the transaction was applied. */
  readonly failed: readonly KeyRef[];
  /** One entry per key: first the writes, then the keys that are only checked, each in the order of the request. */
  readonly entries: readonly Entry[];
  /** The ID that the transaction's events carry. Undefined unless it was applied. */
  readonly transactionId: string | undefined;
  /** Identifies the write of the first entry. Undefined unless something was written. */
  readonly writeId: string | undefined;
}

export interface SnapshotArguments {
  readonly keys: readonly KeyRef[];
  /** Those of `keys` to keep locked for the caller's commit, for up to a second. */
  readonly hold?: readonly KeyRef[] | undefined;
  /** The ticket of an earlier hold, which this request ends. */
  readonly ticket?: string | undefined;
  readonly stepAside?: StepAside | undefined;
}
/** Stops counting an operation as running until the returned function is called. */
export type StepAside = () => () => void;
export interface SnapshotResult extends GetManyResult {
  /** Set if keys are held. */
  readonly ticket?: string | undefined;
}

interface Operation<Args, Result> {
  /** The flags of other kinds are forbidden by name, because TypeScript lets a spread carry any unknown member. */
  readonly args: Args & { readonly [Flag in Exclude<RequestFlag, keyof Args>]?: never };
  readonly result: Result;
}

interface Reads {
  get: Operation<KeyRef & KeyReadFlags & RetryFlags & FeedFlags, EntryResult>;
  /** Returns the result or error that `get` would give for each key, in order. */
  getEach: Operation<KeysArguments & KeyReadFlags & SessionFlags, readonly (EntryResult | Error)[]>;
  getMany: Operation<KeysArguments & KeyReadFlags & LookupFlags & FeedFlags, GetManyResult>;
  /** Returns the keys as they all were at one moment, in the order of the request. Runs at LINEARIZABLE. */
  snapshot: Operation<SnapshotArguments & ValueFlags, SnapshotResult>;
}

interface Scans {
  range: Operation<RangeArguments & ScanFlags & FeedFlags, RangeResult>;
  /** Throws BAD_USER_INPUT for an unknown index, INDEX_BUILDING, and the errors of `range`. */
  find: Operation<FindArguments & IndexFlags & FeedFlags, RangeResult>;
  /** Runs several queries of one index under one deadline. It fails if any of them does. */
  findEach: Operation<FindEachArguments & IndexFlags, FindEachResult>;
  /** Counts keys without returning them. Throws like `find`. */
  count: Operation<CountArguments<Entry>, CountResult>;
  /** Lists the keys that have unreconciled concurrent values. */
  conflicts: Operation<ConflictsArguments & ValueFlags, RangeResult>;
}

interface KeyWrites {
  put: Operation<PutArguments & WriteFlags, StoreWriteResult>;
  /** Requires a keyspace with `conflicts: MERGE`, unless the write is a typed mutation. */
  update: Operation<UpdateArguments & WriteFlags, StoreWriteResult>;
  delete: Operation<DeleteArguments & WriteFlags, StoreWriteResult>;
  /** Runs at LINEARIZABLE. */
  compareAndSet: Operation<CompareAndSetArguments & OrphanFlags, CompareAndSetResult>;
}

interface Writes extends KeyWrites {
  putMany: Operation<PutManyArguments & WriteFlags & OrphanFlags, PutManyResult>;
  deleteMany: Operation<KeysArguments, DeleteManyResult>;
  deleteRange: Operation<DeleteRangeArguments, DeleteRangeResult>;
  /**
   * Applies all writes if all checks hold, and otherwise none. Runs at LINEARIZABLE. A WRITE_UNCERTAIN error has the
   * `keyspace`, `key` and `writeId` to pass to `resolveWrite`.
   */
  transact: Operation<TransactArguments, TransactResult>;
}

interface PastWrites {
  /**
   * Determines the outcome of an uncertain write. NEVER means that the write is now fenced permanently. If this request
   * fails, the outcome is still unknown.
   */
  resolveWrite: Operation<WriteRef, Resolution>;
  /** Replicates a past write, or the version that replaced it, to as many replicas as the level requires. */
  awaitReplication: Operation<WriteRef & { readonly level: LevelName }, ClientReceipt>;
}

type Operations = Reads & Scans & Writes & PastWrites;
export type Kind = keyof Operations;
export type RequestArguments<K extends Kind> = Operations[K]['args'];
export type Request<K extends Kind = Kind> = {
  [Each in K]: { readonly kind: Each } & Operations[Each]['args'];
}[K];
export type ResultOf<R extends { readonly kind: Kind }> = Operations[R['kind']]['result'];

export type ReadRequest = Request<keyof Reads>;
export type ScanRequest = Request<keyof Scans>;
export type KeyWrite = Request<keyof KeyWrites>;
export type WriteRequest = Request<keyof Writes>;
export type ResolveRequest = Request<keyof PastWrites>;

/** Access to keys and values. The kind of a request is data, so a layer wraps four methods however many kinds exist. */
export interface Data {
  readonly read: <R extends ReadRequest>(call: Call, request: R) => Promise<ResultOf<R>>;
  readonly scan: <R extends ScanRequest>(call: Call, request: R) => Promise<ResultOf<R>>;
  readonly write: <R extends WriteRequest>(call: Call, request: R) => Promise<ResultOf<R>>;
  readonly resolve: <R extends ResolveRequest>(call: Call, request: R) => Promise<ResultOf<R>>;
}

/** Manages and inspects keyspaces, indexes and replicas. */
export interface Administration extends IndexAdministration {
  /** A cached definition that is due for a reload is used anyway at `deadlineMs`. Default: after the default timeout. */
  readonly keyspace: (
    caller: Caller,
    name: string,
    deadlineMs?: number,
  ) => Promise<Keyspace | undefined>;
  /** With `mayBeStale`, a region that is cut off returns the keyspaces that it last knew instead of failing. */
  readonly keyspaces: (
    caller: Caller,
    options?: { mayBeStale?: boolean },
  ) => Promise<readonly Keyspace[]>;
  readonly createKeyspace: (
    caller: Caller,
    name: string,
    settings: Partial<KeyspaceSettings>,
  ) => Promise<Keyspace>;
  readonly updateKeyspace: (
    caller: Caller,
    name: string,
    changes: KeyspaceChanges,
  ) => Promise<Keyspace>;
  /** Returns false if the keyspace does not exist. */
  readonly dropKeyspace: (caller: Caller, name: string) => Promise<boolean>;
  /** Lists the keys with data that the index leaves out, at QUORUM. */
  readonly skippedKeys: (caller: Caller, args: SkippedKeysArguments) => Promise<SkippedKeyPage>;
  /** Returns each replica's copy of a key, without merging or repairing them. */
  readonly copies: (
    caller: Caller,
    args: KeyRef,
    options: Pick<ConsistencyOptions, 'timeoutMs'>,
    scope?: Pick<OperationScope, 'waitedMs' | 'responseSize'>,
  ) => Promise<readonly KeyCopy[]>;
  readonly cluster: () => ClusterStatus;
}

export interface Tokens {
  /**
   * Merges session tokens into one. Throws BAD_USER_INPUT for an invalid token, and SESSION_UNSATISFIED if the result
   * is too large and cannot be shrunk.
   */
  readonly joinSessions: (
    caller: Caller,
    tokens: readonly string[],
    options?: JoinOptions,
  ) => Promise<string>;
  /** Returns the signed causal context to pass to the next put or delete of the entry's key. */
  readonly contextOf: (entry: Entry, caller: Caller) => string;
  /** Returns a cursor for a query that runs above the store. It is valid only for this tenant and `scope`. */
  readonly signQueryCursor: (caller: Caller, scope: string, payload: string) => string;
  /** Returns the payload, or undefined if the cursor is not valid. */
  readonly openQueryCursor: (caller: Caller, scope: string, cursor: string) => string | undefined;
}

/** The interface of each layer: a plain object whose methods do not use `this`, so that a layer can spread another. */
export interface StoreLayer extends Data, Administration, Tokens {
  /** Set by the layer that applies access rules. Its result is undefined if the caller may be able to read any record. */
  readonly readableRecords?: (call: Call, keyspace: string) => Promise<ReadableRecords | undefined>;
}

/** The conditions that a model's current rules put on the records that one USER can read. */
export interface ReadableRecords extends ImpliedFilters {
  readonly shape: RecordShape;
  /** These two convert between a key and the cursor that `range` has for it. `keyAt` throws BAD_USER_INPUT. */
  readonly cursorAt: (key: string) => string;
  readonly keyAt: (cursor: string, field: string) => string;
  /** Counts a plan that the conditions have narrowed. */
  readonly countUse: () => void;
}

/** One method for each kind of request, for code that has no `Call`. `store.get` sends a `get` to `store.read`. */
export type Shorthands = {
  readonly [K in Kind]: (
    caller: Caller,
    args: RequestArguments<K>,
    options: ConsistencyOptions,
    scope?: OperationScope,
  ) => Promise<Operations[K]['result']>;
};

/**
 * The API of the service layer, through which resolvers read and write keys. Subscriptions and history use `Feed`
 * instead. Methods reject only with `StoreError`.
 */
export interface Store extends StoreLayer, Shorthands {}

/** The part of `Administration` that manages indexes. */
export interface IndexAdministration {
  /** Starts the build, and waits briefly so that the index of a small keyspace is returned ready. */
  readonly createIndex: (
    caller: Caller,
    keyspace: string,
    input: Pick<Index, 'name' | 'fields'>,
  ) => Promise<Index>;
  /** Returns false if the keyspace has no such index. */
  readonly dropIndex: (caller: Caller, args: IndexRef) => Promise<boolean>;
  /** Returns the fraction of the build that the reachable replicas have done, from 0 to 1. */
  readonly indexProgress: (caller: Caller, args: IndexRef) => Promise<number>;
  /** Returns the reasons that have a nonzero count. */
  readonly skippedCounts: (caller: Caller, args: IndexRef) => Promise<readonly SkippedCount[]>;
  /** Recomputes the terms of one page of each replica, and compares them with its entries. */
  readonly verifyIndex: (caller: Caller, args: VerifyArguments) => Promise<IndexVerification>;
}
