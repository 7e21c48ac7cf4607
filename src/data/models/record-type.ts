import { date, dateTime, dyn, type Type } from '../rules/cel/static-type.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import type { Field, FieldType, RecordShape, ScalarName } from './model.ts';
import { readingOf } from './stored-forms.ts';

/** Int and Float are doubles, as in all JSON that rules read. */
const scalars: Readonly<Record<ScalarName, Type>> = {
  ID: { kind: 'string' },
  String: { kind: 'string' },
  Int: { kind: 'double' },
  Float: { kind: 'double' },
  Boolean: { kind: 'bool' },
  DateTime: dateTime,
  JSON: dyn,
  Date: date,
  Decimal: { kind: 'decimal' },
  BigInt: { kind: 'decimal' },
};

/** Returns the type that a model's records have in rules. It is optional, because `value` is null in CREATE. */
export const recordTypeOf = memoize((shape: RecordShape): Type => {
  const objects = new Map<string, Type>();
  const objectType = (name: string, fields: readonly Field[]): Type => {
    const entries = fields.map(({ name: field, type, isRequired, defaultValue }) => {
      const presence = presenceOf(isRequired);
      return [field, { ...typeOf(type), presence, defaultValue }] as const;
    });
    const object: Type = {
      kind: 'map',
      name,
      fields: new Map(entries),
      showsDefaults: shape.showsDefaults,
    };
    objects.set(name, object);
    return object;
  };
  const typeOf = (type: FieldType): Type => {
    if (type.kind === 'list') {
      const item = { ...typeOf(type.item), presence: presenceOf(type.isItemRequired) };
      return { kind: 'list', name: `[${item.name ?? ''}${type.isItemRequired ? '!' : ''}]`, item };
    }
    const { name } = type;
    if (type.kind === 'scalar') return { ...scalars[type.name], name, reading: readingOf(type) };
    if (type.kind === 'enum') return { kind: 'string', name, values: shape.enums[name] ?? [] };
    return objects.get(name) ?? objectType(name, shape.objects[name] ?? []);
  };
  return { ...objectType(shape.name, shape.fields), presence: 'optional' };
});

function presenceOf(isRequired: boolean): 'required' | 'optional' {
  return isRequired ? 'required' : 'optional';
}
