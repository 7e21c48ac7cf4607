import { normalizeNumber } from './number.ts';
import { isStepOver, sortInSteps } from '../runtime/steps.ts';
import { finish, type Steps } from '../runtime/time-slices.ts';

/**
 * A JSON value in which an object is a map of its members, sorted by name. Any other value is its canonical text, with
 * numbers preserved exactly.
 */
export type JsonTree = string | ReadonlyMap<string, JsonTree>;

/** Parses JSON. If a member name repeats, the last value wins. */
export function parseTree(text: string): JsonTree {
  return finish(parseTreeInSteps(checked(text)));
}

export function* parseTreeInSteps(json: string): Steps<JsonTree> {
  return yield* toTree(yield* parseOrdered(json));
}

/** Returns the JSON text without whitespace and with members sorted. */
export function canonicalText(text: string): string {
  return finish(canonicalTextInSteps(checked(text)));
}

export function* canonicalTextInSteps(json: string): Steps<string> {
  return yield* render(yield* parseOrdered(json));
}

/** Throws SyntaxError, which the functions that work in steps leave to their callers. */
function checked(text: string): string {
  JSON.parse(text);
  return text;
}

const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** Maps a canonical text to a key that all equal values share: `[1.0]` and `[1]` have the same key. */
export function equalityKey(canonical: string): string {
  return canonical.replace(stringOrNumber, (token) => normalizeNumber(token) ?? token);
}

const maxKeyCharsPerStep = 256;

export function* equalityKeyInSteps(canonical: string): Steps<string> {
  if (isStepOver()) yield;
  let [key, start] = ['', 0];
  if (canonical.length > maxKeyCharsPerStep)
    for (const { index } of canonical.matchAll(stringOrNumber)) {
      if (index - start < maxKeyCharsPerStep) continue;
      key += equalityKey(canonical.slice(start, index));
      start = index;
      yield;
    }
  return key + equalityKey(canonical.slice(start));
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
  return finish(elementsInSteps(checked(list)));
}

export function* elementsInSteps(list: string): Steps<readonly string[]> {
  return list === '[]' ? [] : yield* renderEach((yield* parseOrdered(list)) as Ordered[]);
}

export function objectText(members: Iterable<readonly [name: string, text: string]>): string {
  return `{${[...members].map(([name, text]) => memberText(name, text)).join(',')}}`;
}

export function memberText(name: string, text: string): string {
  return `${JSON.stringify(name)}:${text}`;
}

/** Compares by UTF-16 code units, so the order does not depend on the locale. */
export function byName([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/**
 * A JSON value whose objects keep their member order, and whose other values keep their text. `JSON.parse` would move
 * names such as "7" to the front, and cannot pause.
 */
export type Ordered = string | Ordered[] | Map<string, Ordered>;

const tokenPattern = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[^\s,:[\]{}"]+/g;

/** Parses valid JSON. If a member name repeats, the last value wins. */
export function* parseOrdered(json: string): Steps<Ordered> {
  const open: Exclude<Ordered, string>[] = [];
  let name: string | undefined;
  for (let end = 0; ;) {
    if (isStepOver()) yield;
    tokenPattern.lastIndex = end;
    const token = tokenPattern.exec(json)?.[0];
    if (token === undefined) throw new SyntaxError('Unexpected end of JSON text.');
    end = tokenPattern.lastIndex;
    const parent = open.at(-1);
    if (parent && (token === ']' || token === '}')) {
      open.pop();
      if (open.length === 0) return parent;
    } else if (parent instanceof Map && name === undefined) name = unquote(token);
    else {
      const value = startOf(token);
      if (parent) addTo(parent, value, name);
      name = undefined;
      if (typeof value !== 'string') open.push(value);
      else if (!parent) return value;
    }
  }
}

function addTo(parent: Exclude<Ordered, string>, value: Ordered, name = ''): void {
  if (parent instanceof Map) parent.set(name, value);
  else parent.push(value);
}

function unquote(text: string): string {
  return text.includes('\\') ? (JSON.parse(text) as string) : text.slice(1, -1);
}

function startOf(token: string): Ordered {
  if (token === '[') return [];
  return token === '{' ? new Map<string, Ordered>() : token;
}

function* toTree(value: Ordered): Steps<JsonTree> {
  if (!(value instanceof Map)) return yield* render(value);
  const tree = new Map<string, JsonTree>();
  for (const name of yield* sortedNames(value)) {
    const member = value.get(name) ?? '';
    tree.set(name, typeof member === 'string' ? renderScalar(member) : yield* toTree(member));
    if (isStepOver()) yield;
  }
  return tree;
}

function* render(value: Ordered): Steps<string> {
  if (typeof value === 'string') return renderScalar(value);
  if (Array.isArray(value)) return `[${(yield* renderEach(value)).join(',')}]`;
  const members: string[] = [];
  for (const name of yield* sortedNames(value)) {
    members.push(memberText(name, yield* render(value.get(name) ?? '')));
    if (isStepOver()) yield;
  }
  return `{${members.join(',')}}`;
}

function* renderEach(values: readonly Ordered[]): Steps<string[]> {
  const texts: string[] = [];
  for (const value of values) {
    texts.push(typeof value === 'string' ? renderScalar(value) : yield* render(value));
    if (isStepOver()) yield;
  }
  return texts;
}

function renderScalar(text: string): string {
  const isCanonical = !text.startsWith('"') || (!text.includes('\\') && text.isWellFormed());
  return isCanonical ? text : JSON.stringify(JSON.parse(text));
}

function sortedNames(members: ReadonlyMap<string, Ordered>): Steps<string[]> {
  return sortInSteps([...members.keys()], (a, b) => (a < b ? -1 : 1));
}
