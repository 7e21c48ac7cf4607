/** Applies the creation of a `@generated` ID at most once. See docs/internals/access-rules.md. */
import { withArticle } from '../../../base/runtime/plural.ts';
import {
  pastOf,
  visibleVersions,
  type Cell,
  type Sibling,
} from '../../../replication/causality/cell.ts';
import { covers } from '../../../replication/causality/version-vector.ts';
import { parseTransactionWriteId } from '../../../replication/causality/write-id.ts';
import { badInput, StoreError } from '../../../base/errors.ts';
import { findChanged } from '../../../base/json/equal.ts';
import { creationDot } from '../../../replication/merging/document.ts';
import { fixedFieldsOf } from '../../models/protected-fields.ts';
import { toEntry } from '../entry.ts';
import { existsError, recordName, type RecordRef } from '../records/record-errors.ts';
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
 * been deleted since, and CONFLICT if an import has given the ID to another record or has begun to.
 *
 * Throws BAD_USER_INPUT if the creation is so old that the tombstone of an earlier attempt may have been purged.
 */
export function findEarlierCreation(
  write: PreparedWrite,
  cell: Cell,
): 'repeated' | StoreError | undefined {
  const { keyspace, key, record, change } = write;
  if (!record || !createsGenerated(record)) return undefined;
  const versions = visibleVersions(cell);
  if (versions.length === 0) {
    checkAge(write);
    return undefined;
  }
  if (change.merging && covers(pastOf(cell), creationDot)) return 'repeated';
  const ref = { keyspace: keyspace.name, key: key.ref.key };
  if (versions.every(({ writeId, value }) => value === null && isReuseMarker(writeId)))
    return unfinishedImportError(ref);
  // An expired record counts, as a gateway whose clock is behind still sees it.
  const { live } = toEntry(keyspace, ref.key, { cell, nowMs: 0 });
  // Only a document's context shows whether a deleted record came from this creation.
  if (live.length === 0 && !change.merging) return 'repeated';
  // An import may have brought this very record back.
  const isSame = ({ value }: Sibling): boolean =>
    !!value && !!change.value && !findChanged(fixedFieldsOf(record.shape), value, change.value);
  return live.some(isSame) ? 'repeated' : existsError(ref);
}

function unfinishedImportError(ref: RecordRef): StoreError {
  const message = `Cannot create ${recordName(ref)}: an import of a record with this ID has not finished. Run the import again, or use a new idempotencyKey, which gives another ID.`;
  return new StoreError('CONFLICT', message, { ...ref });
}

function checkAge({ keyspace, record, startedUs }: PreparedWrite): void {
  const { keyTimeMs = Infinity } = record ?? {};
  if (startedUs / 1_000 - keyTimeMs <= maxCreationAgeMs) return;
  throw badInput(
    `Cannot create ${withArticle(keyspace.name)}: its idempotencyKey dates from ${new Date(keyTimeMs).toISOString()} (limit ${maxCreationAgeDays} days ago), so an earlier attempt may have created a record that has been deleted since. To create it anyway, use a new idempotencyKey. If the key is new, correct the client's clock.`,
    'idempotencyKey',
  );
}

/**
 * Returns whether the write is the deletion that an older gateway stores before it imports a record. A transaction's ID
 * can end in 16 digits too.
 */
export function isReuseMarker(writeId: string): boolean {
  return /-\d{16}$/.test(writeId) && !parseTransactionWriteId(writeId);
}
