/**
 * Locates values in JSON text without parsing them, so that they can be stored verbatim.
 *
 * `JSON.parse` does not preserve 2^53+1, 1e400, -0, 1.0, duplicate keys or the order of integer-like keys. All
 * functions here require text that `JSON.parse` has accepted. None of them recurses, so deep nesting cannot overflow
 * the stack.
 */

/** The position of a value in a text; `end` is exclusive. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface JsonSource {
  readonly text: string;
  readonly span: Span;
}

const quote = 0x22;
const comma = 0x2c;
const colon = 0x3a;
const openBracket = 0x5b;
const backslash = 0x5c;
const closeBracket = 0x5d;
const openBrace = 0x7b;
const closeBrace = 0x7d;

/** Returns the top-level value of `text`, without surrounding whitespace. */
export function rootSource(text: string): JsonSource {
  let end = text.length;
  while (isSpace(text.charCodeAt(end - 1))) end--;
  return { text, span: { start: skipSpace(text, 0), end } };
}

export function textOf({ text, span }: JsonSource): string {
  return text.slice(span.start, span.end);
}

/** Returns the text of each member of an object, or an empty map for other values. */
export function memberTexts(json: string): ReadonlyMap<string, string> {
  const { text, span } = rootSource(json);
  const members = [...memberSpans(text, span)];
  return new Map(members.map(([name, { start, end }]) => [name, text.slice(start, end)]));
}

/** Returns the text of each element of an array, or an empty list for other values. */
export function elementTexts(json: string): readonly string[] {
  const { text, span } = rootSource(json);
  return elementSpans(text, span).map(({ start, end }) => text.slice(start, end));
}

/** Yields every scalar, member name and punctuation mark, without the whitespace between them. */
export function* tokensOf(text: string): Generator<string> {
  for (let start = skipSpace(text, 0); start < text.length;) {
    const end = '{}[],:'.includes(text.charAt(start)) ? start + 1 : skipValue(text, start);
    yield text.slice(start, end);
    start = skipSpace(text, end);
  }
}

/**
 * Parses a GraphQL response, but replaces each member called `name` with `wrap` of its text, or with null if it is
 * null. Those members are cut out before the rest is parsed, so they keep their exact numbers and duplicate keys.
 */
export function parseKeepingText(
  response: string,
  name: string,
  wrap: (text: string) => unknown,
): unknown {
  const label = `"${name}":`;
  const kept: string[] = [];
  let rest = '';
  let copied = 0;
  for (
    let at = response.indexOf(label);
    at >= 0;
    at = response.indexOf(label, Math.max(copied, at + 1))
  ) {
    // An escaped quote is part of a longer name.
    if (isEscaped(response, at)) continue;
    const start = skipSpace(response, at + label.length);
    rest += response.slice(copied, start) + String(kept.length);
    copied = skipValue(response, start);
    kept.push(response.slice(start, copied));
  }
  return JSON.parse(rest + response.slice(copied), (member, value: unknown) => {
    const text = member === name ? kept[value as number] : undefined;
    if (text === undefined) return value;
    return text === 'null' ? null : wrap(text);
  });
}

/** Returns the nested member at `path`, or undefined if a step is missing or not an object. */
export function memberAt(source: JsonSource, path: readonly string[]): JsonSource | undefined {
  let current: JsonSource | undefined = source;
  for (const name of path) {
    const span: Span | undefined = current && memberSpans(current.text, current.span).get(name);
    current = span && { text: source.text, span };
  }
  return current;
}

/** Returns an object's members, or an empty map for other values. The last duplicate wins, as in `JSON.parse`. */
export function memberSpans(text: string, span: Span): ReadonlyMap<string, Span> {
  const spans = new Map<string, Span>();
  if (text.charCodeAt(span.start) !== openBrace) return spans;
  let index = skipSpace(text, span.start + 1);
  while (text.charCodeAt(index) === quote) {
    const nameEnd = skipString(text, index);
    const rawName = text.slice(index + 1, nameEnd - 1);
    const name = rawName.includes('\\') ? (JSON.parse(`"${rawName}"`) as string) : rawName;
    index = skipSpace(text, nameEnd);
    assertAt(text, index, colon);
    const start = skipSpace(text, index + 1);
    const end = skipValue(text, start);
    spans.set(name, { start, end });
    index = skipSpace(text, end);
    if (text.charCodeAt(index) === comma) index = skipSpace(text, index + 1);
  }
  assertAt(text, index, closeBrace);
  return spans;
}

/** Returns an array's elements, or an empty list for other values. */
export function elementSpans(text: string, span: Span): readonly Span[] {
  const spans: Span[] = [];
  if (text.charCodeAt(span.start) !== openBracket) return spans;
  let index = skipSpace(text, span.start + 1);
  while (text.charCodeAt(index) !== closeBracket) {
    const end = skipValue(text, index);
    spans.push({ start: index, end });
    index = skipSpace(text, end);
    if (text.charCodeAt(index) === comma) index = skipSpace(text, index + 1);
  }
  return spans;
}

/** Returns the nesting depth of arrays and objects: 0 for a scalar, 1 for `[]`. */
export function nestingDepth(text: string, span: Span): number {
  let depth = 0;
  let maxDepth = 0;
  for (let index = span.start; index < span.end; index++) {
    const char = text.charCodeAt(index);
    if (char === quote) index = skipString(text, index) - 1;
    else if (char === openBracket || char === openBrace) maxDepth = Math.max(maxDepth, ++depth);
    else if (char === closeBracket || char === closeBrace) depth--;
  }
  return maxDepth;
}

/** Returns the end offset of the value that starts at `start`. */
export function skipValue(text: string, start: number): number {
  const first = text.charCodeAt(start);
  if (first === quote) return skipString(text, start);
  if (first !== openBracket && first !== openBrace) return skipScalar(text, start);
  let depth = 0;
  for (let index = start; index < text.length; index++) {
    const char = text.charCodeAt(index);
    if (char === quote) index = skipString(text, index) - 1;
    else if (char === openBracket || char === openBrace) depth++;
    else if ((char === closeBracket || char === closeBrace) && --depth === 0) return index + 1;
  }
  throw new Error('unterminated value in validated JSON');
}

function skipString(text: string, start: number): number {
  let end = text.indexOf('"', start + 1);
  while (end >= 0 && isEscaped(text, end)) end = text.indexOf('"', end + 1);
  if (end < 0) throw new Error('unterminated string in validated JSON');
  return end + 1;
}

function isEscaped(text: string, index: number): boolean {
  let before = index - 1;
  while (text.charCodeAt(before) === backslash) before--;
  return (index - before) % 2 === 0;
}

function skipScalar(text: string, start: number): number {
  let index = start;
  while (index < text.length) {
    const char = text.charCodeAt(index);
    if (char === comma || char === closeBracket || char === closeBrace || isSpace(char)) break;
    index++;
  }
  return index;
}

function skipSpace(text: string, start: number): number {
  let index = start;
  while (isSpace(text.charCodeAt(index))) index++;
  return index;
}

function isSpace(char: number): boolean {
  return char === 0x20 || char === 0x0a || char === 0x0d || char === 0x09;
}

function assertAt(text: string, index: number, expected: number): void {
  if (text.charCodeAt(index) === expected) return;
  throw new Error(`expected ${String.fromCharCode(expected)} at offset ${index} in validated JSON`);
}
