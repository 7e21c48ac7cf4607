/** A user sees no member of a removed field, so where a page ends or a response is refused must not depend on one. */
import type { Sibling } from '../../../replication/causality/cell.ts';
import { valueBytes } from '../../../replication/coordinator/range/page-fill.ts';
import { declaredRecord } from '../../models/declared-members.ts';
import type { RecordShape } from '../../models/model.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import { omittedValue } from '../entry.ts';
import type { Entry, ResponseSizeMeter } from '../store.ts';
import { publicShapeOf } from '../../models/field-rules.ts';

type Stored = Pick<Entry, 'keyspace' | 'cell' | 'privateBytes'>;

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

/** Returns the part of `valueBytes` that a user does not see. Private fields are in it until the rules show them. */
export function hiddenBytesOf({ keyspace: { model }, cell, privateBytes = 0 }: Stored): number {
  let bytes = 0;
  const shown = model && publicShapeOf(model);
  if (shown) for (const version of cell.siblings) bytes += undeclaredBytes(shown, version) ?? 0;
  return Math.max(0, bytes - privateBytes);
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
