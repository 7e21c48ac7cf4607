import { expect, test } from '@jest/globals';
import { ByteBudget } from '../../../src/data/service/cache/byte-budget.ts';

function fill(budget, tenant, count, bytes = 10_500) {
  return Array.from({ length: count }, () => {
    const item = { tenant, isRemoved: false, onRemove: () => (item.isRemoved = true) };
    budget.charge(item, bytes);
    return item;
  });
}
const kept = (items) => items.filter(({ isRemoved }) => !isRemoved).length;

test('a tenant over its limit evicts only its own entries', () => {
  const budget = new ByteBudget({ maxBytes: 100_000, maxTenantBytes: 50_000 });
  const [quiet, noisy] = [fill(budget, 'quiet', 2), fill(budget, 'noisy', 100)];
  expect([kept(quiet), kept(noisy)]).toEqual([2, 4]);
});

test('all tenants together stay within the total', () => {
  const budget = new ByteBudget({ maxBytes: 100_000, maxTenantBytes: 50_000 });
  const items = ['a', 'b', 'c', 'd'].flatMap((tenant) => fill(budget, tenant, 4));
  expect(kept(items)).toBe(9);
  expect(budget.bytes).toBeLessThanOrEqual(100_000);
});

test('nothing stays charged after a release or for a value that is too large', () => {
  const budget = new ByteBudget({ maxBytes: 100_000, maxTenantBytes: 100_000 });
  budget.release(fill(budget, 'a', 1)[0]);
  expect(kept(fill(budget, 'a', 1, 200_000))).toBe(0);
  expect(budget.bytes).toBe(0);
});
