/** `Date`, `Decimal` and `BigInt`, which records store as strings. */
import {
  compareDecimals,
  maxDecimalDigits,
  parseDecimal,
  parseInteger,
} from '../../base/json/decimal.ts';
import { parseDateTime } from '../../base/runtime/date-time.ts';
import { namedTypeOf } from './field-types.ts';
import { exactScalarNames, type ExactScalarName, type FieldType } from './model.ts';
import type { RecordShape } from './model.ts';

export interface ExactScalar {
  /** Describes the stored form, after "must be". */
  readonly expected: string;
  /** Converts a string, or the text of a number, to the stored form. Returns undefined if it is invalid. */
  readonly parse: (text: string) => string | undefined;
}

export const exactScalars: Readonly<Record<ExactScalarName, ExactScalar>> = {
  Date: {
    expected: 'a date without a time, such as "2026-01-31"',
    parse: (text) => (parseDateTime(`${text}T00:00Z`) === undefined ? undefined : text),
  },
  Decimal: {
    expected: `a decimal number such as "-12.50", with at most ${maxDecimalDigits} digits on each side of the point`,
    parse: parseDecimal,
  },
  BigInt: {
    expected: `an integer such as "9007199254740993", with at most ${maxDecimalDigits} digits`,
    parse: parseInteger,
  },
};

export function isStoredForm(name: ExactScalarName, value: unknown): value is string {
  return typeof value === 'string' && exactScalars[name].parse(value) === value;
}

/** Compares two stored forms by value. */
export function compareExact(name: ExactScalarName, a: string, b: string): number {
  return name === 'Date' ? Number(a > b) - Number(a < b) : compareDecimals(a, b);
}

/** Returns the exact scalar of a type or of its elements. A schema's own type with such a name is not one. */
export function exactScalarOf(type: FieldType): ExactScalarName | undefined {
  const named = namedTypeOf(type);
  return named.kind === 'scalar' ? exactScalarNames.find((name) => name === named.name) : undefined;
}

/** Reports whether the strings of a type, or of its elements, compare as numbers. Dates sort correctly as text. */
export function isDecimalType(type: FieldType): boolean {
  const name = exactScalarOf(type);
  return name === 'Decimal' || name === 'BigInt';
}

/** Returns the exact scalars that the shapes use, also inside embedded types. */
export function exactScalarsIn(shapes: readonly RecordShape[]): readonly ExactScalarName[] {
  const fields = shapes.flatMap((shape) => [shape.fields, ...Object.values(shape.objects)].flat());
  const used = new Set(fields.map(({ type }) => exactScalarOf(type)));
  return exactScalarNames.filter((name) => used.has(name));
}
