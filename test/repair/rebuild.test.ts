import { expect, test } from '@jest/globals';
import type { RepairKeyspace } from '../../src/replication/repair/anti-entropy/repair-keyspace.ts';
import { RepairTally } from '../../src/replication/repair/anti-entropy/repair-summary.ts';
import { isComplete, rebuildKeyspaces } from '../../src/replication/repair/identity/rebuild.ts';

/** Rebuilds keyspaces that each fail the given number of passes. */
async function rebuild(failures: Readonly<Record<string, number>>) {
  const passes: string[] = [];
  const running = { now: 0, max: 0 };
  const pass = async ({ name }: RepairKeyspace): Promise<RepairTally> => {
    const earlier = passes.filter((other) => other === name).length;
    passes.push(name);
    running.max = Math.max(running.max, (running.now += 1));
    await Promise.resolve();
    running.now -= 1;
    const result = new RepairTally();
    if (earlier < failures[name]!) result.fail('replica-2', new Error('timed out'), 1);
    return result;
  };
  const keyspaces = Object.keys(failures).map((name) => ({ name }) as RepairKeyspace);
  const summary = await rebuildKeyspaces({ pass }, keyspaces, {});
  return { summary, passes, maxRunning: running.max };
}

test('only the keyspace that failed is compared again', async () => {
  const { summary, passes } = await rebuild({ a: 1, b: 0, c: 0 });
  expect(passes).toEqual(['a', 'b', 'c', 'a']);
  expect(isComplete(summary)).toBe(true);
});

test('a keyspace that keeps failing leaves the rebuild incomplete', async () => {
  const { summary, passes } = await rebuild({ a: 0, b: Infinity });
  expect(passes).toEqual(['a', 'b', 'b', 'b']);
  expect(isComplete(summary)).toBe(false);
  expect([...summary.errors]).toEqual([['replica-2', 'timed out']]);
});

test('eight keyspaces are compared concurrently', async () => {
  const many = Object.fromEntries(Array.from({ length: 20 }, (_, index) => [`k${index}`, 0]));
  const { passes, maxRunning } = await rebuild(many);
  expect([passes.length, maxRunning]).toEqual([20, 8]);
});
