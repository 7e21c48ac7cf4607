import { isCalendarDay } from './csv/dates.ts';
import { FileError } from './decode.ts';
import { excerpt, type Row } from './row.ts';

/** ISO 8601, and the variations that psql, pandas and BigQuery print. */
const timestamp =
  /^(\d{4})-(\d\d)-(\d\d)[T ]([01]\d|2[0-3]):([0-5]\d)(:[0-5]\d(?:\.\d+)?)? ?(?:Z|UTC|GMT|([+-](?:[01]\d|2[0-3]))(?::?([0-5]\d))?)$/i;

/**
 * Parses the expiry of a row. An empty string, `null` and Postgres's `infinity` mean that the key does not expire. A
 * time without a UTC offset is ambiguous and is rejected.
 */
export function readExpiry(input: string, line: number): Pick<Row, 'expiresAt' | 'isPermanent'> {
  const text = input.trim();
  if (/^(|null|infinity)$/i.test(text)) return { expiresAt: undefined, isPermanent: true };
  const expiresAt = fromTimestamp(text) ?? fromUnixTime(text);
  if (expiresAt !== undefined) return { expiresAt };
  throw new FileError(
    line,
    `the expiry must be a time with a UTC offset, such as 2027-01-31T12:00:00Z, or Unix time in seconds (10 digits) or milliseconds (13 digits); got ${excerpt(text)}`,
  );
}

function fromTimestamp(text: string): string | undefined {
  const match = timestamp.exec(text);
  if (!match) return undefined;
  const [, year, month, day, hour, minute, seconds = ':00', zoneHours, zoneMinutes = '00'] = match;
  if (!isCalendarDay(Number(year), Number(month), Number(day))) return undefined;
  const zone = zoneHours === undefined ? 'Z' : `${zoneHours}:${zoneMinutes}`;
  return `${[year, month, day].join('-')}T${[hour, minute].join(':')}${seconds}${zone}`;
}

/** The digit counts cover 2001 to 2286 in both units. A smaller number is probably a duration, not a time. */
export function fromUnixTime(text: string): string | undefined {
  if (/^[1-9]\d{9}(\.\d+)?$/.test(text)) return new Date(Number(text) * 1_000).toISOString();
  if (/^[1-9]\d{12}(\.\d+)?$/.test(text)) return new Date(Number(text)).toISOString();
  return undefined;
}
