import type { Selection } from '../keys/documents.ts';

/** Orders keys by their UTF-8 bytes, as the gateway does. */
export function compareKeys(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let index = 0; index < length; index++) {
    const difference = rankOf(a.charCodeAt(index)) - rankOf(b.charCodeAt(index));
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

/** Surrogate pairs encode characters that sort after all others. */
function rankOf(unit: number): number {
  return unit >= 0xd800 && unit < 0xe000 ? unit + 0x10000 : unit;
}

/** Returns whether a key is within a selection. */
export function selects({ key: exactKey, prefix = '', from, to }: Selection, key: string): boolean {
  if (exactKey !== undefined) return key === exactKey;
  if (from !== undefined && compareKeys(key, from) < 0) return false;
  return key.startsWith(prefix) && (to === undefined || compareKeys(key, to) < 0);
}

/** Converts a prefix combined with `from` or `to` into plain bounds, because the gateway does not accept both. */
export function withoutMixedBounds(selection: Selection): Selection {
  const { keyspace, prefix, from, to } = selection;
  if (prefix === undefined || (from ?? to) === undefined) return selection;
  const start = from !== undefined && compareKeys(from, prefix) > 0 ? from : prefix;
  const [end] = [to, successorOf(prefix)].filter((bound) => bound !== undefined).sort(compareKeys);
  if (end === undefined) return { keyspace, from: start };
  return { keyspace, from: compareKeys(start, end) < 0 ? start : end, to: end };
}

/** Returns the smallest key after all keys with this prefix; undefined if there is none. */
function successorOf(prefix: string): string | undefined {
  const points = Array.from(prefix, (character) => character.codePointAt(0) ?? 0);
  while (points.at(-1) === 0x10ffff) points.pop();
  const last = points.pop();
  if (last === undefined) return undefined;
  return String.fromCodePoint(...points, last === 0xd7ff ? 0xe000 : last + 1);
}
