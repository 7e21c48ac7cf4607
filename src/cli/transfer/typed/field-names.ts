import type { Field, RecordShape } from '../../../models/model.ts';
import { looseName } from '../columns.ts';

/** A field, after the embedded objects that contain it. */
export type FieldPath = readonly Field[];

/** Returns the items with this name, or else those that differ from it only in letter case and punctuation. */
export function matchName<T>(
  items: readonly T[],
  name: string,
  nameOf: (item: T) => string,
): readonly T[] {
  const exact = items.filter((item) => nameOf(item) === name);
  if (exact.length > 0) return exact;
  const loose = looseName(name);
  return loose === '' ? [] : items.filter((item) => looseName(nameOf(item)) === loose);
}

export function matchFields(fields: readonly Field[], name: string): readonly Field[] {
  return matchName(fields, name, (field) => field.name);
}

/** Returns the fields that a column can mean. `address.city` and `address_city` reach into an embedded object. */
export function matchPaths(
  { fields, objects }: Pick<RecordShape, 'fields' | 'objects'>,
  name: string,
): readonly FieldPath[] {
  const direct = matchFields(fields, name);
  if (direct.length > 0) return direct.map((field) => [field]);
  const loose = looseName(name);
  return fields.flatMap((field) => {
    const prefix = looseName(field.name);
    if (field.type.kind !== 'object' || prefix === '' || !loose.startsWith(prefix)) return [];
    const inner = { fields: objects[field.type.name] ?? [], objects };
    return matchPaths(inner, loose.slice(prefix.length)).map((path) => [field, ...path]);
  });
}

export function printPath(path: FieldPath): string {
  return path.map(({ name }) => name).join('.');
}

/** Returns the member of a stored record that holds a field. */
export function memberName({ name }: Field): string {
  return name;
}
