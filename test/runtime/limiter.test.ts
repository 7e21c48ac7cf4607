import { setImmediate as nextTick } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { forEachLimited, Limiter, QueueFullError } from '../../src/base/runtime/limiter.ts';

/** Tasks that the test finishes by hand. */
function manualTasks() {
  const started = new Map<number, PromiseWithResolvers<number>>();
  const start = (id: number) => started.set(id, Promise.withResolvers()).get(id)!.promise;
  return { started, start };
}

test('a limiter starts queued tasks in order, also after a failure, and rejects overflow', async () => {
  const limiter = new Limiter({ maxRunning: 2, maxQueued: 2 });
  const { started, start } = manualTasks();
  const results = Promise.allSettled([0, 1, 2, 3].map((id) => limiter.run(() => start(id))));
  await expect(limiter.run(() => start(4))).rejects.toThrow(QueueFullError);
  expect([...started.keys()]).toEqual([0, 1]);

  started.get(1)!.reject(new Error('failed'));
  await nextTick();
  expect([...started.keys()]).toEqual([0, 1, 2]);
  started.get(0)!.resolve(0);
  await nextTick();
  for (const id of [2, 3]) started.get(id)!.resolve(id);
  expect((await results).map(({ status }) => status)).toEqual([
    'fulfilled',
    'rejected',
    'fulfilled',
    'fulfilled',
  ]);

  for (const id of [5, 6]) void limiter.run(() => start(id));
  expect([...started.keys()]).toEqual([0, 1, 2, 3, 5, 6]);
});

test('forEachLimited visits every item within the limit', async () => {
  const visited: number[] = [];
  let running = 0;
  let peak = 0;
  await forEachLimited([1, 2, 3, 4, 5], 2, async (item) => {
    peak = Math.max(peak, ++running);
    await nextTick();
    visited.push(item);
    running--;
  });
  expect({ visited, peak }).toEqual({ visited: [1, 2, 3, 4, 5], peak: 2 });
});

test('after a failure, forEachLimited starts nothing new and waits for calls in flight', async () => {
  const { started, start } = manualTasks();
  let error: unknown;
  const done = forEachLimited([0, 1, 2], 2, start).catch((reason: unknown) => (error = reason));
  started.get(0)!.reject(new Error('first'));
  await nextTick();
  expect(error).toBeUndefined();
  started.get(1)!.resolve(1);
  await done;
  expect(error).toEqual(new Error('first'));
  expect([...started.keys()]).toEqual([0, 1]);
});
