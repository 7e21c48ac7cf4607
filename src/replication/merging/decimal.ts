import { numberPattern } from '../../base/json/number.ts';

/** The number `digits * 10^-scale`. */
interface Decimal {
  readonly digits: bigint;
  readonly scale: number;
}

/** The limit on a counter's digits and on its exponent. It exceeds the range of any `Float`. */
export const maxCounterDigits = 400;

export function isCountable(text: string): boolean {
  const [, , whole, fraction = '', exponent = '0'] = numberPattern.exec(text) ?? [];
  if (whole === undefined) return false;
  const isLong = whole.length + fraction.length > maxCounterDigits;
  return !isLong && Math.abs(Number(exponent)) <= maxCounterDigits;
}

/** Adds decimal numbers exactly: `0.1` plus `0.2` is `0.3`. */
export function sumOf(numbers: readonly string[]): string {
  let sum: Decimal = { digits: 0n, scale: 0 };
  for (const text of numbers) {
    const next = parseDecimal(text);
    const scale = Math.max(sum.scale, next.scale);
    sum = { digits: rescale(sum, scale) + rescale(next, scale), scale };
  }
  return formatDecimal(sum);
}

export function differenceOf(a: string, b: string): string {
  return sumOf([a, b.startsWith('-') ? b.slice(1) : `-${b}`]);
}

function parseDecimal(text: string): Decimal {
  const [, sign = '', whole = '', fraction = '', exponent = '0'] = numberPattern.exec(text) ?? [];
  const scale = fraction.length - Number(exponent);
  const digits = BigInt(whole + fraction) * (sign === '-' ? -1n : 1n);
  return scale < 0 ? { digits: digits * 10n ** BigInt(-scale), scale: 0 } : { digits, scale };
}

function rescale({ digits, scale }: Decimal, to: number): bigint {
  return digits * 10n ** BigInt(to - scale);
}

function formatDecimal({ digits, scale }: Decimal): string {
  const sign = digits < 0n ? '-' : '';
  const padded = String(digits < 0n ? -digits : digits).padStart(scale + 1, '0');
  const whole = padded.slice(0, padded.length - scale);
  const fraction = padded.slice(padded.length - scale).replace(/0+$/, '');
  return `${sign}${whole}${fraction === '' ? '' : `.${fraction}`}`;
}
