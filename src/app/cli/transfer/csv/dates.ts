import { PhrasedError } from '../../../../base/errors.ts';

/** The positions of year, month and day in a date. */
const orders = { dmy: [2, 1, 0], mdy: [2, 0, 1], ymd: [0, 1, 2] } as const;

/** The order of the date parts in a column. `text` leaves dates unchanged. */
export type DateOrder = keyof typeof orders | 'text';

export const dateOrders: readonly DateOrder[] = ['dmy', 'mdy', 'ymd', 'text'];

export interface DateOptions {
  readonly dates?: DateOrder | undefined;
  /** The first of the hundred years that a two-digit year can mean. Without it, such a year is rejected. */
  readonly firstYear?: number | undefined;
}

/** A cell that is invalid, or cannot be read without guessing. The message names the option that decides it. */
export class CellError extends PhrasedError {}

const date =
  /^(\d{1,4})([./-])(\d{1,2})\2(\d{1,4})(?:,? +(\d{1,2}):(\d{2})(?::(\d{2}))?(?:[ \u202f]?([ap])m)?)?$/i;
const isoDate = /^\d{4}-\d{2}-\d{2}(?: |$)/;
/** A year has two or four digits, so `1.2.3` is not a date in any order. */
const hasYear = /^(?:\d{1,2}\D\d+\D(?:\d{2}|\d{4})|\d{4}\D\d+\D\d{1,2})(?!\d)/;
const startsWithShortYear = /^\d{2}\D\d+\D\d(?!\d)/;

/** Converts a date such as `31.12.2026` to ISO 8601. Returns undefined for other text. Throws `CellError`. */
export function toIsoDate(text: string, { dates, firstYear }: DateOptions): string | undefined {
  const match = date.exec(text);
  if (!match || dates === 'text') return undefined;
  if (isoDate.test(text)) {
    // An ISO date is left unchanged, but it must be valid if the column is declared as ymd.
    if (dates === 'ymd') convertDate(match, { dates, firstYear });
    return undefined;
  }
  if (!hasYear.test(text) && !(dates === 'ymd' && startsWithShortYear.test(text))) return undefined;
  if (dates === undefined)
    throw new CellError(
      `"${text}" may be a date. Pass --dates COLUMN=dmy, mdy or ymd to store it in ISO 8601, or --dates text to keep it`,
    );
  return convertDate(match, { dates, firstYear });
}

/** Returns a matched date in ISO 8601. Throws `CellError` if its day or time does not exist. */
function convertDate(
  match: RegExpExecArray,
  { dates, firstYear }: DateOptions & { readonly dates: keyof typeof orders },
): string {
  const [text] = match;
  const parts = [match[1], match[3], match[4]];
  const [year = '', month = '', day = ''] = orders[dates].map((index) => parts[index]);
  // Check the day against the leap year 2000 first, so that an impossible date is reported before a missing
  // --first-year.
  const isValid = (fullYear: number): boolean =>
    isCalendarDay(fullYear, Number(month), Number(day));
  const fullYear =
    year.length === 2 && isValid(2_000) ? withCentury(year, text, firstYear) : Number(year);
  if (fullYear < 1_000 || !isValid(fullYear))
    throw new CellError(
      `"${text}" is not a valid date for --dates ${dates}. Correct it, or pass --text COLUMN to keep it`,
    );
  const time = formatTime(match.slice(5), text);
  return `${fullYear}-${twoDigits(month)}-${twoDigits(day)}${time}`;
}

/** Returns true if the day exists. `Date` alone would turn February 31 into a day in March. */
export function isCalendarDay(year: number, month: number, day: number): boolean {
  const parsed = new Date(Date.UTC(year, month - 1, day));
  return parsed.getUTCMonth() === month - 1 && parsed.getUTCDate() === day;
}

export function withCentury(year: string, text: string, firstYear: number | undefined): number {
  if (firstYear === undefined)
    throw new CellError(
      `"${text}" has a two-digit year. Pass --first-year 1970 to read such years as 1970 to 2069, or --text COLUMN if it is not a date`,
    );
  return firstYear + ((Number(year) - (firstYear % 100) + 100) % 100);
}

/** Converts `4:05 PM` to `T16:05:00`. Returns '' for a date without a time. */
function formatTime(parts: readonly (string | undefined)[], text: string): string {
  const [hourText, minute = '00', second = '00', meridiem] = parts;
  if (hourText === undefined) return '';
  const hour = Number(hourText);
  const isHour = meridiem === undefined ? hour <= 23 : hour >= 1 && hour <= 12;
  if (!isHour || Number(minute) > 59 || Number(second) > 59)
    throw new CellError(
      `"${text}" has an invalid time of day. Correct it, or pass --text COLUMN to keep it`,
    );
  const hours = meridiem === undefined ? hour : (hour % 12) + (/p/i.test(meridiem) ? 12 : 0);
  return `T${twoDigits(String(hours))}:${minute}:${second}`;
}

function twoDigits(digits: string): string {
  return digits.padStart(2, '0');
}
