/** A user sees no member of a removed field, so where a page ends or a response is refused must not depend on one. */
import type { Sibling } from '../../../replication/causality/cell.ts';
import { valueBytes } from '../../../replication/coordinator/range/page-fill.ts';
import { declaredRecord } from '../../models/declared-members.ts';
import type { RecordShape } from '../../models/model.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import { omittedValue } from '../entry.ts';
import type { Entry, ResponseSizeMeter } from '../store.ts';

type Stored = Pick<Entry, 'keyspace' | 'cell'>;

/** The result for the last model, so that a cached version is examined once. */
const examined = memoize<Sibling, { model?: RecordShape; bytes?: number | undefined }>(() => ({}));

/** Returns the size of a version's members that the model does not declare, or undefined if it has none. */
export function undeclaredBytes(model: RecordShape, version: Sibling): number | undefined {
  const { value } = version;
  if (value === null || value === omittedValue) return undefined;
  const known = examined(version);
  if (known.model === model) return known.bytes;
  const declared = declaredRecord(model, value);
  const bytes =
    declared === value ? undefined : Buffer.byteLength(value) - Buffer.byteLength(declared);
  return Object.assign(known, { model, bytes }).bytes;
}

/** Returns the part of `valueBytes` that a user does not see. */
export function hiddenBytesOf({ keyspace: { model }, cell }: Stored): number {
  let bytes = 0;
  if (model) for (const version of cell.siblings) bytes += undeclaredBytes(model, version) ?? 0;
  return bytes;
}

export function shownBytesOf(entry: Stored): number {
  return valueBytes(entry.cell) - hiddenBytesOf(entry);
}

/** Counts entries toward the size of a response. Throws if it is too large. */
export function countEntries(meter: ResponseSizeMeter | undefined, ...entries: Stored[]): void {
  if (!meter) return;
  let [bytes, hiddenBytes] = [0, 0];
  for (const entry of entries) {
    bytes += valueBytes(entry.cell);
    if (meter.isForUser) hiddenBytes += hiddenBytesOf(entry);
  }
  meter.add(bytes - hiddenBytes, hiddenBytes);
}
