import type { Edit } from '../../../../replication/merging/edit.ts';
import { canonicalDecimal } from '../../../../base/json/decimal.ts';
import { objectText } from '../../../../base/json/tree.ts';
import { isDecimalType } from '../../../../data/models/exact-scalars.ts';
import type { Field, FieldType, RecordShape } from '../../../../data/models/model.ts';
import { memberOf, type Members } from '../../../../data/models/validation/misfit.ts';
import { stringifyLeaf } from '../../../../base/json/raw.ts';
import { creationDefault, toStoredLeaf } from '../../../../data/models/stored-forms.ts';

/** Returns the JSON text of a new record, with its defaults. The same input always gives the same text. */
export function encodeRecord(shape: RecordShape, input: Members): string {
  const members = shape.fields.flatMap((field) => {
    // With a derived ID, a stored default could replace the value of a concurrent upsert.
    if (shape.derivedFrom && memberOf(input, field.name) === undefined) return [];
    const text = encodeMember(shape, field, input);
    return text === undefined ? [] : [[field.name, text] as const];
  });
  return objectText(members);
}

/** Returns the edits for the fields that an update names. */
export function encodeEdits(shape: RecordShape, input: Members): readonly Edit[] {
  return shape.fields.flatMap((field) => {
    const value = memberOf(input, field.name);
    return value === undefined ? [] : editsOf(shape, field, value);
  });
}

interface RelativeInput {
  readonly increment?: number;
  readonly add?: readonly unknown[] | null;
  readonly remove?: readonly unknown[] | null;
}

/** Null is stored, because a missing member would be read as the field's default. */
function editsOf(shape: RecordShape, { name, type, merge }: Field, value: unknown): Edit[] {
  const path = `/${name}`;
  if (merge === undefined || value === null)
    return [{ kind: 'set', path, value: encodeValue(shape, type, value) }];
  const { increment, add, remove } = value as RelativeInput;
  if (merge === 'counter') return [{ kind: 'increment', path, value: String(increment) }];
  const edits = (kind: Edit['kind'], items: RelativeInput['add']): Edit[] =>
    toElements(type, items ?? []).map((item) => ({
      kind,
      path,
      value: stringifyLeaf(toStoredLeaf(type, item)),
    }));
  return [...edits('remove', remove), ...edits('add', add)];
}

function encodeMember(shape: RecordShape, field: Field, input: Members): string | undefined {
  const value = memberOf(input, field.name);
  if (value === undefined) return creationDefault(field);
  const isSet = field.merge === 'set' && Array.isArray(value);
  return encodeValue(
    shape,
    field.type,
    isSet ? [...new Set(toElements(field.type, value))] : value,
  );
}

/** A set compares its elements as text, so it stores decimals without trailing zeros. */
function toElements(type: FieldType, items: readonly unknown[]): readonly unknown[] {
  return isDecimalType(type) ? (items as readonly string[]).map(canonicalDecimal) : items;
}

function encodeValue(shape: RecordShape, type: FieldType, value: unknown): string {
  if (value === null) return 'null';
  if (type.kind === 'list') {
    const items = (value as unknown[]).map((item) => encodeValue(shape, type.item, item));
    return `[${items.join(',')}]`;
  }
  if (type.kind !== 'object') return stringifyLeaf(toStoredLeaf(type, value));
  // Every member is written, so that of two concurrent objects the later one wins whole instead of mixing.
  const members = (shape.objects[type.name] ?? []).map(
    (field) => [field.name, encodeMember(shape, field, value as Members) ?? 'null'] as const,
  );
  return objectText(members);
}
