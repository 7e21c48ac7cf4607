import { expect, test } from '@jest/globals';
import { repeat } from '../../src/base/runtime/loop.ts';
import { ManualClock } from '../support/manual-clock.ts';

test('a repeated failure is logged once a minute, and recovery is logged once', async () => {
  const clock = new ManualClock();
  const lines: string[] = [];
  const log = {
    warn: ({ error }: { error: Error }) => lines.push(error.message),
    info: (_: object, text: string) => lines.push(text),
  };
  let reason: string | undefined = 'no majority';
  let runs = 0;
  const loop = repeat({ clock, log, name: 'test', everyMs: 500 }, async () => {
    runs += 1;
    if (reason !== undefined) throw new Error(reason);
  });
  await clock.advance(59_000);
  expect(lines).toEqual(['no majority']);
  expect(runs).toBeGreaterThan(100);
  await clock.advance(60_000);
  reason = 'another one';
  await clock.advance(1_000);
  reason = undefined;
  await clock.advance(5_000);
  loop.stop();
  expect(lines).toEqual(['no majority', 'no majority', 'another one', 'background task recovered']);
});
