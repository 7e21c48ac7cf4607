import { isUtf8 } from 'node:buffer';
import { Decimal } from './decimal.ts';
import { overload, type Overload } from './overload.ts';
import { Duration, nsPerSecond, parseDuration, parseTimestamp, Timestamp } from './time.ts';
import { DateTime, kindOf, toInt, TypeValue, Uint } from './values.ts';

/** The message omits the text, which can be large. */
function invalid(expected: string): never {
  throw new Error(`The text is not ${expected}.`);
}

function parseBool(text: string): boolean {
  if (/^(1|t|T|true|True|TRUE)$/.test(text)) return true;
  return /^(0|f|F|false|False|FALSE)$/.test(text) ? false : invalid("'true' or 'false'");
}

/** `BigInt` alone would accept an empty text, spaces and '0x10'. */
function parseInteger(text: string): bigint {
  return /^[+-]?\d{1,100}$/.test(text) ? BigInt(text) : invalid('a 64-bit decimal integer');
}

function parseDouble(text: string): number {
  if (/^[+-]?inf(inity)?$/i.test(text)) return text.startsWith('-') ? -Infinity : Infinity;
  if (/^nan$/i.test(text)) return NaN;
  const number = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(text) ? Number(text) : NaN;
  return Number.isFinite(number) ? number : invalid('a decimal number that fits a double');
}

/** Rounds toward zero. */
function truncate(number: number, isInRange: boolean): bigint {
  if (!isInRange) throw new Error('Integer overflow.');
  return BigInt(Math.trunc(number));
}

function formatDouble(number: number): string {
  if (Math.abs(number) === Infinity) return number > 0 ? '+Inf' : '-Inf';
  return String(number);
}

const ownKinds = ['bool', 'int', 'uint', 'double', 'string', 'bytes'] as const;

export const conversions: readonly Overload[] = [
  ...([...ownKinds, 'timestamp', 'duration', 'dyn'] as const).map((kind) =>
    overload(kind, [kind], kind, (value) => value),
  ),
  // A rule that tests the type of a DateTime or Decimal field expects that of its stored JSON.
  overload(
    'type',
    ['dyn'],
    'type',
    (a) => new TypeValue(a instanceof DateTime || a instanceof Decimal ? 'string' : kindOf(a)),
  ),
  overload('bool', ['string'], 'bool', parseBool),
  overload('int', ['double'], 'int', (a) => truncate(a, Math.abs(a) < 2 ** 63)),
  overload('int', ['string'], 'int', (text) => toInt(parseInteger(text))),
  overload('int', ['decimal'], 'int', ({ text }) => toInt(BigInt(text.replace(/\..*/, '')))),
  overload('int', ['uint'], 'int', (a) => toInt(a.value)),
  overload('int', ['timestamp'], 'int', (time) => time.floor(nsPerSecond)),
  overload('uint', ['double'], 'uint', (a) => new Uint(truncate(a, a >= 0 && a < 2 ** 64))),
  overload('uint', ['string'], 'uint', (text) =>
    /^\d/.test(text) ? new Uint(parseInteger(text)) : invalid('an unsigned integer'),
  ),
  overload('uint', ['int'], 'uint', (a) => new Uint(a)),
  overload('double', ['int'], 'double', Number),
  overload('double', ['uint'], 'double', (a) => Number(a.value)),
  overload('double', ['decimal'], 'double', ({ text }) => Number(text)),
  overload('string', ['decimal'], 'string', ({ text }) => text),
  overload('double', ['string'], 'double', parseDouble),
  overload('string', ['double'], 'string', formatDouble),
  overload('string', ['int'], 'string', String),
  overload('string', ['uint'], 'string', (a) => String(a.value)),
  overload('string', ['bool'], 'string', String),
  overload('string', ['duration'], 'string', String),
  overload('string', ['timestamp'], 'string', (a) => (a instanceof DateTime ? a.text : String(a))),
  overload('string', ['bytes'], 'string', (bytes) =>
    isUtf8(bytes) ? Buffer.from(bytes).toString() : invalid('valid UTF-8'),
  ),
  overload('bytes', ['string'], 'bytes', (text) => Buffer.from(text)),
  overload('timestamp', ['int'], 'timestamp', (seconds) => new Timestamp(seconds * nsPerSecond)),
  overload('timestamp', ['string'], 'timestamp', (text) => {
    const ns = parseTimestamp(text);
    return new Timestamp(ns ?? invalid("an RFC 3339 time, such as '2026-01-31T12:00:00Z'"));
  }),
  overload('duration', ['string'], 'duration', (text) => {
    const ns = parseDuration(text);
    return new Duration(ns ?? invalid("a duration in h, m, s, ms, us or ns, such as '1h30m'"));
  }),
];
