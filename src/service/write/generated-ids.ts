/** Applies the creation of a `@generated` ID at most once. See docs/internals/access-rules.md. */
import { pastOf, visibleVersions, type Cell } from '../../causality/cell.ts';
import { covers } from '../../causality/version-vector.ts';
import { parseTransactionWriteId } from '../../causality/write-id.ts';
import { badInput } from '../../errors.ts';
import { findChanged } from '../../json/equal.ts';
import { creationDot } from '../../merging/document.ts';
import { fixedFieldsOf } from '../../models/protected-fields.ts';
import { toEntry } from '../entry.ts';
import { createsGenerated } from '../records/record-write.ts';
import type { PreparedWrite } from './prepared-write.ts';

/**
 * How long a creation can wait before it is sent, as in the outbox of a device that is offline. Only a record's
 * tombstone tells a repeat from a first attempt, so a model with `@generated` IDs keeps tombstones this much longer.
 */
const maxCreationAgeDays = 30;
export const maxCreationAgeMs = maxCreationAgeDays * 86_400_000;

/**
 * For a creation with a `@generated` ID, returns `repeated` if an earlier attempt was applied, even if the record has
 * been deleted since, and `taken` if an import has given the ID to another record.
 *
 * Throws BAD_USER_INPUT if the creation is so old that the tombstone of an earlier attempt may have been purged.
 */
export function findEarlierCreation(
  write: PreparedWrite,
  cell: Cell,
): 'repeated' | 'taken' | undefined {
  const { record, change } = write;
  if (!record || !createsGenerated(record)) return undefined;
  if (visibleVersions(cell).length === 0) {
    checkAge(write);
    return undefined;
  }
  if (!change.merging || covers(pastOf(cell), creationDot)) return 'repeated';
  // An import may have brought this very record back.
  const stored = storedValue(write, cell);
  const isSame =
    stored && change.value && !findChanged(fixedFieldsOf(record.shape), stored, change.value);
  return isSame ? 'repeated' : 'taken';
}

function checkAge({ keyspace, record, startedUs }: PreparedWrite): void {
  const { keyTimeMs = Infinity } = record ?? {};
  if (startedUs / 1_000 - keyTimeMs <= maxCreationAgeMs) return;
  throw badInput(
    `Cannot create a ${keyspace.name}: its idempotencyKey dates from ${new Date(keyTimeMs).toISOString()} (limit ${maxCreationAgeDays} days ago), so an earlier attempt may have created a record that has been deleted since. To create it anyway, use a new idempotencyKey. If the key is new, correct the client's clock.`,
    'idempotencyKey',
  );
}

/** Returns the record even if it has expired, as a gateway whose clock is behind still sees it. */
function storedValue({ keyspace, key }: PreparedWrite, cell: Cell): string | undefined {
  return toEntry(keyspace, key.ref.key, { cell, nowMs: 0 }).live[0]?.value ?? undefined;
}

/**
 * Returns whether the write is the deletion that an older gateway stores before it imports a record. A transaction's ID
 * can end in 16 digits too.
 */
export function isReuseMarker(writeId: string): boolean {
  return /-\d{16}$/.test(writeId) && !parseTransactionWriteId(writeId);
}
