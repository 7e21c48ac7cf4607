import { conversions } from './conversions.ts';
import { operators } from './operators.ts';
import { overload, type Overload } from './overload.ts';
import { nsPerUnit } from './time.ts';

/** CEL counts code points, whereas JavaScript counts a surrogate pair twice. */
const surrogate = /[\ud800-\udfff]/;

function sizeOf(text: string): bigint {
  if (!surrogate.test(text)) return BigInt(text.length);
  let size = 0;
  for (let i = 0; i < text.length; size++) i += (text.codePointAt(i) ?? 0) > 0xffff ? 2 : 1;
  return BigInt(size);
}

function substring(text: string, start: bigint, end = sizeOf(text)): string {
  if (start < 0n || start > end || end > sizeOf(text))
    throw new Error(`The substring from ${start} to ${end} is out of range.`);
  const range = [Number(start), Number(end)] as const;
  if (!surrogate.test(text)) return text.slice(...range);
  const codePoints = Array.from(text);
  return codePoints.slice(...range).join('');
}

function indexOf(text: string, part: string): bigint {
  const index = text.indexOf(part);
  return index < 0 ? -1n : sizeOf(text.slice(0, index));
}

/** `String.trim` would remove a byte order mark, and keep U+0085. */
function trim(text: string): string {
  return /\P{White_Space}(?:.*\P{White_Space})?/su.exec(text)?.[0] ?? '';
}

/** Changing the case of other letters would make different names equal: the Kelvin sign would become "k". */
function mapAscii(text: string, change: (ascii: string) => string): string {
  return text.replace(/[ -~]+/g, change);
}

/** A chain of these can scan one input many times, and text beyond ASCII takes a slower path. */
const scanCost = (text: string): number => text.length * (/[^ -~]/.test(text) ? 4 : 1);

const transformations = [
  overload('.lowerAscii', ['string'], 'string', (text) => mapAscii(text, (a) => a.toLowerCase())),
  overload('.upperAscii', ['string'], 'string', (text) => mapAscii(text, (a) => a.toUpperCase())),
  overload('.trim', ['string'], 'string', trim),
  overload('.substring', ['string', 'int'], 'string', substring),
  overload('.substring', ['string', 'int', 'int'], 'string', substring),
].map((method): Overload => ({ ...method, cost: (text) => scanCost(text as string) }));

/** A search is quadratic at worst, but each step is several times cheaper than one on JSON. */
const searches = [
  overload('.contains', ['string', 'string'], 'bool', (text, part) => text.includes(part)),
  overload('.indexOf', ['string', 'string'], 'int', indexOf),
  overload('.split', ['string', 'string'], 'list', (text, part) =>
    part === '' ? Array.from(text) : text.split(part),
  ),
].map((method): Overload => ({
  ...method,
  cost: (text, part) => ((text as string).length * (part as string).length) / 8,
}));

const sizes = ['size', '.size'].flatMap((name) => [
  overload(name, ['string'], 'int', sizeOf),
  overload(name, ['list'], 'int', (list) => BigInt(list.length)),
  overload(name, ['map'], 'int', (map) => BigInt(map.size)),
  overload(name, ['bytes'], 'int', (bytes) => BigInt(bytes.length)),
]);

export const timeAccessors: Readonly<Record<string, (date: Date) => number>> = {
  getFullYear: (date) => date.getUTCFullYear(),
  getMonth: (date) => date.getUTCMonth(),
  getDate: (date) => date.getUTCDate(),
  getDayOfMonth: (date) => date.getUTCDate() - 1,
  getDayOfWeek: (date) => date.getUTCDay(),
  getDayOfYear: (date) => (date.getTime() - new Date(date).setUTCMonth(0, 1)) / 86_400_000,
  getHours: (date) => date.getUTCHours(),
  getMinutes: (date) => date.getUTCMinutes(),
  getSeconds: (date) => date.getUTCSeconds(),
  getMilliseconds: (date) => date.getUTCMilliseconds(),
};

/**
 * Each returns the whole duration. The specification's `getMilliseconds` returns only the part below a second, which
 * would make a stored `age.getMilliseconds() < 5000` allow everything.
 */
const durationUnits = { Hours: 'h', Minutes: 'm', Seconds: 's', Milliseconds: 'ms' } as const;

/** Every operator and function that a condition can use, by name. Each has a cost that can be bounded. */
export const overloads: ReadonlyMap<string, readonly Overload[]> = Map.groupBy(
  [
    ...operators,
    ...conversions,
    ...sizes,
    ...transformations,
    ...searches,
    overload('.startsWith', ['string', 'string'], 'bool', (text, part) => text.startsWith(part)),
    overload('.endsWith', ['string', 'string'], 'bool', (text, part) => text.endsWith(part)),
    ...Object.entries(timeAccessors).map(([name, read]) =>
      overload(`.${name}`, ['timestamp'], 'int', (time) => BigInt(read(time.toDate()))),
    ),
    ...Object.entries(durationUnits).map(([name, unit]) =>
      overload(`.get${name}`, ['duration'], 'int', ({ ns }) => ns / nsPerUnit[unit]),
    ),
  ],
  ({ name }) => name,
);
