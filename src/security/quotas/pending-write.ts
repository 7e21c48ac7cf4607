import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import type { KeyRef, TransactionWrite, WriteRequest } from '../../data/service/store.ts';
import { transactionLimits } from '../../data/service/transactions/transaction-api.ts';
import { writeOfItem } from '../../data/service/write/key-writes.ts';
import { indexBytesOfValue } from './index-size.ts';
import type { StorageSize } from './storage-usage.ts';

/** A write that has yet to pass the storage quotas. */
export interface PendingWrite extends KeyRef, Pick<TransactionWrite, 'record'> {
  readonly value: string;
  /** True if `value` holds the values of edits instead of a document. */
  readonly isEdit?: boolean;
}

export interface SizedWrite extends PendingWrite {
  /** The size of the value's index entries. 0 for an edit, whose entries are not known in advance. */
  readonly indexBytes: number;
}

/** Approximate metadata size of a version: dot, write id and timestamp. */
const versionOverheadBytes = 120;

/** Returns the values that a request stores, or undefined if the storage quotas do not apply. They limit no deletion. */
export function pendingWritesOf(request: WriteRequest): readonly PendingWrite[] | undefined {
  switch (request.kind) {
    case 'put':
    case 'update':
      return storedBy(request);
    case 'compareAndSet':
      return request.value === undefined ? undefined : [{ ...request, value: request.value }];
    case 'putMany':
      return request.items.flatMap((item) => storedBy(writeOfItem(request.keyspace, item)));
    case 'transact': {
      // The store refuses this many writes. Checking them here would cost reads and hide its error.
      if (request.writes.length > transactionLimits.keys) return undefined;
      const pending = request.writes.flatMap(storedBy);
      return pending.length > 0 ? pending : undefined;
    }
    case 'delete':
    case 'deleteMany':
    case 'deleteRange':
      return undefined;
  }
}

/** The values of edits are an upper bound on how much the document grows. */
function storedBy(write: TransactionWrite): PendingWrite[] {
  if (write.kind !== 'update') return write.kind === 'put' ? [write] : [];
  const { keyspace, key, changes, record } = write;
  return [
    { keyspace, key, record, value: changes.map((change) => change.value).join(''), isEdit: true },
  ];
}

/** Passes the quota on value size on to the store, because a merged document can be larger than the write. */
export function withSizeLimit<R extends WriteRequest>(
  request: R,
  maxDocumentBytes: number | undefined,
): R {
  if (maxDocumentBytes === undefined || request.kind === 'compareAndSet') return request;
  const limit = <Write extends object>(write: Write): Write => ({ ...write, maxDocumentBytes });
  if (request.kind === 'putMany') return { ...request, items: request.items.map(limit) };
  if (request.kind === 'transact') return { ...request, writes: request.writes.map(limit) };
  return limit(request);
}

/** `indexed` is the write's keyspace, if the size of its indexes is limited. */
export function withIndexBytes(write: PendingWrite, indexed: Keyspace | undefined): SizedWrite {
  const { key, value, isEdit = false } = write;
  return { ...write, indexBytes: indexed && !isEdit ? indexBytesOfValue(indexed, key, value) : 0 };
}

/** Returns the most that the writes can add, which is when none of their keys exists. */
export function growthOf(writes: readonly SizedWrite[]): StorageSize {
  let bytes = 0;
  for (const { key, value, indexBytes } of writes)
    bytes += Buffer.byteLength(key) + Buffer.byteLength(value) + versionOverheadBytes + indexBytes;
  // A typed update never creates its record.
  const creating = writes.filter(({ record }) => record?.action !== 'update');
  return { keys: new Set(creating.map(addressOf)).size, bytes };
}

/** A keyspace name cannot contain a slash. */
export function addressOf({ keyspace, key }: KeyRef): string {
  return `${keyspace}/${key}`;
}
