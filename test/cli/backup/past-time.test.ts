import { expect, test } from '@jest/globals';
import { parsePastMoment } from '../../../src/app/cli/backup/past-time.ts';

const nowMs = Date.parse('2026-03-02T12:00:00Z');

test.each([
  ['90s', '2026-03-02T11:58:30'],
  ['10m', '2026-03-02T11:50:00'],
  ['10 minutes ago', '2026-03-02T11:50:00'],
  [' 10 Mins  ago ', '2026-03-02T11:50:00'],
  ['an hour ago', '2026-03-02T11:00:00'],
  ['1 day ago', '2026-03-01T12:00:00'],
  ['2026-03-02T12:05+01:00', '2026-03-02T11:05:00'],
])('%j means %s', (text, time) => {
  expect(parsePastMoment('to', text)(nowMs)).toBe(Date.parse(`${time}Z`));
});

test.each(['', '10', '1 month ago', '10 ms', '-5m', '1.5h', 'am', 'in 5 minutes', '2026-03-02'])(
  '%j is refused',
  (text) => expect(() => parsePastMoment('to', text)).toThrow('--to must be a valid time'),
);
