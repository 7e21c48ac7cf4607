import { foldAccents, foldCase } from '../../replication/indexing/fold-case.ts';
import { canonicalDecimal, compareDecimals, isDecimal } from '../../base/json/decimal.ts';
import { isDecimalType } from '../models/exact-scalars.ts';
import type { Field } from '../models/model.ts';
import { compareKeys } from '../../replication/placement/key-order.ts';
import type { Collation, Scalar } from './query.ts';
import { encodeAnyString } from '../../replication/indexing/encoding.ts';

/** Returns how a field, or each of its elements, compares in its indexes. */
export function collationOf(
  field: Pick<Field, 'type' | 'isCaseInsensitive' | 'ignoresAccents'>,
): Collation {
  if (field.ignoresAccents) return { ignoreCase: true, ignoreAccents: true };
  if (field.isCaseInsensitive) return { ignoreCase: true };
  return isDecimalType(field.type) ? { isDecimal: true } : {};
}

/** Returns the form that all spellings of a value share. */
export function comparable<Value>(value: Value, collation: Collation = {}): Value | string {
  if (typeof value !== 'string') return value;
  if (collation.ignoreAccents) return foldAccents(value);
  if (collation.ignoreCase) return foldCase(value);
  return collation.isDecimal && isDecimal(value) ? canonicalDecimal(value) : value;
}

/** Compares two `comparable` values as an index does: null first, false before true, and text by its bytes. */
export function compareValues(a: Scalar | null, b: Scalar | null, collation?: Collation): number {
  const [left, right] = [rankOf(a, collation), rankOf(b, collation)];
  if (left !== right) return Math.sign(left - right);
  if (typeof a !== 'string' || typeof b !== 'string') return Math.sign(Number(a) - Number(b));
  return left === ranks.number ? compareDecimals(a, b) : compareTexts(a, b);
}

/** Half of a surrogate pair has no bytes, so it sorts where an index puts it. */
function compareTexts(a: string, other: string): number {
  // An operand can have megabytes, and is compared with every record.
  const b = other.length > a.length + 1_024 ? other.slice(0, a.length + 2) : other;
  if (a.isWellFormed() && b.isWellFormed()) return compareKeys(a, b);
  return compareKeys(encodeAnyString(a), encodeAnyString(b));
}

const ranks = { null: 0, boolean: 1, number: 2, text: 3 } as const;

/** Only a record that does not fit its model has a value of another type than its field. */
function rankOf(value: Scalar | null, collation: Collation | undefined): number {
  if (value === null) return ranks.null;
  if (typeof value === 'boolean') return ranks.boolean;
  const isNumber = typeof value === 'number' || (collation?.isDecimal && isDecimal(value));
  return isNumber ? ranks.number : ranks.text;
}
