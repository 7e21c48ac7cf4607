import { badInput } from '../errors.ts';
import { sameNumber } from './number.ts';
import { nestingDepth, rootSource } from './source.ts';
import { maxNestingDepth, tooDeepError } from './nesting-limit.ts';
import { RawJson } from './raw.ts';

/** A number that a double would round, as `JSON.rawJSON` returns it. `JSON.stringify` prints its digits. */
export interface ExactNumber {
  readonly rawJSON: string;
}

// TypeScript does not declare these yet.
const json = JSON as typeof JSON & {
  rawJSON(text: string): ExactNumber;
  isRawJSON(value: unknown): value is ExactNumber;
};

export function isExactNumber(value: unknown): value is ExactNumber {
  return json.isRawJSON(value);
}

/** A double holds any number with at most 15 digits and no exponent. */
const mayRound = /\d[\d.]{15}|\d[eE]/;

/** Parses JSON text. A number that would not be printed back with the same value becomes an `ExactNumber`. */
export function parseExact(text: string): unknown {
  if (!mayRound.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_name, value: unknown, context?: { source?: string }) => {
    const source = context?.source;
    if (typeof value !== 'number' || source === undefined) return value;
    return sameNumber(source, String(value)) ? value : json.rawJSON(source);
  });
}

/**
 * Serializes a value as JSON text. A `bigint`, an `ExactNumber` and a `RawJson` keep their digits at any depth. Throws
 * BAD_USER_INPUT, naming `field`, for anything that `JSON.stringify` would drop or replace.
 */
export function stringifyExact(value: unknown, field = 'value'): string {
  return print(value, { field, path: [], ancestors: new Set() });
}

interface Position {
  readonly field: string;
  readonly path: (string | number)[];
  readonly ancestors: Set<object>;
}

function print(value: unknown, position: Position): string {
  if (value instanceof RawJson) return printRaw(value, position);
  if (json.isRawJSON(value)) return value.rawJSON;
  const plain = hasToJson(value) ? convert(value, position) : value;
  if (plain === null || typeof plain === 'string' || typeof plain === 'boolean')
    return JSON.stringify(plain);
  if (typeof plain === 'bigint' || Number.isFinite(plain)) return (plain as number).toString();
  if (typeof plain === 'object') return printContainer(plain, position);
  if (plain === undefined) throw notJsonError('undefined', position, 'Use null, or leave it out.');
  throw notJsonError(typeof plain === 'number' ? String(plain) : `a ${typeof plain}`, position);
}

function printRaw({ text }: RawJson, { field, path }: Position): string {
  const depth = path.length + nestingDepth(text, rootSource(text).span);
  if (depth > maxNestingDepth) throw tooDeepError(field, depth);
  return text;
}

function printContainer(value: object, position: Position): string {
  const { field, path, ancestors } = position;
  if (json.isRawJSON(value)) return value.rawJSON;
  const kind = kindOf(value);
  if (kind !== 'Object' && kind !== 'Array')
    throw notJsonError(`an instance of ${kind}`, position, 'Convert it first.');
  if (ancestors.has(value)) throw notJsonError('a circular reference', position);
  if (path.length >= maxNestingDepth) throw tooDeepError(field, path.length + 1);
  const printChild = (child: unknown, name: string | number): string => {
    path.push(name);
    const text = print(child, position);
    path.pop();
    return text;
  };
  const printMember = ([name, child]: [string, unknown]): string =>
    `${JSON.stringify(name)}:${printChild(child, name)}`;
  ancestors.add(value);
  // Unlike `map`, `Array.from` visits the holes of a sparse array.
  const text = Array.isArray(value)
    ? `[${Array.from(value, printChild).join(',')}]`
    : `{${Object.entries(value).map(printMember).join(',')}}`;
  ancestors.delete(value);
  return text;
}

interface Convertible {
  toJSON(name: string): unknown;
}

/** Excludes a Buffer, whose `toJSON` returns an object that nothing converts back. */
function hasToJson(value: unknown): value is Convertible {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return false;
  return typeof (value as Partial<Convertible>).toJSON === 'function';
}

function convert(value: Convertible, position: Position): unknown {
  const converted = value.toJSON(String(position.path.at(-1) ?? ''));
  if (converted === null && kindOf(value) === 'Date')
    throw notJsonError('an invalid Date', position);
  return converted;
}

/** Unlike `instanceof`, this also recognizes objects from another realm. */
export function kindOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

function notJsonError(found: string, { field, path }: Position, advice?: string): Error {
  const steps = path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`));
  const name = `${field}${steps.join('')}`.slice(0, 200).toWellFormed();
  const message = `JSON cannot represent "${name}", which is ${found}.`;
  return badInput(advice === undefined ? message : `${message} ${advice}`, field);
}
