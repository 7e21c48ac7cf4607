import { expect, test } from '@jest/globals';
import { ByteBudget } from '../../../src/data/service/cache/byte-budget.ts';
import { tokenOf } from '../../../src/replication/placement/token.ts';
import { ManualClock } from '../../support/manual-clock.ts';

function fill(budget, tenant, count, bytes = 10_500) {
  return Array.from({ length: count }, () => {
    const item = { tenant, isRemoved: false, onRemove: () => (item.isRemoved = true) };
    budget.charge(item, bytes);
    return item;
  });
}
const kept = (items) => items.filter(({ isRemoved }) => !isRemoved).length;

test('a tenant over its limit evicts only its own entries', () => {
  const budget = new ByteBudget({ maxBytes: 100_000, maxTenantBytes: 50_000 }, new ManualClock());
  const [quiet, noisy] = [fill(budget, 'quiet', 2), fill(budget, 'noisy', 100)];
  expect([kept(quiet), kept(noisy)]).toEqual([2, 4]);
});

test('all tenants together stay within the total', () => {
  const budget = new ByteBudget({ maxBytes: 100_000, maxTenantBytes: 50_000 }, new ManualClock());
  const items = ['a', 'b', 'c', 'd'].flatMap((tenant) => fill(budget, tenant, 4));
  expect(kept(items)).toBe(9);
  expect(budget.bytes).toBeLessThanOrEqual(100_000);
});

test('nothing stays charged after a release or for a value that is too large', () => {
  const budget = new ByteBudget({ maxBytes: 100_000, maxTenantBytes: 100_000 }, new ManualClock());
  budget.release(fill(budget, 'a', 1)[0]);
  expect(kept(fill(budget, 'a', 1, 200_000))).toBe(0);
  expect(budget.bytes).toBe(0);
});

/** Opens a cache for 100 items. `read` makes one pass over a tenant's items, and returns the number of hits. */
function openShared(limits = {}) {
  const clock = new ManualClock();
  const budget = new ByteBudget({ maxBytes: 1_000_000, ...limits }, clock);
  const items = new Map();
  const read = (tenant, count) => {
    let hits = 0;
    for (let n = 0; n < count; n++) {
      const hash = tokenOf(`${tenant}${n}`);
      budget.countRead(hash);
      if (items.has(hash)) {
        budget.touch(items.get(hash));
        hits += 1;
      } else if (budget.recentReads(hash) >= budget.readsToEnter(tenant, 10_000)) {
        items.set(hash, { tenant, hash, onRemove: () => items.delete(hash) });
        budget.charge(items.get(hash), 10_000);
      }
    }
    return hits;
  };
  return { clock, read };
}

test('a tenant borrows the memory that others do not need, and returns it however popular its items are', async () => {
  const { clock, read } = openShared();
  for (let pass = 0; pass < 10; pass++) read('busy', 100);
  expect(read('busy', 100)).toBe(100);
  read('quiet', 30);
  for (let pass = 0; pass < 50; pass++) read('busy', 100);
  expect(read('quiet', 30)).toBe(30);
  await clock.advance(30_000);
  expect(read('busy', 100)).toBe(70);
  await clock.advance(30_000);
  read('busy', 100);
  expect(read('busy', 100)).toBe(100);
});

test.each([2, 5])('%d tenants that each want all the memory get similar shares', (count) => {
  const { read } = openShared();
  const pass = () => [...'abcde'].slice(0, count).map((tenant) => read(tenant, 100));
  for (let passes = 0; passes < 5; passes++) pass();
  expect(Math.min(...pass())).toBeGreaterThanOrEqual(70 / count);
});

test('a tenant borrows nothing beyond a limit that is set', () => {
  const { read } = openShared({ maxTenantBytes: 400_000 });
  read('busy', 100);
  expect(read('busy', 100)).toBe(40);
});
