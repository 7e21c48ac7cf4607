import { describe, expect, test } from '@jest/globals';
import { EventQueue } from '../../../src/data/feed/subscription/event-queue.ts';

const limits = { maxLength: 3, maxSize: 100 };
const item = (value: string, size = 1) => ({ create: () => value, size });

describe('EventQueue', () => {
  test('return() ends a pending next() and closes immediately', async () => {
    let closed = 0;
    const queue = new EventQueue<string>(limits, () => closed++);
    const waiting = queue.next();
    await queue.return();
    expect(closed).toBe(1);
    expect(await waiting).toEqual({ value: undefined, done: true });
    expect(await queue.next()).toEqual({ value: undefined, done: true });
  });

  test('rejects items beyond its length or size limit, and builds events lazily', async () => {
    const queue = new EventQueue<string>(limits, () => undefined);
    expect([
      queue.push(item('a', 60)),
      queue.push(item('b', 60)),
      queue.push(item('c', 20)),
    ]).toEqual([true, false, true]);
    let made = 0;
    queue.push({ create: () => String(++made), size: 1 });
    expect(queue.push(item('full'))).toBe(false);
    queue.replace(item('gap'));
    expect([made, queue.length]).toEqual([0, 1]);
    expect(await queue.next()).toEqual({ value: 'gap', done: false });
  });

  test('throws an error after the items queued before it', async () => {
    const queue = new EventQueue<string>(limits, () => undefined);
    queue.push(item('a'));
    queue.fail(new Error('broken'));
    expect(await queue.next()).toEqual({ value: 'a', done: false });
    await expect(queue.next()).rejects.toThrow('broken');
    expect((await queue.next()).done).toBe(true);
  });

  test('blocks a producer until there is capacity or the queue closes', async () => {
    const queue = new EventQueue<string>(limits, () => undefined);
    for (const value of ['a', 'b', 'c']) queue.push(item(value));
    let roomy = false;
    const room = queue.waitForCapacity().then(() => (roomy = true));
    await queue.next();
    await Promise.resolve();
    expect(roomy).toBe(false);
    await queue.next();
    await room;
    await queue.return();
    await queue.waitForCapacity();
  });
});
