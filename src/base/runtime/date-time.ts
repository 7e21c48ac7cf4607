const pattern =
  /^(\d{4}-\d\d-\d\d)T(\d\d:\d\d)(:\d\d)?(?:\.(\d{1,9}))?(?:Z|([+-])(\d\d)(?::?(\d\d))?)$/i;

const maxOffsetMinutes = 18 * 60;

/**
 * Parses a timestamp into ms since the Unix epoch, or returns undefined if it is invalid. The UTC offset is required,
 * so that every server reads the same instant. Sub-millisecond digits are truncated.
 *
 * Accepts RFC 3339, plus the ISO 8601 forms without seconds and with `+02` or `+0200`.
 */
export function parseDateTime(text: string): number | undefined {
  const match = pattern.exec(text);
  if (!match) return undefined;
  const [, day = '', time = '', seconds = ':00', fraction = '', sign, hours = '0', minutes = '0'] =
    match;
  const local = `${day}T${time}${seconds}`;
  const localMs = Date.parse(`${local}.${fraction.slice(0, 3).padEnd(3, '0')}Z`);
  // `Date.parse` rolls invalid dates over, reading February 30 as March 2.
  if (Number.isNaN(localMs) || !new Date(localMs).toISOString().startsWith(local)) return undefined;
  const offset = Number(hours) * 60 + Number(minutes);
  if (Number(minutes) > 59 || offset > maxOffsetMinutes) return undefined;
  return localMs - (sign === '-' ? -offset : offset) * 60_000;
}
