import { sameNumber } from './number.ts';
import { memberSpans, rootSource } from './source.ts';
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

/** Returns the first of the named members that differs between two objects. Null and missing are equal. */
export function findChanged(names: readonly string[], a: string, b: string): string | undefined {
  if (a === b || names.length === 0) return undefined;
  const [inA, inB] = [membersOf(a), membersOf(b)];
  return names.find((name) => !sameJson(inA.get(name) ?? 'null', inB.get(name) ?? 'null'));
}

/** Returns the JSON text of each member. */
export function membersOf(object: string): Map<string, string> {
  const members = new Map<string, string>();
  for (const [name, { start, end }] of memberSpans(object, rootSource(object).span))
    members.set(name, object.slice(start, end));
  return members;
}
