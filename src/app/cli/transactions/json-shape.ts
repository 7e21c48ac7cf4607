/** Checks the structure of valid JSON text. It works on the text, so it sees duplicate members and exact numbers. */
import { elementSpans, skipValue, type Span } from '../../../base/json/source.ts';
import { RawJson } from '../../../base/json/raw.ts';
import { truncate } from '../output/printable.ts';

/** A value in a text. `path` is its place, such as `writes[0].put`; it is empty for the top level. */
export interface Source extends Span {
  readonly text: string;
  readonly path: string;
}

/** Converts a value, or throws `ShapeError`. */
export type Shape = (source: Source) => unknown;

export class ShapeError extends Error {
  readonly offset: number;

  constructor({ path, start }: Pick<Source, 'path' | 'start'>, problem: string) {
    super(`${path === '' ? 'The top level' : path} ${problem}`);
    this.offset = start;
  }
}

const stringPattern = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;
const spacePattern = new RegExp(String.raw`(${stringPattern})|\s+`, 'g');

function textOf({ text, start, end }: Source): string {
  return text.slice(start, end).replace(spacePattern, '$1');
}

function mismatch(source: Source, expected: string): ShapeError {
  return new ShapeError(source, `must be ${expected}; got ${truncate(textOf(source), 40)}.`);
}

/** Accepts a value whose text passes `test`, and keeps that text without the file's indentation. */
export function leaf(expected: string, test: (text: string) => boolean): Shape {
  return (source) => {
    const text = textOf(source);
    if (!test(text)) throw mismatch(source, expected);
    return new RawJson(text);
  };
}

export function list(element: Shape): Shape {
  return (source) => {
    const { text, path, start } = source;
    if (text[start] !== '[') throw mismatch(source, 'a list');
    return elementSpans(text, source).map((span, index) =>
      element({ ...span, text, path: `${path}[${index}]` }),
    );
  };
}

type Members = Readonly<Record<string, Shape>>;

/** Accepts an object. As in GraphQL, an optional member that is null counts as missing. */
export function object(required: Members, optional: Members = {}): Shape {
  const shapes = new Map(Object.entries({ ...required, ...optional }));
  const names = [...shapes.keys()].join(', ');
  return (source) => {
    if (source.text[source.start] !== '{') throw mismatch(source, `an object with ${names}`);
    const result = new Map<string, unknown>();
    for (const { name, nameStart, value } of membersOf(source)) {
      const shape = shapes.get(name);
      const place = { path: source.path, start: nameStart };
      const quoted = JSON.stringify(truncate(name, 40));
      if (!shape)
        throw new ShapeError(place, `has the unknown member ${quoted}. Expected: ${names}.`);
      if (result.has(name)) throw new ShapeError(place, `has the member ${quoted} twice.`);
      const isOmitted = name in optional && value.text.startsWith('null', value.start);
      result.set(name, isOmitted ? undefined : shape(value));
    }
    const missing = Object.keys(required).find((name) => !result.has(name));
    if (missing !== undefined) throw new ShapeError(source, `needs the member "${missing}".`);
    return Object.fromEntries([...result].filter(([, value]) => value !== undefined));
  };
}

/** Accepts an object with exactly one of the members. */
export function oneOf(choices: Members): Shape {
  const parse = object({}, choices);
  return (source) => {
    const result = parse(source) as object;
    if (Object.keys(result).length === 1) return result;
    throw new ShapeError(source, `needs exactly one of ${Object.keys(choices).join(', ')}.`);
  };
}

function* membersOf({ text, path, start }: Source) {
  const pattern = new RegExp(String.raw`(\s*[{,]\s*)(${stringPattern})\s*:\s*`, 'y');
  pattern.lastIndex = start;
  for (let match = pattern.exec(text); match; match = pattern.exec(text)) {
    const [, before = '', quoted = ''] = match;
    const name = JSON.parse(quoted) as string;
    const span = { start: pattern.lastIndex, end: skipValue(text, pattern.lastIndex) };
    const value: Source = { ...span, text, path: path === '' ? name : `${path}.${name}` };
    yield { name, nameStart: match.index + before.length, value };
    pattern.lastIndex = span.end;
  }
}
