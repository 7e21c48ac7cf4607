import { normalizeNumber } from './number.ts';

/**
 * A JSON value in which an object is a map of its members, sorted by name. Any other value is its canonical text, with
 * numbers preserved exactly.
 */
export type JsonTree = string | ReadonlyMap<string, JsonTree>;

/** Parses JSON. If a member name repeats, the last value wins. */
export function parseTree(text: string): JsonTree {
  return toTree(parseExact(text));
}

/** Returns the JSON text without whitespace and with members sorted. */
export function canonicalText(text: string): string {
  return render(parseExact(text));
}

/** Maps a canonical text to a key that all equal values share: `[1.0]` and `[1]` have the same key. */
export function equalityKey(canonical: string): string {
  return canonical.replace(
    /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g,
    (token) => normalizeNumber(token) ?? token,
  );
}

export function textOfTree(tree: JsonTree): string {
  if (typeof tree === 'string') return tree;
  return objectText([...tree].map(([name, member]) => [name, textOfTree(member)]));
}

/** Returns the total length of the paths of a value and all its members, given the length of its own path. */
export function pathCharsIn(tree: JsonTree, prefixLength: number): number {
  let chars = prefixLength;
  if (typeof tree !== 'string')
    for (const [name, member] of tree) chars += pathCharsIn(member, prefixLength + 1 + name.length);
  return chars;
}

/** Returns the canonical texts of a list's elements. */
export function elementsOf(list: string): readonly string[] {
  return list === '[]' ? [] : (parseExact(list) as unknown[]).map(render);
}

export function objectText(members: Iterable<readonly [name: string, text: string]>): string {
  const parts = [...members].map(([name, text]) => `${JSON.stringify(name)}:${text}`);
  return `{${parts.join(',')}}`;
}

/** Compares by UTF-16 code units, so the order does not depend on the locale. */
export function byName([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

class NumberText {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

function parseExact(text: string): unknown {
  return JSON.parse(text, (_name, value: unknown, context?: { source?: string }) =>
    typeof value === 'number' ? new NumberText(context?.source ?? String(value)) : value,
  );
}

function isObject(value: unknown): value is object {
  const isContainer = typeof value === 'object' && value !== null;
  return isContainer && !Array.isArray(value) && !(value instanceof NumberText);
}

function toTree(value: unknown): JsonTree {
  if (!isObject(value)) return render(value);
  return new Map(sortedMembers(value).map(([name, member]) => [name, toTree(member)]));
}

function render(value: unknown): string {
  if (value instanceof NumberText) return value.text;
  if (Array.isArray(value)) return `[${value.map(render).join(',')}]`;
  if (!isObject(value)) return JSON.stringify(value);
  return objectText(sortedMembers(value).map(([name, member]) => [name, render(member)]));
}

function sortedMembers(value: object): [string, unknown][] {
  return Object.entries(value).sort(byName);
}
