import { badInput, StoreError } from '../../../base/errors.ts';
import { visibleVersions, type Cell } from '../../../replication/causality/cell.ts';
import type { PreparedWrite } from './prepared-write.ts';

/**
 * Refuses a late retry of a creation if its key has been written, because the first attempt may have been applied and
 * deleted since. A cell is undefined if it was not read. Call this after the access rules have allowed the write.
 */
export function checkUnused(write: PreparedWrite, cell: Cell | undefined): StoreError | undefined {
  const { needsUnusedKey, record, keyspace, key } = write;
  // An update may follow the creation in the same mutation.
  if (!needsUnusedKey || record?.action === 'update') return undefined;
  if (!cell)
    return badInput(
      'A write to a key in "quorate.unused" needs an idempotencyKey.',
      'idempotencyKey',
    );
  if (visibleVersions(cell).length === 0) return undefined;
  return notRepeatedError({ keyspace: keyspace.name, key: key.ref.key }, 'its key has been used');
}

export function notRepeatedError(
  ref: { keyspace: string; key: string },
  reason: string,
): StoreError {
  return new StoreError(
    'CONFLICT',
    `This write is marked as a late retry, and ${reason}. It may have been applied, so it was not repeated. Check the current value before you write again.`,
    { ...ref, field: 'unused' },
  );
}
