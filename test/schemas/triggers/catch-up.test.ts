import { expect, test } from '@jest/globals';
import { CatchUp } from '../../../src/data/schemas/triggers/catch-up.ts';

// A log has one character for each read: "(" opens a window, ")" ends it, "o" does both, and "." does neither.
// The result has the number of the read up to whose start all logs are read, or "." if there is no new one.
test.each([
  ['windows of one page', ['ooo', 'ooo'], '012'],
  ['windows that never end together', ['()()()', '(.)(.)'], '..0..3'],
  ['a window of an earlier term', ['.)o', 'ooo'], '..0'],
  ['a window that was opened before the last result', ['o()o', '()oo'], '.0.2'],
  ['a log that cannot be read', ['ooo', '...'], '...'],
])('catching up with %s', (_, logs, expected) => {
  const catchUp = new CatchUp();
  const results = Array.from(expected, (_result, at) => {
    catchUp.beforeRead({ nowMs: at, monotonicMs: at });
    const read = logs.map((log, id) => ({
      id,
      opensWindow: '(o'.includes(log[at]),
      endsWindow: ')o'.includes(log[at]),
    }));
    return catchUp.afterRead(read)?.nowMs ?? '.';
  });
  expect(results.join('')).toBe(expected);
});
