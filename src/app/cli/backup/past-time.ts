import { parseDateTime } from '../../../base/runtime/date-time.ts';
import { UsageError } from '../args.ts';
import { printable } from '../output/printable.ts';

const unitsMs: Readonly<Record<string, number>> = {
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

const agePattern = /^(\d{1,6}|an?\b) *([smhd]|(?:sec(?:ond)?|min(?:ute)?|hour|day)s?)(?: +ago)?$/;

/** Parses the value of the option `name`: a time, or an age such as `10m` or `10 minutes ago`. */
export function parsePastMoment(name: string, text: string): (nowMs: number) => number {
  const [, count = '', unit = ''] = agePattern.exec(text.trim().toLowerCase()) ?? [];
  const unitMs = unitsMs[unit.charAt(0)];
  if (unitMs) return (nowMs) => nowMs - (count.startsWith('a') ? 1 : Number(count)) * unitMs;
  const atMs = parseDateTime(text.trim());
  if (atMs !== undefined) return () => atMs;
  throw new UsageError(
    `--${name} must be a valid time with a UTC offset, such as 2026-03-02T14:05:00+01:00, or an age such as 10m or "10 minutes ago"; got "${printable(text)}".`,
  );
}
