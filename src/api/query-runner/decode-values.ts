import { exactScalars, isStoredForm } from '../../data/models/exact-scalars.ts';
import type {
  ExactScalarName,
  Field,
  FieldType,
  RecordShape,
  ScalarName,
} from '../../data/models/model.ts';
import { parseDateTime } from '../../base/runtime/date-time.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import { elementSpans, memberSpans, rootSource, type JsonSource } from '../../base/json/source.ts';
import { RawJson } from '../../base/json/raw.ts';
import { convert } from '../../base/json/conversions.ts';
import { readingOf } from '../../data/models/stored-forms.ts';

/** The fields of a record or an embedded object, as GraphQL serializes them. Every field of the type is present, but an embedded object may inherit those that are not stored. */
export type Values = Readonly<Record<string, unknown>>;

/** A stored value that does not fit its type. The message continues a sentence whose subject is the field. */
export class Misfit extends Error {
  readonly path: (string | number)[] = [];
  /** The start of the message, which says nothing about the value. */
  readonly requirement: string;

  constructor(requirement: string, found: string) {
    super(`${requirement}, but is ${found}`);
    this.requirement = requirement;
  }
}

/** A parsed value. `source` locates its text, and is tracked only if the model has a JSON field. */
interface Stored {
  readonly value: unknown;
  readonly source: JsonSource | undefined;
}

/** Applies defaults, and ignores members that the model does not declare. The result is deeply frozen. Throws `Misfit`. */
export function decodeValues(shape: RecordShape, text: string): Values {
  return decodeObject(shape, shape.fields, parseStored(shape, text));
}

/** Checks a value of a scalar other than JSON, or of an enum, and returns it as a record has it. Throws `Misfit`. */
export function decodeLeaf(shape: RecordShape, type: FieldType, value: unknown): unknown {
  return decodeNullable(shape, { type, isRequired: true }, { value, source: undefined });
}

/** Estimates the memory of decoded values. A list of small objects takes many times the size of its text. */
export function decodedBytes(value: unknown): number {
  if (typeof value === 'string') return 24 + 2 * value.length;
  if (typeof value !== 'object' || value === null) return 16;
  let bytes = 64;
  for (const member of Array.isArray(value) ? value : Object.values(value))
    bytes += decodedBytes(member);
  return bytes;
}

const hasJsonFields = memoize(({ fields, objects }: RecordShape) =>
  [fields, ...Object.values(objects)].flat().some(({ type }) => isJson(type)),
);

function isJson(type: FieldType): boolean {
  return type.kind === 'list' ? isJson(type.item) : type.name === 'JSON';
}

function parseStored(shape: RecordShape, text: string): Stored {
  return { value: JSON.parse(text), source: hasJsonFields(shape) ? rootSource(text) : undefined };
}

/** An embedded type's fields by name, its required ones, and the values of the others if they are not stored. */
const blanksOf = memoize((shape: RecordShape) =>
  memoize((fields: readonly Field[]) => {
    const required = fields.filter((one) => one.isRequired && one.defaultValue === undefined);
    const optional = fields.filter((field) => !required.includes(field));
    const blank = { ...decodeObject(shape, optional, { value: {}, source: undefined }) };
    return { byName: new Map(fields.map((field) => [field.name, field])), required, blank };
  }),
);

/** A list of 80,000 empty objects fits in one record, so the work must not grow with the fields of their type. */
function decodeEmbedded(shape: RecordShape, fields: readonly Field[], stored: Stored): Values {
  const names =
    fields.length > maxDenseFields && isObject(stored.value) && Object.keys(stored.value);
  if (!names || 4 * names.length + maxDenseFields >= fields.length)
    return decodeObject(shape, fields, stored);
  const { byName, required, blank } = blanksOf(shape)(fields);
  const given = names.flatMap((name) => byName.get(name) ?? []);
  return decodeObject(
    shape,
    [...new Set([...required, ...given])],
    stored,
    Object.create(blank) as Record<string, unknown>,
  );
}

