import type { LevelName } from '../../../../data/metadata/levels.ts';

export type ConsistencyLevel = LevelName;

/** Null means the same as an omitted option, so that a resolver can pass its own arguments on. */
export type Optional<T> = { readonly [Name in keyof T]?: T[Name] | null | undefined };

interface Keyspace {
  readonly keyspace: string;
}

interface Key extends Keyspace {
  readonly key: string;
}

type Timeout = Optional<{ timeoutMs: number }>;

/** In a resolver, this token adds to the operation's session. */
type Session = Optional<{ session: string }>;

/** The level defaults to that of the request, and then to that of the keyspace. */
export type CallOptions = Optional<{ consistency: ConsistencyLevel; replicas: number }> &
  Session &
  Timeout;

type Staleness = Optional<{ maxStalenessMs: number }>;
type Bounds = Optional<{ from: string; to: string; prefix: string }>;
type Forward = Optional<{ first: number; after: string }>;
type Backward = Optional<{ last: number; before: string }>;
type Expiry = Optional<{ ttlSeconds: number; keepExpiry: boolean }>;
type Idempotency = Optional<{ idempotencyKey: string }>;
type Replacement = Optional<{ context: string; overwrite: boolean }>;
type Write = Key & CallOptions & Idempotency & Optional<{ sloppy: boolean }>;

export type GetOptions = Key & CallOptions & Staleness;

export type GetManyOptions = Keyspace &
  CallOptions &
  Staleness & { readonly keys: readonly string[] };

export type RangeOptions = Keyspace & CallOptions & Staleness & Bounds & Forward & Backward;

export type FindOptions = Keyspace &
  CallOptions &
  Staleness &
  Forward &
  Backward & { readonly index: string } & Optional<{
    equal: readonly unknown[];
    from: unknown;
    to: unknown;
    prefix: string;
    keyPrefix: string;
  }>;

type ModelRead = { readonly model: string } & CallOptions &
  Staleness &
  Optional<{
    /** A value of the model's GraphQL filter type. A member that is undefined is an error. */
    where: object;
  }>;

export type QueryOptions = ModelRead &
  Forward &
  Backward &
  Optional<{ orderBy: readonly object[]; offset: number }>;

export type SummarizeOptions = ModelRead &
  Optional<{
    /** The fields to compute, such as `{ sum: ['votes'] }`. */
    aggregate: Optional<Record<'sum' | 'avg' | 'min' | 'max', readonly string[]>>;
    groupBy: readonly string[];
    /** The order of the groups, such as `[{ count: 'DESC' }]`. Default: by key. */
    orderBy: readonly Optional<Record<'count' | 'key', 'ASC' | 'DESC'>>[];
    /** The number of groups to return, up to 1,000. Default: all. */
    first: number;
  }>;

export type PutOptions<T> = Write &
  Expiry &
  Replacement &
  Optional<{ strictContext: boolean }> & { readonly value: T };

export type PutItem<T> = Expiry &
  Idempotency &
  Replacement & { readonly key: string; readonly value: T };

export type PutManyOptions<T> = Keyspace & CallOptions & { readonly items: readonly PutItem<T>[] };

interface ValueAtPath {
  readonly path: string;
  readonly value: unknown;
}

/** The amount of an increment (default 1), and inclusive bounds on its result. */
type Amount = Optional<{ by: number; min: number; max: number }>;

/** One edit of a MERGE document. Paths are JSON Pointers. */
export type DocumentChange =
  | { readonly set: ValueAtPath }
  | { readonly unset: { readonly path: string } }
  | { readonly add: ValueAtPath }
  | { readonly remove: ValueAtPath }
  | { readonly increment: { readonly path: string } & Amount };

export type UpdateOptions = Write & Expiry & { readonly changes: readonly DocumentChange[] };

export type IncrementOptions = Write & Expiry & Optional<{ path: string; by: number }>;

export type DeleteOptions = Write & Optional<{ context: string; strictContext: boolean }>;

export type DeleteManyOptions = Keyspace & CallOptions & { readonly keys: readonly string[] };

/** Needs `prefix`, `from` or `to`. The prefix `''` selects the whole keyspace. */
export type DeleteRangeOptions = Keyspace & CallOptions & Bounds & Forward;

export type Expectation<T> =
  | { readonly absent: boolean }
  | { readonly value: T }
  | { readonly context: string };

export type CompareAndSetOptions<T> = Key &
  Session &
  Timeout &
  Expiry &
  Idempotency & {
    readonly expect: Expectation<T>;
    /** Null deletes the key. */
    readonly value: T | null;
  };

export type TransactionCheck<T = unknown> = Key & { readonly expect: Expectation<T> };

export type TransactionWrite<T = unknown> =
  | { readonly put: Key & Expiry & Optional<{ overwrite: boolean }> & { readonly value: T } }
  | { readonly update: Key & Expiry & { readonly changes: readonly DocumentChange[] } }
  | { readonly delete: Key };

export type TransactOptions<T> = Session &
  Timeout &
  Idempotency &
  Optional<{ ticket: string }> &
  Optional<{ checks: readonly TransactionCheck<T>[]; writes: readonly TransactionWrite<T>[] }>;

export type SnapshotOptions = Session &
  Timeout &
  Optional<{ hold: boolean; ticket: string }> & { readonly keys: readonly Key[] };

export type ResolveWriteOptions = Key & Timeout & { readonly writeId: string };

export type AwaitReplicationOptions = ResolveWriteOptions & {
  readonly consistency: ConsistencyLevel;
};

export type ChangesOptions = Keyspace &
  Bounds &
  Optional<{
    key: string;
    keys: readonly string[];
    index: string;
    equal: readonly unknown[];
    fromValue: unknown;
    toValue: unknown;
    keyPrefix: string;
    after: string;
    snapshot: boolean;
    consistency: ConsistencyLevel;
    /** Ends the feed. In a resolver, the end of the operation does so too. */
    signal: AbortSignal;
  }>;
