import { numberPattern } from '../../base/json/number.ts';

/** A JSON number as its source text, for a value that a double cannot hold exactly. */
export class ExactNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Rounds an `ExactNumber` to the nearest double, if that is finite. Returns any other value as it is. */
export function rounded(value: unknown): unknown {
  return value instanceof ExactNumber && Number.isFinite(+value.text) ? +value.text : value;
}

/** The reasons why a value has no entry of its own in an index. They are stored in terms, so they never change. */
export const skipReasons = [
  'OBJECT',
  'LIST',
  'NOT_A_LIST',
  'TOO_LONG',
  'TOO_MANY_ELEMENTS',
  'INVALID_STRING',
] as const;

export type SkipReason = (typeof skipReasons)[number];

export interface Skipped {
  readonly reason: SkipReason;
}

/** The first character of each encoded value, in sort order. */
const tags = { null: '1', false: '2', true: '3', negative: '4', zero: '5', positive: '6' } as const;
const stringTag = '7';
/** Sorts after the first character of every encoded value. */
export const afterAllValues = '8';

/**
 * Encodes a JSON scalar as text whose UTF-8 bytes sort like the values: null, false, true, numbers by exact value, and
 * strings by bytes. Undefined counts as null.
 *
 * No encoding is a prefix of another, so concatenated values sort field by field. The text never contains U+0000, which
 * Postgres cannot store, or U+0001, which separates a term from its key. The format is stored and must not change.
 */
export function encodeValue(value: unknown): string | Skipped {
  if (value === null || value === undefined) return tags.null;
  if (typeof value === 'boolean') return value ? tags.true : tags.false;
  if (typeof value === 'number') return encodeNumber(String(value));
  if (value instanceof ExactNumber) return encodeNumber(value.text);
  if (typeof value !== 'string') return { reason: Array.isArray(value) ? 'LIST' : 'OBJECT' };
  return value.isWellFormed() ? `${encodePrefix(value)}\u0002` : { reason: 'INVALID_STRING' };
}

/**
 * Like `encodeValue`, but also encodes the scalars that no argument can equal. A lone surrogate sorts right after
 * U+FFFD, and a number that is out of range sorts beyond those in range.
 */
export function encodeAnyScalar(value: unknown): string | Skipped {
  if (value instanceof ExactNumber) return encodeNumber(value.text, { clamps: true });
  if (typeof value !== 'string' || value.isWellFormed()) return encodeValue(value);
  return encodeAnyString(value);
}

export function encodeAnyString(text: string): string {
  const escape = (char: string): string => `\ufffd\u0003${char.charCodeAt(0)}`;
  return `${encodePrefix(text).replace(/\p{Surrogate}/gu, escape)}\u0002`;
}

/** Returns the text that starts the encoding of every string with this prefix. */
export function encodePrefix(text: string): string {
  // eslint-disable-next-line no-control-regex
  return stringTag + text.replace(/[\0-\u0003]/g, (char) => `\u0003${char.charCodeAt(0)}`);
}

const maxExponent = 4_999;

/** Reverses `encodeAnyScalar`. A number is rounded to a double. */
export function decodeValue(encoded: string): string | number | boolean | null {
  const [tag, body] = [encoded[0], encoded.slice(1, -1)];
  if (tag === stringTag)
    return body.replace(
      // eslint-disable-next-line no-control-regex
      /\ufffd\u0003(5\d{4})|\u0003(\d)/g,
      (_, surrogate?: string, control?: string) =>
        String.fromCharCode(Number(surrogate ?? control)),
    );
  if (tag === tags.null) return null;
  if (tag === tags.zero) return 0;
  if (tag === tags.true || tag === tags.false) return tag === tags.true;
  const [sign, magnitude] = tag === tags.positive ? ['', body] : ['-', inverted(body)];
  return Number(
    `${sign}0.${magnitude.slice(4) || '1'}e${Number(magnitude.slice(0, 4)) - maxExponent}`,
  );
}

function inverted(digits: string): string {
  return digits.replace(/\d/g, (digit) => String(9 - Number(digit)));
}

/** Writes `0.digits * 10^exponent` as a biased exponent and the digits. A negative number has both inverted. */
function encodeNumber(text: string, { clamps = false } = {}): string | Skipped {
  const [, sign, whole = '', fraction = '', power = '0'] = numberPattern.exec(text) ?? [];
  const all = whole + fraction;
  let [start, end] = [0, all.length];
  while (all[start] === '0') start += 1;
  if (start === end) return tags.zero;
  while (all[end - 1] === '0') end -= 1;
  const exponent = Number(power) + whole.length - start;
  let magnitude = String(exponent + maxExponent).padStart(4, '0') + all.slice(start, end);
  if (Math.abs(exponent) > maxExponent) {
    if (!clamps) return { reason: 'TOO_LONG' };
    magnitude = exponent > 0 ? '9999' : '0000';
  }
  // In ASCII, "." precedes the digits and ":" follows them.
  if (sign === '') return `${tags.positive}${magnitude}.`;
  return `${tags.negative}${inverted(magnitude)}:`;
}

/** A number with at most 15 digits and a two-digit exponent survives the round trip through a double. */
const longNumbers = /(?<![\d.])\d(?:[\d.]{15,}(?:[eE][+-]?\d+)?|[\d.]{0,14}[eE][+-]?\d{3,})/g;

/** A longer number survives too if it is how its double prints, as are all numbers that JavaScript writes. */
export function mayLosePrecision(text: string): boolean {
  return text.match(longNumbers)?.some((number) => String(Number(number)) !== number) ?? false;
}

/** Parses JSON text. Numbers become `ExactNumber`s only if one of them might be rounded, because that is much slower. */
export function parseValue(text: string): unknown {
  if (!mayLosePrecision(text)) return JSON.parse(text);
  return JSON.parse(text, (_name, value: unknown, context?: { source?: string }) =>
    typeof value === 'number' ? new ExactNumber(context?.source ?? String(value)) : value,
  );
}
