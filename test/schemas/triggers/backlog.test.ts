import { expect, test } from '@jest/globals';
import { seededRandom } from '../../../src/base/runtime/random.ts';
import { Backlog } from '../../../src/data/schemas/triggers/backlog.ts';
import { retryOf } from '../../../src/data/schemas/triggers/retries.ts';
import { newTask } from '../../../src/data/schemas/triggers/task-queue.ts';

const minuteMs = 60_000;
const stepMs = 250;

function table() {
  const rows = new Map();
  return { read: (key) => rows.get(key), write: (key, row) => rows.set(key, row) };
}

/** Changes every record twice, while its handler fails. Returns the backlog's size some minutes after each change. */
async function sizesOf(count, retry) {
  const records = { heads: table(), pages: table() };
  const backlog = new Backlog({ records, term: 1, key: 't/Post', storageName: 'Post' });
  const { queue } = backlog;
  const random = seededRandom(1);
  const sizes = [];
  let nowMs = 0;
  for (const minutes of [15, 11]) {
    for (let id = 0; id < count; id += 1) {
      queue.add(newTask({ key: `p${id}`, seen: new Map(), depth: 0 }, nowMs));
      if (id % 100 === 0) await backlog.spill();
    }
    for (const endMs = nowMs + minutes * minuteMs; nowMs < endMs; nowMs += stepMs) {
      for (const isFailing of [true, false])
        for (const task of queue.take(Infinity, { nowMs, isFailing }))
          queue.finish(task.key, retry(task, { isConflict: false, nowMs, random }));
      if (backlog.hasDuePage(nowMs)) await backlog.load(nowMs);
    }
    sizes.push((await backlog.save('Post')).failing);
  }
  return sizes;
}

test('a failing record in a page that changes again has one task after two turns', async () => {
  expect(await sizesOf(5_000, retryOf)).toEqual([5_000, 5_000]);
});

test('control: retries without a common turn leave some records with two tasks', async () => {
  const [, after] = await sizesOf(5_000, (task, options) => ({
    ...retryOf({ ...task, key: String(options.random.next()) }, options),
    key: task.key,
  }));
  expect(after).toBeGreaterThan(5_000);
});
