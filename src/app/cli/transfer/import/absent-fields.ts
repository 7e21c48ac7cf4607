/** Lets a row update only the fields that it has, as an SQL upsert does. */
import { sameJson } from '../../../../base/json/equal.ts';
import { memberTexts } from '../../../../base/json/source.ts';
import { objectText } from '../../../../base/json/tree.ts';
import { memberName } from '../../../../data/models/aliases.ts';
import type { Field, RecordShape } from '../../../../data/models/model.ts';
import { FileError } from '../decode.ts';
import { excerpt, type FieldPath, type Row } from '../row.ts';
import { withoutStrayMembers } from '../typed/stray-members.ts';

/** Sets `keptFields` on each row of a table. */
export async function* markAbsentFields(
  rows: AsyncIterable<Row>,
  shape: RecordShape,
): AsyncGenerator<Row, void, void> {
  // Rows with the same columns or members share their `namedFields`.
  const known = new WeakMap<readonly FieldPath[], readonly FieldPath[]>();
  const absentOf = (named: readonly FieldPath[]): readonly FieldPath[] => {
    const absent = known.get(named) ?? findAbsent(shape, named, shape.fields, []);
    known.set(named, absent);
    return absent;
  };
  for await (const row of rows) {
    const keptFields = row.namedFields && absentOf(row.namedFields);
    yield keptFields?.length ? { ...row, keptFields } : row;
  }
}

function findAbsent(
  shape: RecordShape,
  allNamed: readonly FieldPath[],
  fields: readonly Field[],
  parent: FieldPath,
): readonly FieldPath[] {
  return fields.flatMap((field) => {
    const path = [...parent, field];
    const named = allNamed.filter((other) => startsWith(other, path));
    // The gateway carries over the fields that it sets.
    if (named.length === 0) return field.setTo ? [] : [path];
    if (field.type.kind !== 'object' || named.some(({ length }) => length === path.length))
      return [];
    return findAbsent(shape, named, shape.objects[field.type.name] ?? [], path);
  });
}

function startsWith(path: FieldPath, prefix: FieldPath): boolean {
  return prefix.every((field, index) => field === path[index]);
}

/** Returns a row with the stored values of its `keptFields`. Throws if the stored versions disagree about them. */
export function withKeptFields<T extends Row>(
  row: T,
  stored: readonly { readonly json: string }[],
  shape: RecordShape | undefined,
): T {
  const { keptFields, versions } = row;
  const [given] = versions;
  if (!shape || !keptFields || given === undefined) return row;
  const [first, ...others] = stored.map(({ json }) => {
    const record = withoutStrayMembers(shape, json.trim());
    return keptFields.reduce((merged, path) => keep(merged, record, path), given);
  });
  if (first === undefined) return row;
  if (others.every((other) => sameJson(first, other))) return { ...row, versions: [first] };
  throw new FileError(
    row.line,
    `key ${excerpt(row.key)} is in conflict, and its versions differ in a field that the row lacks. Resolve the conflict, or add the field`,
  );
}

/** Copies the value at a path from `stored` into `given`, if it has one. */
function keep(given: string, stored: string, [field, ...rest]: FieldPath): string {
  if (!field) return stored;
  const name = memberName(field);
  // `given` has the default of a new record, but a missing member reads as the earlier one.
  const implied = field.newDefault === undefined ? undefined : (field.defaultValue ?? 'null');
  const storedMember = stored.startsWith('{')
    ? (memberTexts(stored).get(name) ?? implied)
    : undefined;
  if (storedMember === undefined || (given === 'null' && storedMember === 'null')) return given;
  const members = new Map(given === 'null' ? [] : memberTexts(given));
  const givenMember = members.get(name) ?? 'null';
  const kept = keep(givenMember, storedMember, rest);
  return rest.length > 0 && kept === givenMember ? given : objectText(members.set(name, kept));
}
