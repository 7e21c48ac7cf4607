import { expect, test } from '@jest/globals';
import { InputDelay } from '../../src/base/runtime/input-delay.ts';

/** Runs steps such as `busy 20`. At `read`, the loop has finished reading its sockets. */
function run(steps: string) {
  const tasks = [];
  let [nowMs, idleMs] = [0, 0];
  const delay = new InputDelay({
    monotonicMs: () => nowMs,
    idleMs: () => idleMs,
    afterReading: (task) => tasks.push(task),
  });
  const estimates = [];
  for (const [step, ms = 0] of steps.split(', ').map((one) => one.split(' '))) {
    nowMs += Number(ms);
    if (step === 'idle') idleMs += Number(ms);
    if (step === 'read') for (const task of tasks.splice(0)) task();
    if (step === 'message') estimates.push(delay.estimateMs());
  }
  return { estimates, tasks };
}

test.each([
  ['behind a long tick', 'read, busy 400, message', [400]],
  ['behind another message', 'read, busy 400, message, busy 100, message', [400, 500]],
  ['behind several long ticks', 'read, busy 400, read, busy 200, message', [200]],
  ['behind a short tick', 'read, busy 49, message', [0]],
  ['after the loop has caught up', 'read, busy 400, idle 1, message', [0]],
  ['after an earlier idle time', 'read, idle 900, read, busy 400, message', [400]],
  ['after a freeze', 'read, busy 60000, message', [1_000]],
  ['after a quiet time', 'idle 10000, read, busy 400, message, read, busy 90, message', [0, 90]],
])('the delay of a message %s', (_, steps, expected) => {
  expect(run(`message, ${steps}`).estimates).toEqual([0, ...expected]);
});

test('the loop has one watcher, and none once messages have stopped', () => {
  expect(run('message, message, read, message').tasks).toHaveLength(1);
  expect(run('message, read, idle 10000, read').tasks).toEqual([]);
});
