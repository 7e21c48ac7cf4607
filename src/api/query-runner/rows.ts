import { StoreError } from '../../base/errors.ts';
import type { Field, RecordShape } from '../../data/models/model.ts';
import type { Row } from '../../data/queries/matches.ts';
import { detached } from '../../base/runtime/detached.ts';
import { currentVersion } from '../../data/service/entry.ts';
import type { Entry } from '../../data/service/store.ts';
import { elementsOf } from '../../replication/indexing/terms.ts';
import { decodeValues, Misfit } from './decode-values.ts';
import { toValues } from './record.ts';

/**
 * Returns the version of a record that its client sees. If it does not fit the model, each field counts as an index
 * would list it, so the record keeps its place in lists and counts, and shows its error there.
 */
export function toRow(shape: RecordShape, entry: Entry): Row {
  // Sorts and counts keep IDs, and a key is cut from the same text as its value.
  const id = detached(entry.key);
  const version = currentVersion(entry) ?? entry.live[0];
  if (!version) return { id, values: {} };
  const values = toValues(shape, entry, version);
  if (!(values instanceof StoreError)) return { id, values };
  const text = version.value ?? 'null';
  const fields = shape.fields.map((field) => [field.name, salvage(shape, field, text)] as const);
  return { id, values: Object.fromEntries(fields) };
}

function salvage(shape: RecordShape, field: Field, text: string): unknown {
  try {
    return decodeValues({ ...shape, fields: [field] }, text)[field.name];
  } catch (error) {
    if (!(error instanceof Misfit)) throw error;
  }
  const stored = (JSON.parse(text) as Row['values'] | null)?.[field.name];
  const isScalar = (value: unknown): boolean => /^(string|number|boolean)$/.test(typeof value);
  if (field.type.kind === 'list') return elementsOf(stored)?.filter(isScalar) ?? null;
  return isScalar(stored) ? stored : null;
}
