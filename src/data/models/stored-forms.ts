/**
 * A value keeps its *stored form* when a push changes its field's type, as a field keeps its stored name. Each value has
 * only one, so sets, fixed fields and retries can still compare stored text. See docs/internals/schema-pushes.md.
 */
import { convert, type Conversion } from '../../base/json/conversions.ts';
import { elementTexts, memberTexts } from '../../base/json/source.ts';
import { objectText } from '../../base/json/tree.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import { namedTypeOf } from './field-types.ts';
import type { Field, FieldType, RecordShape, ScalarName } from './model.ts';

/** The scalars that can take over each other's values, and the form that each gives them. */
export const spellings: Readonly<Partial<Record<ScalarName, Conversion>>> = {
  Int: 'number',
  Float: 'number',
  BigInt: 'digits',
  Decimal: 'digits',
  String: 'digits',
  DateTime: 'time',
  Date: 'date',
};

export const opposites = {
  number: 'digits',
  digits: 'number',
  time: 'date',
  date: 'time',
} as const;

/** Returns the conversion to a type's values from those of its former types, if any has another form. */
export function conversionOf(type: FieldType): Conversion | undefined {
  const named = namedTypeOf(type);
  if (named.kind !== 'scalar' || !named.formerTypes) return undefined;
  const own = spellings[named.name];
  return named.formerTypes.some((name) => spellings[name] !== own) ? own : undefined;
}

/** Returns the conversion from a scalar's stored form to its value, if the two differ. */
export function readingOf(type: FieldType): 'digits' | 'date' | undefined {
  const conversion = conversionOf(type);
  return conversion === 'digits' || conversion === 'date' ? conversion : undefined;
}

export function storedValuesOf(type: FieldType): Readonly<Record<string, string>> | undefined {
  const named = namedTypeOf(type);
  return named.kind === 'enum' ? named.storedValues : undefined;
}

/** Converts one scalar or enum value from its form in the API. A stored form stays as it is, and so does a misfit. */
export function toStoredLeaf(type: FieldType, value: unknown): unknown {
  const [names, reading] = [storedValuesOf(type), readingOf(type)];
  if (names && typeof value === 'string' && Object.hasOwn(names, value)) return names[value];
  return reading ? convert(opposites[reading], convert(reading, value)) : value;
}

/** The opposite of `toStoredLeaf`. */
export function toCurrentLeaf(type: FieldType, value: unknown): unknown {
  const names = Object.entries(storedValuesOf(type) ?? {});
  return names.find(([, stored]) => stored === value)?.[0] ?? convert(readingOf(type), value);
}

export function allFieldsOf({ fields, objects }: RecordShape): readonly Field[] {
  return [fields, ...Object.values(objects)].flat();
}

const differs = (type: FieldType) => (readingOf(type) ?? storedValuesOf(type)) !== undefined;

export const hasStoredForms = memoize((shape: RecordShape) =>
  allFieldsOf(shape).some(({ type }) => differs(type)),
);

/** Replaces the text of each value whose type has a stored form. Without a `type`, `json` is a whole record. */
export function mapStoredForms(
  shape: RecordShape,
  map: (type: FieldType, json: string) => string,
  json: string,
  type: FieldType = { kind: 'object', name: shape.name },
): string {
  if (!hasStoredForms(shape)) return json;
  if (namedTypeOf(type).kind !== 'object' && !differs(type)) return json;
  const text = json.trim();
  if (type.kind === 'list') {
    const mapItem = (item: string) => mapStoredForms(shape, map, item, type.item);
    // An edit or an index argument names one element.
    return text.startsWith('[') ? `[${elementTexts(text).map(mapItem).join(',')}]` : mapItem(text);
  }
  if (type.kind !== 'object') return map(type, text);
  if (!text.startsWith('{')) return json;
  const fields = shape.objects[type.name] ?? shape.fields;
  return objectText(
    [...memberTexts(text)].map(([name, member]) => {
      const field = fields.find((one) => one.name === name);
      return [name, field ? mapStoredForms(shape, map, member, field.type) : member];
    }),
  );
}

function textConverter(convertLeaf: typeof toStoredLeaf) {
  const map = (type: FieldType, json: string): string => {
    const value: unknown = JSON.parse(json);
    const converted = convertLeaf(type, value);
    return converted === value ? json : JSON.stringify(converted);
  };
  return (shape: RecordShape, json: string, type?: FieldType): string =>
    mapStoredForms(shape, map, json, type);
}

/** Both convert the JSON text of a record, or of a value of `type`. Applying one twice changes nothing. */
export const toStoredForm = textConverter(toStoredLeaf);
export const toCurrentForm = textConverter(toCurrentLeaf);

/** Returns the JSON text that a creation stores if its input lacks the field. */
export function creationDefault({ newDefault, defaultValue }: Field): string | undefined {
  return newDefault ?? defaultValue;
}

/** Reports whether a release that knows no changes of types, enum values and defaults would misread the field. */
export function hasHistory({ type, newDefault }: Field): boolean {
  return (conversionOf(type) ?? storedValuesOf(type) ?? newDefault) !== undefined;
}
