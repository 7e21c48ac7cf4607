/**
 * Compares keys by their UTF-8 bytes, like Postgres with `COLLATE "C"`. Returns a negative number if `a` comes first.
 * This is a total order, and matches `Buffer.compare` for well-formed strings.
 *
 * `a < b` alone would be wrong: it compares UTF-16 code units, which sorts U+10000 and above before U+E000..U+FFFF.
 * `Buffer.compare` would have to encode both keys for every comparison.
 */
export function compareKeys(a: string, b: string): number {
  if (a === b) return 0;
  if (!highUnit.test(a)) return a < b ? -1 : 1;
  const length = Math.min(a.length, b.length);
  for (let index = 0; index < length; index++) {
    const unitA = a.charCodeAt(index);
    const unitB = b.charCodeAt(index);
    if (unitA !== unitB) return rankOf(unitA) - rankOf(unitB);
  }
  return a.length - b.length;
}

/** The two orders differ only if both keys contain one of these code units. */
const highUnit = /[\ud800-\uffff]/;

/** Ranks surrogates (D800..DFFF) above all other code units, to match code point order. */
function rankOf(unit: number): number {
  if (unit < 0xd800) return unit;
  return unit < 0xe000 ? unit + 0x2000 : unit - 0x800;
}