const maxDenseFields = 8;

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function decodeObject(
  shape: RecordShape,
  fields: readonly Field[],
  stored: Stored,
  values: Record<string, unknown> = {},
): Values {
  const { value, source } = stored;
  if (!isObject(value)) throw mismatch('an object', value);
  const spans = source && memberSpans(source.text, source.span);
  for (const field of fields) {
    const { name } = field;
    const span = spans?.get(name);
    try {
      values[name] = decodeField(shape, field, {
        value: Object.hasOwn(value, name) ? (value as Values)[name] : undefined,
        source: source && span && { text: source.text, span },
      });
    } catch (error) {
      throw within(name, error);
    }
  }
  return Object.freeze(values);
}

function decodeField(shape: RecordShape, field: Field, stored: Stored): unknown {
  const { type, isRequired, defaultValue } = field;
  // A required field can hold a null from when it was optional.
  const isMissing = stored.value === undefined || (isRequired && stored.value === null);
  const used = isMissing && defaultValue !== undefined ? parseStored(shape, defaultValue) : stored;
  return decodeNullable(shape, { type, isRequired }, used);
}

function decodeNullable(
  shape: RecordShape,
  { type, isRequired }: Pick<Field, 'type' | 'isRequired'>,
  stored: Stored,
): unknown {
  const { value } = stored;
  if (value === undefined || value === null) {
    if (!isRequired) return null;
    throw new Misfit('is required', value === null ? 'null' : 'missing');
  }
  switch (type.kind) {
    case 'scalar':
      return decodeScalar(type.name, convert(readingOf(type), value), stored.source);
    case 'enum':
      if (shape.enums[type.name]?.includes(value as string)) return value;
      throw mismatch(`a value of the enum ${type.name}`, value);
    case 'object':
      return decodeEmbedded(shape, shape.objects[type.name] ?? [], stored);
    case 'list':
      return Object.freeze(
        decodeList(shape, { type: type.item, isRequired: type.isItemRequired }, stored),
      );
  }
}

function decodeList(
  shape: RecordShape,
  item: Pick<Field, 'type' | 'isRequired'>,
  { value: list, source }: Stored,
): unknown[] {
  if (!Array.isArray(list)) throw mismatch('a list', list);
  const spans = source && elementSpans(source.text, source.span);
  return list.map((value: unknown, index) => {
    const span = spans?.[index];
    try {
      return decodeNullable(shape, item, {
        value,
        source: source && span && { text: source.text, span },
      });
    } catch (error) {
      throw within(index, error);
    }
  });
}

const isString = (value: unknown): boolean => typeof value === 'string';

const exact = (name: ExactScalarName) => ({
  expected: exactScalars[name].expected,
  fits: (value: unknown) => isStoredForm(name, value),
});

const plainScalars = {
  ID: { expected: 'a string', fits: isString },
  String: { expected: 'a string', fits: isString },
  Int: {
    expected: 'a 32-bit integer',
    fits: (value: unknown) => typeof value === 'number' && (value | 0) === value,
  },
  Float: { expected: 'a finite number', fits: Number.isFinite },
  Boolean: { expected: 'true or false', fits: (value: unknown) => typeof value === 'boolean' },
  Date: exact('Date'),
  Decimal: exact('Decimal'),
  BigInt: exact('BigInt'),
};

function decodeScalar(name: ScalarName, value: unknown, source: Stored['source']): unknown {
  if (name === 'JSON') {
    if (!source) throw new Error('the text of a JSON field was not located');
    return Object.freeze(new RawJson(source.text.slice(source.span.start, source.span.end)));
  }
  if (name === 'DateTime') {
    const timeMs = typeof value === 'string' ? parseDateTime(value) : undefined;
    if (timeMs === undefined) throw mismatch('an ISO 8601 date and time', value);
    return new Date(timeMs).toISOString();
  }
  const { expected, fits } = plainScalars[name];
  if (fits(value)) return value;
  throw mismatch(expected, value);
}

function mismatch(expected: string, value: unknown): Misfit {
  return new Misfit(`must be ${expected}`, describe(value));
}

function describe(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value.slice(0, 64));
  if (typeof value !== 'object' || value === null) return String(value);
  return Array.isArray(value) ? 'a list' : 'an object';
}

function within(step: string | number, error: unknown): unknown {
  if (error instanceof Misfit) error.path.unshift(step);
  return error;
}
