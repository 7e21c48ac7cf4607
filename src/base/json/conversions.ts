/** Lossless conversions between two spellings of one value: 12 and "12", or a midnight in UTC and its date. */
import { parseDateTime } from '../runtime/date-time.ts';
import { parseDecimal } from './decimal.ts';

/** Each is named after its result. Indexes store these names, so they never change. */
export const conversionNames = ['digits', 'number', 'date', 'time'] as const;

export type Conversion = (typeof conversionNames)[number];

const midnight = 'T00:00:00.000Z';
const dayMs = 86_400_000;

/** For these bounds, a time after midnight acts like the next day. */
const roundedUp = ['lt', 'gte', 'from', 'to'];

/** Returns the date that selects the same days as a time does, if `operator` is a bound. Otherwise returns the value. */
export function toDateBound(operator: string | undefined, value: unknown): unknown {
  const timeMs = typeof value === 'string' ? parseDateTime(value) : undefined;
  const isUp = roundedUp.includes(operator ?? '');
  if (timeMs === undefined || !(isUp || operator === 'gt' || operator === 'lte')) return value;
  const days = (isUp ? Math.ceil : Math.floor)(timeMs / dayMs);
  return new Date(days * dayMs).toISOString().replace(midnight, '');
}

/** Returns the value as it is unless the opposite conversion would bring it back. So "1.50" and "007" stay strings. */
export function convert(to: Conversion | undefined, value: unknown): unknown {
  if (to === 'digits' && typeof value === 'number') return parseDecimal(String(value)) ?? value;
  if (typeof value !== 'string') return value;
  if (to === 'number') return convert('digits', Number(value)) === value ? Number(value) : value;
  if (to === 'time')
    return parseDateTime(value + midnight) === undefined ? value : value + midnight;
  if (to !== 'date') return value;
  const timeMs = parseDateTime(value) ?? NaN;
  return timeMs % dayMs === 0 ? new Date(timeMs).toISOString().replace(midnight, '') : value;
}
