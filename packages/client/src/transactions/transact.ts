import type { ApolloClient } from '@apollo/client';
import { randomId } from '../random-id.ts';
import type { EntryKey } from '../keys/documents.ts';
import { withPointers } from '../sync/json.ts';
import { commit } from './commit.ts';
import { Connection, type RequestOptions } from './connection.ts';
import {
  snapshotQuery,
  type SnapshotNode,
  type TransactionWrite,
  type TransactRequest,
} from './documents.ts';
import { parseExact, stringifyExact } from '../exact-json.ts';

export interface SnapshotEntry<Value = unknown> extends EntryKey {
  readonly exists: boolean;
  /** Undefined if the key does not exist or is in conflict. */
  readonly value: Value | undefined;
  readonly inConflict: boolean;
  /** Pass it as `expect: { context }` to check that the key has not been written since. */
  readonly context: string;
  readonly expiresAt: string | null;
}

export interface TransactResult<Value = unknown> {
  readonly applied: boolean;
  /** The keys whose checks failed. Empty if the transaction was applied. */
  readonly failed: readonly EntryKey[];
  /** The written keys, followed by those that were only checked. */
  readonly entries: readonly SnapshotEntry<Value>[];
  /** The ID that the transaction's change events carry. Undefined unless it was applied. */
  readonly transactionId: string | undefined;
}

/**
 * Applies all writes if all checks hold, and otherwise none. It resends the request with the same idempotency key after
 * a lost response, and is never queued offline.
 *
 * @example
 * const { applied } = await transact(client, {
 *   checks: [{ keyspace: 'names', key: 'ada', expect: { absent: true } }],
 *   writes: [{ put: { keyspace: 'names', key: 'ada', value: 'user-1' } }],
 * });
 */
export async function transact<Value = unknown>(
  client: ApolloClient,
  request: TransactRequest,
  options: RequestOptions = {},
): Promise<TransactResult<Value>> {
  const complete = completeRequest(request);
  const { data, exact = data } = await commit(await Connection.open(client, options), complete);
  const payload = exact.transact;
  return {
    applied: payload.applied,
    failed: payload.failed.map(keyOf),
    entries: payload.entries.map(toEntry<Value>),
    transactionId: payload.transactionId ?? undefined,
  };
}

/**
 * Reads keys as they all were at one moment, without the cache or pending writes.
 *
 * @example
 * const [ada, bob] = await snapshot(client, ['ada', 'bob'].map((key) => ({ keyspace: 'accounts', key })));
 */
export async function snapshot<Value = unknown>(
  client: ApolloClient,
  keys: readonly EntryKey[],
  { signal }: Pick<RequestOptions, 'signal'> = {},
): Promise<SnapshotEntry<Value>[]> {
  if (keys.length === 0) return [];
  const connection = await Connection.open(client, { signal });
  const { data, exact = data } = await connection.request(snapshotQuery, { keys: keys.map(keyOf) });
  return exact.snapshot.entries.map(toEntry<Value>);
}

/** Fills in the defaults, and copies the request so that every attempt sends the same one. */
export function completeRequest(request: TransactRequest): Required<TransactRequest> {
  const { checks = [], writes = [], idempotencyKey = randomId(), ...unknown } = request;
  const [name] = Object.keys(unknown);
  // A misspelled `checks` would otherwise make the writes unconditional.
  if (name !== undefined)
    throw new TypeError(
      `A transaction has no member "${name}". Expected checks, writes or idempotencyKey.`,
    );
  const text = stringifyExact({ checks, writes: writes.map(toArgument), idempotencyKey });
  return parseExact(text) as Required<TransactRequest>;
}

function toArgument(write: TransactionWrite): object {
  if (!('update' in write)) return write;
  return { ...write, update: { ...write.update, changes: withPointers(write.update.changes) } };
}

export function keyOf({ keyspace, key }: EntryKey): EntryKey {
  return { keyspace, key };
}

function toEntry<Value>({ keyspace, key, current }: SnapshotNode): SnapshotEntry<Value> {
  const { exists, inConflict, context, expiresAt } = current;
  const value = (current.value ?? undefined) as Value | undefined;
  return { keyspace, key, exists, value, inConflict, context, expiresAt };
}
