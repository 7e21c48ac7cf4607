import { sameNumber } from './number.ts';
import { canonicalText, equalityKey } from './tree.ts';

/**
 * Returns whether two JSON texts are equal. Whitespace and member order are ignored, and numbers are compared by exact
 * value.
 */
export function sameJson(a: string, b: string): boolean {
  if (a === b) return true;
  // Fast path: most comparisons are between two different scalars, which need no parsing.
  if (plainScalar.test(a) && plainScalar.test(b)) return sameNumber(a, b);
  return equalityKey(canonicalText(a)) === equalityKey(canonicalText(b));
}

/** Matches a number, a literal, or a string without escapes. Of these, only a number has more than one spelling. */
const plainScalar = /^(?:[^\s"[{][^\s]*|"[^"\\]*")$/;
