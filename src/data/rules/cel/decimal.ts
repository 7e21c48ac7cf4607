import { canonicalDecimal, parseDecimal } from '../../../base/json/decimal.ts';

/** The value of a model's Decimal or BigInt field. It has no scale, so no rule can distinguish "1.5" from "1.50". */
export class Decimal {
  readonly kind = 'decimal';
  readonly text: string;

  constructor(plain: string) {
    this.text = canonicalDecimal(plain);
  }
}

/**
 * Returns an operand in plain form, or undefined if it is no number or has too many digits. A double counts as its
 * shortest spelling, so the literal 0.1 is exactly one tenth.
 */
export function plainFormOf(value: unknown): string | undefined {
  if (value instanceof Decimal) return value.text;
  const hasDigits = ['string', 'number', 'bigint'].includes(typeof value);
  return hasDigits ? parseDecimal(String(value)) : undefined;
}
