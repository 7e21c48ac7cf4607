import type { Field, RecordShape } from '../../../../data/models/model.ts';
import { looseName } from '../columns.ts';
import { currentName, type LabeledField } from '../../../../data/models/current-names.ts';
import type { FieldPath } from '../row.ts';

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

/** A renamed field also matches by its aliases and its stored name, unless another field now has that name. */
export function matchFields(fields: readonly Field[], name: string): readonly Field[] {
  const current = matchName(fields, name, currentName);
  if (current.length > 0) return current;
  return fields.filter((field) => matchName(namesOf(field), name, (one) => one).length > 0);
}

function namesOf({ apiNames = [], name }: LabeledField): readonly string[] {
  return [...apiNames, name];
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
    const prefix = namesOf(field)
      .map(looseName)
      .find((one) => one !== '' && loose.startsWith(one));
    if (field.type.kind !== 'object' || prefix === undefined) return [];
    const inner = { fields: objects[field.type.name] ?? [], objects };
    return matchPaths(inner, loose.slice(prefix.length)).map((path) => [field, ...path]);
  });
}

export function printPath(path: FieldPath): string {
  return path.map(currentName).join('.');
}
