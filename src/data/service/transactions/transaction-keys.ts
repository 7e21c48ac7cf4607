import { badInput } from '../../../base/errors.ts';
import { checkWriteOptions } from '../request/validation.ts';
import { checkKey } from '../../metadata/keyspaces/key-checks.ts';
import type { KeyRef, TransactArguments, TransactionCheck, TransactionWrite } from '../store.ts';
import { transactionLimits } from './transaction-api.ts';

/** A key of a transaction, with its check, its write, or both. */
export interface TransactionKey extends KeyRef {
  readonly check?: TransactionCheck;
  readonly write?: TransactionWrite;
}

/**
 * Validates a transaction's arguments and groups them by key: first the writes, then the keys that are only checked.
 * Throws BAD_USER_INPUT.
 */
export function transactionKeys(args: TransactArguments): readonly TransactionKey[] {
  const { checks, writes } = args;
  checkKeyCount(writes.length, 'writes');
  checkKeyCount(checks.length, 'checks');
  checkWriteOptions(args);
  const keys = new Map<string, TransactionKey>();
  for (const write of writes) {
    checkWriteOptions(write);
    const { keyspace, key } = write;
    const name = nameOf(write, 'key');
    if (keys.has(name)) throw duplicateError(write, 'writes', 'Combine them into one write.');
    keys.set(name, { keyspace, key, write });
  }
  for (const check of checks) {
    const { keyspace, key } = check;
    const name = nameOf(check, 'key');
    const written = keys.get(name);
    if (written?.check) throw duplicateError(check, 'checks', 'Keep the strictest one.');
    keys.set(name, { keyspace, key, ...written, check });
  }
  if (keys.size === 0) throw badInput('A transaction needs at least one check or write.', 'writes');
  checkKeyCount(keys.size, 'writes');
  checkSize(args);
  return [...keys.values()];
}

export function checkKeyCount(count: number, field: string): void {
  const limit = transactionLimits.keys;
  if (count <= limit) return;
  const message =
    field === 'keys'
      ? `The snapshot has too many keys: ${count} (limit ${limit}). Read fewer, or use getMany if they need not be from one moment.`
      : `The transaction has too many keys: ${count} (limit ${limit}). Split it into smaller transactions, or use putMany if the writes need not be atomic.`;
  throw badInput(message, field, { limit, value: count });
}

/** A key cannot contain NUL, so the name is unambiguous. */
export function nameOf({ keyspace, key }: KeyRef, field: string): string {
  return `${checkKey(key, field)}\0${keyspace}`;
}

function duplicateError({ keyspace, key }: KeyRef, field: string, advice: string) {
  const value = key.slice(0, 64);
  const message = `The transaction has two ${field} of key ${JSON.stringify(value)} in keyspace ${JSON.stringify(keyspace.slice(0, 64))}. ${advice}`;
  return badInput(message, field, { value });
}

function checkSize({ checks, writes }: TransactArguments): void {
  const expected = checks.flatMap(({ expect }) => ('value' in expect ? [expect.value] : []));
  const texts = [...writes.flatMap(textsOf), ...expected];
  const bytes = texts.reduce((sum, text) => sum + Buffer.byteLength(text), 0);
  const limit = transactionLimits.bytes;
  if (bytes <= limit) return;
  const message = `The transaction is too large: ${bytes} bytes of values (limit ${limit}). Write large values under new keys first, and refer to them in the transaction.`;
  throw badInput(message, 'writes', { limit, value: bytes });
}

export function textsOf(write: TransactionWrite): readonly string[] {
  if (write.kind === 'update') return write.changes.flatMap(({ path, value }) => [path, value]);
  return write.kind === 'put' ? [write.value] : [];
}
