import { expect, test } from '@jest/globals';
import { parseDateTime } from '../../src/base/runtime/date-time.ts';

test.each([
  ['2027-01-31T00:00:00Z', '2027-01-31T00:00:00.000Z'],
  ['2027-01-31T00:00:00+02:00', '2027-01-30T22:00:00.000Z'],
  ['2027-01-31T00:00:00.5-0330', '2027-01-31T03:30:00.500Z'],
  ['2027-01-31T00:00:00.123456+00', '2027-01-31T00:00:00.123Z'],
  ['2028-02-29t23:59z', '2028-02-29T23:59:00.000Z'],
])('%s parses to the same instant in any time zone', (text, instant) => {
  expect(new Date(parseDateTime(text)!).toISOString()).toBe(instant);
});

test.each([
  '2027-01-31T00:00:00',
  '2027-01-31',
  '2027-02-30T00:00:00Z',
  '2027-02-29T00:00:00Z',
  '2027-13-01T00:00:00Z',
  '2027-01-31T24:00:00Z',
  '2027-01-31T00:60:00Z',
  '2027-01-31T00:00:60Z',
  '2027-01-31T00:00:00+19:00',
  '2027-01-31T00:00:00+02:60',
  '2027-01-31 00:00:00Z',
  ' 2027-01-31T00:00:00Z',
  '+002027-01-31T00:00:00Z',
  'Sun, 31 Jan 2027 00:00:00 GMT',
  '',
])('"%s" is rejected', (text) => {
  expect(parseDateTime(text)).toBeUndefined();
});
