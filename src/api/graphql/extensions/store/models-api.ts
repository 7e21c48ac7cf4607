import type { StoreError } from '../../../../base/errors.ts';
import type { ClientReceipt } from '../../../../data/service/store.ts';
import type { CallOptions, Optional } from './options.ts';

/** Only the schema knows this type, so code may use it freely or declare its own. */
export type Untyped = ReturnType<typeof JSON.parse>;

/** The types of one model. `quorate check --types` generates them. */
export interface ModelTypes {
  readonly record: unknown;
  readonly create: unknown;
  /** `never` if no field can change. */
  readonly update: unknown;
  /** The ID and the input, or only the input if the ID is derived from it. */
  readonly upsert: readonly unknown[];
  readonly where: unknown;
  readonly orderBy: unknown;
}

/** Stands for a schema whose types have not been generated. */
export type AnyModels = Record<
  Capitalize<string>,
  Record<Exclude<keyof ModelTypes, 'upsert'>, Untyped> & {
    upsert: [id: string, input: object] | [input: object];
  }
>;

/** The property `_meta` of a record. It is not enumerable, so a copy or `JSON.stringify` leaves it out. */
export interface RecordMeta {
  readonly revision: string;
  /** Pass this to `update` or `delete`, which then fail with CONFLICT if the record has changed since. */
  readonly context: string;
  readonly updatedAt: string | null;
  readonly expiresAt: string | null;
  /** The concurrent versions of a record that is in conflict. Otherwise empty. */
  readonly conflicts: readonly object[];
  /** Of the call that returned the record. Null for the parent of a field. */
  readonly receipt: ClientReceipt | null;
}

type Level = Omit<CallOptions, 'replicas'>;
export type ReadOptions = Level & Optional<{ maxStalenessMs: number }>;
export type WriteOptions = Level & Optional<{ idempotencyKey: string }>;
type Expiry = Optional<{ ttlSeconds: number }>;
type Condition = Optional<{ context: string }>;
type Limit = Optional<{ atMost: number }>;
type Selection<T extends ModelTypes> = { readonly ids: readonly string[] } | { where: T['where'] };

export type ListOptions<T extends ModelTypes> = ReadOptions &
  Optional<{ where: T['where']; orderBy: readonly T['orderBy'][]; offset: number }> &
  Optional<{ first: number; after: string; last: number; before: string }>;

export interface RecordPage<R> {
  readonly nodes: readonly R[];
  readonly pageInfo: {
    readonly hasNextPage: boolean;
    readonly hasPreviousPage: boolean;
    readonly startCursor: string | null;
    readonly endCursor: string | null;
  };
  readonly receipt: ClientReceipt;
}

/** The records of a batch succeed or fail independently, so check `errorCount`. */
export interface BatchResult<R> {
  readonly count: number;
  readonly errorCount: number;
  /** One for each input, ID or match, in order. `record` is null if it is deleted or hidden, or with an error. */
  readonly results: readonly {
    readonly id: string | null;
    readonly record: R | null;
    readonly error: StoreError | null;
  }[];
}

/** The generated operations of one model. `Hidden` is null if the rules may hide a record that was just written. */
export interface ModelStore<T extends ModelTypes, Hidden = null> {
  /** Resolves to null if the record does not exist or is hidden. */
  readonly get: (id: string, options?: ReadOptions) => Promise<T['record'] | null>;
  readonly list: (options?: ListOptions<T>) => Promise<RecordPage<T['record']>>;
  readonly count: (options?: ReadOptions & Optional<{ where: T['where'] }>) => Promise<number>;
  readonly create: (
    input: T['create'],
    options?: WriteOptions & Expiry,
  ) => Promise<T['record'] | Hidden>;
  readonly update: (
    id: string,
    input: T['update'],
    options?: WriteOptions & Condition,
  ) => Promise<T['record'] | Hidden>;
  readonly upsert: (
    ...args: [...T['upsert'], options?: WriteOptions & Expiry]
  ) => Promise<T['record'] | Hidden>;
  readonly delete: (id: string, options?: WriteOptions & Condition) => Promise<ClientReceipt>;
  readonly createMany: (
    inputs: readonly T['create'][],
    options?: WriteOptions & Expiry & Limit,
  ) => Promise<BatchResult<T['record']>>;
  readonly updateMany: (
    selection: Selection<T>,
    input: T['update'],
    options?: WriteOptions & Limit,
  ) => Promise<BatchResult<T['record']>>;
  readonly deleteMany: (
    selection: Selection<T>,
    options?: WriteOptions & Limit,
  ) => Promise<BatchResult<never>>;
}

/** Collects the writes of a transaction to one model. Nothing is sent until all are known. */
export interface ModelWrites<T extends ModelTypes> {
  readonly create: (input: T['create'], options?: Expiry) => void;
  readonly update: (id: string, input: T['update'], options?: Condition) => void;
  readonly upsert: (...args: [...T['upsert'], options?: Expiry]) => void;
  readonly delete: (id: string, options?: Condition) => void;
}

type ByModel<Schema> = { readonly [Name in keyof Schema]: Schema[Name] & ModelTypes };

/** The tenant's models, by name. Every method rejects with `StoreError`. */
export type QuorateModels<Schema = AnyModels, Hidden = null> = {
  readonly [Name in keyof Schema]: ModelStore<ByModel<Schema>[Name], Hidden>;
} & {
  /** Applies all the writes that `collect` makes, or none. Resolves to their records, in order. */
  readonly transaction: (
    collect: (models: { [Name in keyof Schema]: ModelWrites<ByModel<Schema>[Name]> }) => unknown,
    options?: Omit<WriteOptions, 'consistency'>,
  ) => Promise<readonly Untyped[]>;
};
