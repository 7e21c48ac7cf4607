import { expect, test } from '@jest/globals';
import { deadlineIn, withDeadline, withTimeout } from '../../src/base/runtime/deadline.ts';
import { ManualClock } from '../support/manual-clock.ts';

test('work that settles in time passes on its result or error and leaves no timer', async () => {
  const clock = new ManualClock();
  await expect(withTimeout(clock, Promise.resolve(7), 50)).resolves.toBe(7);
  await expect(withTimeout(clock, Promise.reject(new Error('failed')), 50)).rejects.toThrow(
    'failed',
  );
  expect(clock.timers).toBe(0);
});

test('slow work resolves with undefined at the deadline, and not before', async () => {
  const clock = new ManualClock();
  const { deadlineMs } = deadlineIn(clock, 50);
  let result: unknown = 'pending';
  void withDeadline(clock, new Promise(() => undefined), deadlineMs).then(
    (value) => (result = value),
  );
  await clock.advance(49);
  expect(result).toBe('pending');
  await clock.advance(1);
  expect(result).toBeUndefined();
});
