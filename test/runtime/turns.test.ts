import { expect, test } from '@jest/globals';
import { Turns } from '../../src/base/runtime/turns.ts';

test('a burst is spread over ticks, in which the flows take turns and each keeps its order', async () => {
  const tasks = [];
  const turns = new Turns({ endOfTick: (task) => tasks.push(task) }, 3);
  let started = [];
  for (const task of 'a1 a2 a3 a4 a5 a6 a7 a8 b1 c1 c2'.split(' ')) {
    const turn = turns.take(task[0]);
    if (turn) void turn.then(() => started.push(task));
    else started.push(task);
  }
  const ticks = [];
  while (tasks.length > 0) {
    ticks.push(started.join(' '));
    started = [];
    for (const task of tasks.splice(0)) task();
    await Promise.resolve();
  }
  expect(ticks).toEqual(['a1 a2 a3', 'a4 b1 c1', 'a5 c2 a6', 'a7 a8']);
  expect(turns.take('a')).toBeUndefined();
});
