/** Handles `Decimal` and `BigInt` values, which are strings, as a gateway does. */
import { isExactNumber } from '../../exact-json.ts';
import { namedTypeOf, type FieldType } from './catalog.ts';

/** Reports whether a type, or its elements, compare as numbers. A schema's own enum can have one of these names. */
export function isDecimalType(type: FieldType): boolean {
  const { kind, name } = namedTypeOf(type);
  return kind === 'scalar' && (name === 'Decimal' || name === 'BigInt');
}

const number = /^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d{1,4}))?$/;

/** Returns the stored form of an input, which keeps its scale and has no exponent. An invalid input stays as it is. */
export function normalizeDecimal(input: unknown): unknown {
  const text = isExactNumber(input) ? input.rawJSON : input;
  if (typeof text !== 'string' && typeof text !== 'number') return input;
  const [, sign, whole = '', fraction = '', exponent = '0'] = number.exec(String(text)) ?? [];
  if (whole + fraction === '') return input;
  const shift = fraction.length - Number(exponent);
  const scale = Math.max(0, shift);
  const digits = (whole + fraction + '0'.repeat(scale - shift)).replace(/^0+/, '');
  const padded = digits.padStart(scale + 1, '0');
  const plain = scale === 0 ? padded : `${padded.slice(0, -scale)}.${padded.slice(-scale)}`;
  return sign === '-' && digits !== '' ? `-${plain}` : plain;
}

/** Removes the trailing zeros of a stored form's fraction. */
export function trimDecimal(value: unknown): unknown {
  return typeof value === 'string' && value.includes('.') ? value.replace(/\.?0*$/, '') : value;
}

/** Returns text that sorts like a stored form's value, and is equal for equal values. */
export function decimalKey(value: unknown): string | null {
  if (typeof value !== 'string') return null;
  const [whole = '', fraction = ''] = String(trimDecimal(value)).replace('-', '').split('.');
  const magnitude = String(whole.length).padStart(3, '0') + whole + fraction;
  if (!value.startsWith('-')) return `1${magnitude}`;
  // The colon sorts after every digit, so that -1 follows -1.5.
  return `0${magnitude.replace(/\d/g, (digit) => String(9 - Number(digit)))}:`;
}
