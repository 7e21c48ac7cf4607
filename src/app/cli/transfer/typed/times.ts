/** Reads `Date` and `DateTime` values as databases and spreadsheets write them. */
import { exactScalars } from '../../../../data/models/exact-scalars.ts';
import { CellError, withCentury, type DateOptions } from '../csv/dates.ts';
import { fromUnixTime } from '../expiry.ts';
import { excerpt, withOptionAdvice } from '../row.ts';
import type { Convention } from './column-formats.ts';
import { parseOffset, type TimeZone } from './time-zone.ts';

export interface TimeFormat extends DateOptions {
  readonly dateOrder?: Convention;
  /** The zone of times that have no offset. */
  readonly timeZone: TimeZone | undefined;
  /** From `--dst`: which of two instants a skipped or repeated local time means. */
  readonly dst: 'earlier' | 'later' | undefined;
}

interface WrittenTime {
  /** In ISO 8601. */
  readonly day: string;
  readonly msOfDay: number;
  readonly offsetMs: number | undefined;
}

const weekday = /^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? +/i;
const clock =
  /(?:T|,? +)(\d\d?):([0-5]\d)(?::([0-5]\d)(?:[.,](\d+))?)?\s?(?:([ap])\.?m\.?)? ?(Z|(?:UTC|GMT)?(?:[+-](?:[01]\d|2[0-3])(?::?[0-5]\d){0,2})?)$/i;
const monthNames =
  'january february march april may june july august september october november december'.split(
    ' ',
  );

/** Returns a day in ISO 8601, or undefined if the text is not a date. Throws `CellError` if it is ambiguous. */
export function readDate(text: string, format: TimeFormat): string | undefined {
  const written = parseWritten(fromUnixTime(text) ?? text, format);
  if (!written || written.msOfDay === 0) return written?.day;
  const problem = `${excerpt(text)} has a time of day, which a Date cannot store`;
  const { day, msOfDay, offsetMs } = written;
  const { timeZone } = format;
  if (offsetMs === undefined) throw new CellError(problem);
  // node-postgres turns a date into midnight in the zone of its process, which JSON then shows in UTC.
  const midnightOf = timeZone?.dayStartingAt(Date.parse(day) + msOfDay - offsetMs);
  if (midnightOf !== undefined) return midnightOf;
  throw new CellError(
    timeZone
      ? `${problem}, and is not midnight in ${timeZone.name}`
      : withOptionAdvice(
          problem,
          'If it is midnight in another zone, pass --time-zone with that zone, such as Europe/Berlin',
        ),
  );
}

/** Like `readDate`, for an instant. Digits beyond milliseconds are dropped. */
export function readDateTime(text: string, format: TimeFormat): string | undefined {
  // The stored form of a year outside 0 to 9999 starts with a sign.
  if (/^[+-]/.test(text)) return new Date(text).toJSON() === text ? text : undefined;
  const written = parseWritten(fromUnixTime(text) ?? text, format);
  if (!written) return undefined;
  const { day, msOfDay, offsetMs } = written;
  const localMs = Date.parse(day) + msOfDay;
  return new Date(
    offsetMs === undefined ? toInstant(localMs, text, format) : localMs - offsetMs,
  ).toISOString();
}

function toInstant(localMs: number, text: string, { timeZone, dst }: TimeFormat): number {
  if (!timeZone)
    throw new CellError(
      withOptionAdvice(
        `${excerpt(text)} has no time zone`,
        'Pass --time-zone with a zone such as UTC or Europe/Berlin',
      ),
    );
  const { instants, isGap } = timeZone.instantsOf(localMs);
  if (instants.length === 1 || dst !== undefined)
    return dst === 'later' ? Math.max(...instants) : Math.min(...instants);
  const [earlier, later] = instants.map((instant) => new Date(instant).toISOString());
  throw new CellError(
    withOptionAdvice(
      `${excerpt(text)} ${isGap ? 'does not exist' : 'occurs twice'} in ${timeZone.name}, because the clocks change`,
      `Pass --dst earlier for ${earlier}, or --dst later for ${later}`,
    ),
  );
}

