/** Captures a JSON number's sign, integer digits, fraction digits and exponent. */
export const numberPattern = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
/** Positive integers can be compared as strings. A contended counter is compared with every queued write. */
const positiveInteger = /^[1-9]\d*$/;

export function sameNumber(a: string, b: string): boolean {
  if (positiveInteger.test(a) && positiveInteger.test(b)) return a === b;
  const value = normalizeNumber(a);
  return value !== undefined && value === normalizeNumber(b);
}

/**
 * Returns a key that is equal for two JSON numbers if and only if their values are equal: `10.0`, `1e1` and `0.1E+2`
 * all give `1e1`. Returns undefined if the text is not a number.
 *
 * It works on the digits, because converting to a double would conflate 2^53 with 2^53 + 1, and 1e400 with 1e500.
 */
export function normalizeNumber(text: string): string | undefined {
  const parts = numberPattern.exec(text);
  if (!parts) return undefined;
  const [, sign = '', whole = '', fraction = '', exponent = '0'] = parts;
  const digits = whole + fraction;
  let [start, end] = [0, digits.length];
  // A regex for trailing zeros would take quadratic time on a long run of inner zeros.
  while (digits[start] === '0') start += 1;
  if (start === end) return '0'; // Includes -0.
  while (digits[end - 1] === '0') end -= 1;
  return `${sign}${digits.slice(start, end)}e${addToExponent(exponent, whole.length - end)}`;
}

/** A double adds integers with this many digits exactly. */
const safeDigits = 15;

/**
 * Adds a small integer to an exponent of any length and returns a canonical string. Runs in linear time; `BigInt` takes
 * seconds on a million digits.
 */
function addToExponent(exponent: string, delta: number): string {
  const isNegative = exponent.startsWith('-');
  const digits = exponent.replace(/^[+-]?0*/, '');
  const sum =
    digits.length < safeDigits
      ? String(Number(exponent) + delta)
      : `${isNegative ? '-' : ''}${addToDigits(digits, isNegative ? -delta : delta).replace(/^0+/, '')}`;
  return sum.length < safeDigits ? Number(sum).toString(36) : `${sum} in tens`;
}

/** Adds from the least significant digits, and stops when there is no carry. */
function addToDigits(digits: string, delta: number): string {
  const changed: string[] = [];
  let [carry, end] = [delta, digits.length];
  while (carry !== 0 && end > 0) {
    const from = Math.max(0, end - safeDigits);
    const size = 10 ** (end - from);
    const sum = Number(digits.slice(from, end)) + carry;
    carry = Math.floor(sum / size);
    changed.push(String(sum - carry * size).padStart(end - from, '0'));
    end = from;
  }
  return `${carry > 0 ? carry : ''}${digits.slice(0, end)}${changed.reverse().join('')}`;
}
