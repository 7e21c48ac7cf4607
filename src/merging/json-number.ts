const shape = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
/** Two of these are equal only as texts. Counters are such, and a contested one is compared with each waiting write. */
const positiveInteger = /^[1-9]\d*$/;

/** Whether two texts are numbers of one value; false for what is no number. */
export function sameNumber(a: string, b: string): boolean {
  if (positiveInteger.test(a) && positiveInteger.test(b)) return a === b;
  const value = valueOfNumber(a);
  return value !== undefined && value === valueOfNumber(b);
}

/**
 * The one name of all spellings of a number: `10.0`, `1e1` and `0.1E+2` are `1e1`. By its digits, since a
 * conversion would make equal what is not (2^53 and 2^53+1, 1e400 and 1e500). Undefined for what is no
 * number.
 *
 * Law: equal names, equal values, of whatever size.
 */
export function valueOfNumber(text: string): string | undefined {
  const parts = shape.exec(text);
  if (!parts) return undefined;
  const [, sign = '', whole = '', fraction = '', exponent = '0'] = parts;
  const digits = whole + fraction;
  let [start, end] = [0, digits.length];
  // No pattern: one that looks for zeros at the end looks at each of a million zeros in the middle anew.
  while (digits[start] === '0') start += 1;
  if (start === end) return '0'; // -0, too
  while (digits[end - 1] === '0') end -= 1;
  return `${sign}${digits.slice(start, end)}e${exponentPlus(exponent, whole.length - end)}`;
}

/** So many digits a `number` can count on, whatever is added to them. */
const countedDigits = 15;

/**
 * The one name of an exponent and a small number together. Where it has a million digits, too, in as many steps: a `BigInt`
 * of it takes seconds.
 */
function exponentPlus(exponent: string, by: number): string {
  const isNegative = exponent.startsWith('-');
  const digits = exponent.replace(/^[+-]?0*/, '');
  const sum =
    digits.length < countedDigits
      ? String(Number(exponent) + by)
      : `${isNegative ? '-' : ''}${sumText(digits, isNegative ? -by : by).replace(/^0+/, '')}`;
  return sum.length < countedDigits ? Number(sum).toString(36) : `${sum} in tens`;
}

/** From the last digits on, as far as something is carried. */
function sumText(digits: string, by: number): string {
  const changed: string[] = [];
  let [carry, at] = [by, digits.length];
  while (carry !== 0 && at > 0) {
    const from = Math.max(0, at - countedDigits);
    const size = 10 ** (at - from);
    const sum = Number(digits.slice(from, at)) + carry;
    carry = Math.floor(sum / size);
    changed.push(String(sum - carry * size).padStart(at - from, '0'));
    at = from;
  }
  return `${carry > 0 ? carry : ''}${digits.slice(0, at)}${changed.reverse().join('')}`;
}