function parseWritten(text: string, format: TimeFormat): WrittenTime | undefined {
  if (text.length > 100) return undefined;
  const match = clock.exec(text);
  const day = parseDay(text.slice(0, match?.index).replace(weekday, ''), format);
  if (day === undefined) return undefined;
  const [, hourText = 0, minutes = 0, seconds = 0, fraction = '', meridiem, zone] = match ?? [];
  const hour = Number(hourText);
  if (meridiem === undefined ? hour > 23 : hour < 1 || hour > 12) return undefined;
  const hours = meridiem === undefined ? hour : (hour % 12) + (/p/i.test(meridiem) ? 12 : 0);
  const ms = Number(fraction.slice(0, 3).padEnd(3, '0'));
  return {
    day,
    msOfDay: 1_000 * (hours * 3_600 + Number(minutes) * 60 + Number(seconds)) + ms,
    offsetMs: zone ? parseOffset(zone) : undefined,
  };
}

/** Tries each order of year, month and day that the text allows. They must agree, unless `--dates` or the column chooses one. */
function parseDay(text: string, { dates, firstYear, dateOrder }: TimeFormat): string | undefined {
  const iso = /^(\d{4})-?(\d\d)-?(\d\d)$/.exec(text);
  if (iso) return exactScalars.Date.parse(`${iso[1]}-${iso[2]}-${iso[3]}`);
  const parts = text.split(/[.,]? +|[./-]/);
  if (parts.length !== 3) return undefined;
  const orders = ['dmy', 'mdy', 'ymd'];
  const isOpen = /^\d{4}\D|[a-z]/i.test(text);
  const readIn = (order: string): readonly string[] => {
    const [year = '', month = '', day = ''] = ['y', 'm', 'd'].map(
      (part) => parts[order.indexOf(part)],
    );
    if (!/^(\d\d){1,2}$/.test(year)) return [];
    // The leap year 2000 stands in for a short year, so that text that is no date needs no --first-year.
    const fullYear = year.length === 4 ? year : '2000';
    const rest = `-${monthNumber(month).padStart(2, '0')}-${day.padStart(2, '0')}`;
    if (exactScalars.Date.parse(fullYear + rest) === undefined) return [];
    const date = year.length === 4 ? year + rest : `${withCentury(year, text, firstYear)}${rest}`;
    return exactScalars.Date.parse(date) === undefined ? [] : [date];
  };
  const chosen = dates !== undefined && dates !== 'text' ? readIn(dates) : undefined;
  if (chosen?.length === 0 && !isOpen && orders.some((order) => readIn(order).length > 0))
    throw new CellError(`${excerpt(text)} is not a valid date for --dates ${dates}`);
  if (chosen?.length) return chosen[0];
  return chooseDay(
    text,
    new Map(orders.flatMap((order) => readIn(order).map((day) => [order, day]))),
    isOpen ? undefined : dateOrder,
  );
}

function chooseDay(
  text: string,
  byOrder: ReadonlyMap<string, string>,
  column: Convention | undefined,
): string | undefined {
  column?.observe([...byOrder.keys()]);
  const days = [...new Set(byOrder.values())];
  if (days.length < 2) return days[0];
  const day = byOrder.get(column?.decide() ?? '');
  if (day !== undefined) return day;
  throw new CellError(
    withOptionAdvice(
      `${excerpt(text)} may be ${days.join(' or ')}`,
      'Pass --dates dmy, mdy or ymd',
    ),
  );
}

/** Converts an English name such as `Jan` or `JANUARY`. Returns other text unchanged. */
function monthNumber(text: string): string {
  const prefix = text.toLowerCase();
  const index = prefix.length < 3 ? -1 : monthNames.findIndex((name) => name.startsWith(prefix));
  return index < 0 ? text : String(index + 1);
}
