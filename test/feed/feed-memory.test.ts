import { expect, test } from '@jest/globals';
import { join } from '../../src/replication/causality/cell.ts';
import { SeenKeys } from '../../src/data/feed/dedup/seen-keys.ts';
import { FeedMemory } from '../../src/data/feed/feed-memory.ts';
import { EventQueue } from '../../src/data/feed/subscription/event-queue.ts';
import { chain } from './support.ts';

/** Each takes about 20,000 bytes. */
const newCell = () => chain('a', ['x'.repeat(10_000)], 1000)[0];
const itemOf = (cell) => ({ create: () => cell, size: 10_000, cells: [cell] });
const queueIn = (memory) =>
  new EventQueue({ maxLength: 1_000, maxSize: Infinity }, () => undefined, memory);
const cacheIn = (memory) => {
  const limits = { maxKeys: 1_000, maxChars: Infinity, oldBeforeUs: 0 };
  return new SeenKeys({ ...limits, join, holders: () => ['r'], nowMs: () => 0, memory });
};

test('a change counts once for all its subscribers, until the last has let it go', async () => {
  const memory = new FeedMemory(100_000);
  const [cell, seen] = [newCell(), cacheIn(memory)];
  const queues = Array.from({ length: 20 }, () => queueIn(memory));
  for (const queue of queues) queue.push(itemOf(cell));
  seen.offer('r', 'k', { cell });
  expect(memory.bytes).toBeLessThan(30_000);
  await queues.pop().return();
  queues.pop().replace({ create: () => 'gap', size: 1 });
  for (const queue of queues) expect((await queue.next()).value).toBe(cell);
  expect(memory.bytes).toBeGreaterThan(20_000);
  seen.clear(0);
  expect(memory.bytes).toBe(0);
});

test('beyond the limit a cache is dropped first, and then the largest queue fails', async () => {
  const memory = new FeedMemory(300_000);
  const [seen, stalled, healthy] = [cacheIn(memory), queueIn(memory), queueIn(memory)];
  const fill = async (queue, count) => {
    for (let n = 0; n < count; n++) queue.push(itemOf(newCell()));
    await Promise.resolve();
  };
  for (let n = 0; n < 8; n++) seen.recordRead(`k${n}`, newCell());
  await fill(healthy, 1);
  await fill(stalled, 8);
  expect([seen.size, seen.evictions, stalled.length]).toEqual([0, 8, 8]);
  await fill(stalled, 8);
  await expect(stalled.next()).rejects.toMatchObject({ code: 'OVERLOADED' });
  expect(healthy.length).toBe(1);
  expect(memory.bytes).toBeLessThan(30_000);
});
