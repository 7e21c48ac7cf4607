import { compareKeys } from './key-order.ts';

/** A half-open key range in byte order. An undefined bound is open. */
export interface KeyBounds {
  readonly from?: string | undefined;
  readonly to?: string | undefined;
}

/** Returns the smallest key greater than `key`. Keys cannot contain NUL, so it appends U+0001. */
export function keyAfter(key: string): string {
  return `${key}\u0001`;
}

/**
 * Returns the bounds of the keys that start with `prefix`. Unlike a LIKE pattern, bounds need no escaping of `%`, `_`
 * or `\`.
 *
 * The upper bound increments the last code point, skipping surrogates and dropping any trailing U+10FFFF.
 */
export function prefixBounds(prefix: string): KeyBounds {
  const points = Array.from(prefix); // Split into code points, not code units.
  for (let last = points.pop(); last !== undefined; last = points.pop()) {
    const point = last.codePointAt(0) ?? 0;
    if (point === 0x10ffff) continue;
    const raised = point === 0xd7ff ? 0xe000 : point + 1;
    return { from: prefix, to: points.join('') + String.fromCodePoint(raised) };
  }
  return prefix === '' ? {} : { from: prefix };
}

export function isWithin(key: string, { from = '', to }: KeyBounds): boolean {
  return compareKeys(key, from) >= 0 && (to === undefined || compareKeys(key, to) < 0);
}

export function overlaps(a: KeyBounds, b: KeyBounds): boolean {
  return isWithin(a.from ?? '', b) || isWithin(b.from ?? '', a);
}
