/**
 * Exact decimal numbers as text. The *plain form* has no plus sign, exponent, leading zero or negative zero. It keeps
 * its scale, so "1.50" and "1.5" are two plain forms of one value.
 */

/** The most digits on each side of the point. A sum can have more. */
export const maxDecimalDigits = 100;

const anyForm = /^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d{1,4}))?$/;
const plainForm = /^(?!-0(?:\.0+)?$)-?(?:0|[1-9]\d*)(?:\.\d+)?$/;

/**
 * Returns the plain form of a number such as "+01.50", ".5" or "15e-1", with the scale that Postgres would give it.
 * Returns undefined if the text is not a number or has too many digits. It never rounds.
 */
export function parseDecimal(text: string): string | undefined {
  const [, sign, whole = '', fraction = '', exponent = '0'] = anyForm.exec(text) ?? [];
  if (whole + fraction === '') return undefined;
  const digits = (whole + fraction).replace(/^0+/, '');
  const scale = fraction.length - Number(exponent);
  if (scale > maxDecimalDigits || (digits !== '' && digits.length - scale > maxDecimalDigits))
    return undefined;
  const zeros = digits === '' ? '' : '0'.repeat(Math.max(0, -scale));
  return format(sign === '-' && digits !== '', digits + zeros, Math.max(0, scale));
}

/** Like `parseDecimal`, for a number whose value is an integer. "1.0" gives "1". */
export function parseInteger(text: string): string | undefined {
  const plain = parseDecimal(text);
  const integer = plain && canonicalDecimal(plain);
  return integer?.includes('.') ? undefined : integer;
}

/** Reports whether a value is a string in plain form, of any length. The functions below take only these. */
export function isDecimal(value: unknown): value is string {
  return typeof value === 'string' && plainForm.test(value);
}

/** Removes trailing zeros from the fraction, so that equal values have equal texts. */
export function canonicalDecimal(plain: string): string {
  if (!plain.includes('.')) return plain;
  let end = plain.length;
  while (plain[end - 1] === '0') end -= 1;
  return plain.slice(0, plain[end - 1] === '.' ? end - 1 : end);
}

/** Returns -1, 0 or 1. */
export function compareDecimals(a: string, b: string): number {
  const isNegative = a.startsWith('-');
  if (isNegative !== b.startsWith('-')) return isNegative ? -1 : 1;
  const [left, right] = [canonicalDecimal(a), canonicalDecimal(b)];
  if (left === right) return 0;
  const longer = pointOf(left) - pointOf(right);
  const isSmaller = longer === 0 ? left < right : longer < 0;
  return isSmaller === isNegative ? 1 : -1;
}

/** The sum has the larger of the two scales. */
export function addDecimals(a: string, b: string): string {
  const scale = Math.max(scaleOf(a), scaleOf(b));
  return fromUnits(toUnits(a, scale) + toUnits(b, scale), scale);
}

export function multiplyDecimals(a: string, b: string): string {
  const [left, right] = [scaleOf(a), scaleOf(b)];
  return fromUnits(toUnits(a, left) * toUnits(b, right), left + right);
}

/** Divides by a positive integer, and rounds half away from zero. The result has at least `minScale` decimal places. */
export function divideDecimal(plain: string, divisor: number, minScale: number): string {
  const scale = Math.max(scaleOf(plain), minScale);
  const [units, by] = [toUnits(plain, scale), BigInt(divisor)];
  return fromUnits((2n * units + (units < 0n ? -by : by)) / (2n * by), scale);
}

function pointOf(plain: string): number {
  const at = plain.indexOf('.');
  return at < 0 ? plain.length : at;
}

function scaleOf(plain: string): number {
  return Math.max(0, plain.length - pointOf(plain) - 1);
}

/** Returns the value in units of 10^-scale. */
function toUnits(plain: string, scale: number): bigint {
  return BigInt(plain.replace('.', '') + '0'.repeat(scale - scaleOf(plain)));
}

function fromUnits(units: bigint, scale: number): string {
  return format(units < 0n, String(units < 0n ? -units : units), scale);
}

function format(isNegative: boolean, digits: string, scale: number): string {
  const padded = digits.padStart(scale + 1, '0');
  const text = scale === 0 ? padded : `${padded.slice(0, -scale)}.${padded.slice(-scale)}`;
  return isNegative ? `-${text}` : text;
}
