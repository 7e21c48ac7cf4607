/** Keeps all versions under a `@generated` ID to one record at a time. See docs/internals/access-rules.md. */
import { pastOf, visibleVersions, type Cell } from '../../causality/cell.ts';
import { covers, includes } from '../../causality/version-vector.ts';
import { parseTransactionWriteId } from '../../causality/write-id.ts';
import { findChanged } from '../../json/equal.ts';
import { creationDot } from '../../merging/document.ts';
import { fixedFieldsOf, hasGeneratedForm } from '../../models/protected-fields.ts';
import { toEntry } from '../entry.ts';
import { createsGenerated } from '../records/record-write.ts';
import type { Entry } from '../store.ts';
import type { PreparedWrite } from './prepared-write.ts';

/**
 * For a creation with a `@generated` ID, returns `repeated` if an earlier attempt was applied, even if the record has
 * been deleted since, and `taken` if an import has given the ID to another record or has begun to.
 */
export function findEarlierCreation(
  write: PreparedWrite,
  cell: Cell,
): 'repeated' | 'taken' | undefined {
  const { record, change } = write;
  if (!record || !createsGenerated(record) || visibleVersions(cell).length === 0) return undefined;
  if (!change.merging || covers(pastOf(cell), creationDot)) return 'repeated';
  // An import may have brought this very record back.
  const stored = storedValue(write, cell);
  const isSame =
    stored && change.value && !findChanged(fixedFieldsOf(record.shape), stored, change.value);
  return isSame ? 'repeated' : 'taken';
}

/** Returns the record even if it has expired, as a gateway whose clock is behind still sees it. */
function storedValue({ keyspace, key }: PreparedWrite, cell: Cell): string | undefined {
  return toEntry(keyspace, key.ref.key, { cell, nowMs: 0 }).live[0]?.value ?? undefined;
}

/**
 * Returns what a write must do before it may create a record under a chosen ID, or undefined if it may.
 *
 * A majority can miss a creation at a weaker level. A replica without a deletion could also accept a repeat of the ID's
 * first creation, or an edit by the former owner, which would merge into the new record. So every replica must first
 * hold a deletion, which is a new one because an old one can be purged at any time.
 */
export function stepBeforeReuse(
  write: PreparedWrite,
  { cell, live }: Entry,
): 'delete' | 'readEverywhere' | undefined {
  if (live.length > 0 || write.isSameRecord || !mayReuseId(write, cell)) return undefined;
  const { onAllReplicas, startedUs } = write;
  const isEverywhere = onAllReplicas !== undefined && includes(pastOf(onAllReplicas), pastOf(cell));
  // The deletion would remove an expired record, whose expiry a replica outside the majority may have postponed.
  if (storedValue(write, cell) !== undefined) return isEverywhere ? 'delete' : 'readEverywhere';
  const isDeleted = visibleVersions(cell).some(
    ({ value, writtenAtUs }) => value === null && writtenAtUs >= startedUs,
  );
  if (!isDeleted) return 'delete';
  return isEverywhere ? undefined : 'readEverywhere';
}

/** Returns the ID of a deletion that `stepBeforeReuse` asks for. Versions replace each other by ID, so each needs its own. */
export function reuseMarkerId(writeId: string, stampUs: number): string {
  return `${writeId}-${stampUs}`;
}

/** Returns whether the write only prepared an ID for a creation. A transaction's ID can end in 16 digits too. */
export function isReuseMarker(writeId: string): boolean {
  return /-\d{16}$/.test(writeId) && !parseTransactionWriteId(writeId);
}

function mayReuseId({ keyspace, key, protection, record }: PreparedWrite, cell: Cell): boolean {
  if (!protection || createsGenerated(record)) return false;
  const { isGenerated = false, fields } = protection.shape;
  if (keyspace.minimumWriteLevel === 'LINEARIZABLE') return false;
  if (!fields.some(({ isImmutable }) => isImmutable)) return false;
  // The form of an ID counts even after a push has removed the directive.
  return hasGeneratedForm(key.ref.key) || (isGenerated && visibleVersions(cell).length > 0);
}
