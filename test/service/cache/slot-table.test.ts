import { expect, test } from '@jest/globals';
import { SlotTable } from '../../../src/service/cache/slot-table.ts';

const keyspaceOf = (tenant) => ({ tenant, name: 'app', storageName: 'app', version: 1 });

function fill(table, tenant, count) {
  return Array.from({ length: count }, (_, index) => {
    const slot = table.key(keyspaceOf(tenant), '2', `k${index}`);
    table.resize(slot, 10_000);
    return slot;
  });
}
const kept = (slots) => slots.filter(({ isRemoved }) => !isRemoved).length;

test('a tenant over its limit evicts only its own entries', () => {
  const table = new SlotTable({ maxBytes: 100_000, maxTenantBytes: 50_000 });
  const [quiet, noisy] = [fill(table, 'quiet', 2), fill(table, 'noisy', 100)];
  expect([kept(quiet), kept(noisy)]).toEqual([2, 4]);
});

test('all tenants together stay within the total', () => {
  const table = new SlotTable({ maxBytes: 100_000, maxTenantBytes: 50_000 });
  const slots = ['a', 'b', 'c', 'd'].flatMap((tenant) => fill(table, tenant, 4));
  expect(kept(slots)).toBe(9);
  expect(table.bytes).toBeLessThanOrEqual(100_000);
});

test('nothing stays charged after a write or a value that is too large', () => {
  const table = new SlotTable({ maxBytes: 100_000, maxTenantBytes: 100_000 });
  fill(table, 'a', 1);
  table.invalidate('a', 'app', 'k0');
  table.resize(table.page(keyspaceOf('a'), 'page', {}), 200_000);
  expect(table.bytes).toBe(0);
});
