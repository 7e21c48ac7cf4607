import { afterEach, expect, jest, test } from '@jest/globals';
import { Admission } from '../../src/security/quotas/admission.ts';
import { limitStore } from '../../src/security/quotas/limited-store.ts';
import { StorageUsage } from '../../src/security/quotas/storage-usage.ts';
import { UsageReport } from '../../src/security/quotas/usage.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { openOverMemory } from '../support/over-memory.ts';

const me = { tenant: 'acme' };
let assembled;
afterEach(() => assembled.close());

/** The tenant is counted once, as empty, so the quota sees only this gateway's estimate. */
async function open(conflicts = 'SIBLINGS') {
  assembled = openOverMemory({ requestMs: 10_000 });
  const [clock, quota] = [new ManualClock(), {}];
  const admission = new Admission({ clock, quotaOf: () => ({ ...quota }) });
  const gossipTables = [{ sizes: async () => ({ sizes: [] }) }];
  const deps = { clock, admission, store: assembled.store };
  const sizes = new StorageUsage({ ...deps, log: silentLog, gossipTables });
  const store = limitStore({ ...deps, sizes });
  for (const name of ['a', 'b']) await store.createKeyspace(me, name, { conflicts });
  await store.createIndex(me, 'a', { name: 'byTag', fields: ['/title', '/tags/*'] });
  const put = (keyspace, value, key = 'k') =>
    store.put(me, { keyspace, key, value: JSON.stringify(value), overwrite: true }, {});
  const usage = new UsageReport({ ...deps, sizes });
  return { store, quota, admission, put, usage, bytes: () => sizes.upperBound('acme').bytes };
}

const tags = Array.from({ length: 100 }, (_, n) => n);
const title = 'x'.repeat(500);
const byTitle = { name: 'byTitle', fields: ['/title'] };
const exceeds = (quota) => ({ code: 'LIMIT_EXCEEDED', details: { quota } });

test('the index quota covers all keyspaces, and dropping an index frees it', async () => {
  const { store, quota, usage } = await open();
  quota.indexes = 1;
  await expect(store.createIndex(me, 'b', byTitle)).rejects.toMatchObject({
    message: 'Index quota reached: 1 in use (limit 1).',
    details: { quota: 'indexes', limit: 1, used: 1 },
  });
  await store.dropIndex(me, { keyspace: 'a', index: 'byTag' });
  await store.createIndex(me, 'b', byTitle);
  expect((await usage.of('acme')).indexes).toBe(1);
});

test('a write is refused if its index entries do not fit', async () => {
  const { quota, put } = await open();
  quota.storedBytes = 10_000;
  await put('b', { title, tags });
  await expect(put('a', { title, tags })).rejects.toMatchObject(exceeds('storedBytes'));
});

test('at the storage quota, no index can be created, and only a smaller value fits', async () => {
  const { store, quota, put, bytes } = await open();
  quota.storedBytes = 10_000;
  await put('a', { note: title + title });
  quota.storedBytes = bytes();
  await expect(store.createIndex(me, 'b', byTitle)).rejects.toMatchObject(exceeds('storedBytes'));
  await expect(put('a', { title, tags })).rejects.toMatchObject(exceeds('storedBytes'));
  await put('a', { note: title });
  expect(await store.dropIndex(me, { keyspace: 'a', index: 'byTag' })).toBe(true);
});

test('a small edit that enlarges the entries of a merged document is counted', async () => {
  const { store, quota, put, bytes } = await open('MERGE');
  quota.storedBytes = 1_000_000;
  await put('a', { tags });
  const before = bytes();
  const changes = [{ kind: 'set', path: '/title', value: JSON.stringify(title) }];
  await store.update(me, { keyspace: 'a', key: 'k', changes }, {});
  expect(bytes() - before).toBeGreaterThan(100 * title.length);
});

test('allowed levels and scan charges apply to index reads', async () => {
  const { store, quota, admission } = await open();
  const args = { keyspace: 'a', index: 'byTag' };
  const charge = jest.spyOn(admission, 'chargeUserCost');
  for (const first of [999, 1_000]) await store.find(me, { ...args, first }, {});
  expect(charge).toHaveBeenCalledTimes(1);
  await store.skippedKeys(me, args);
  quota.allowedLevels = ['ONE'];
  await store.find(me, args, { level: 'ONE' });
  for (const read of [
    () => store.find(me, args, { level: 'ALL' }),
    () => store.skippedKeys(me, args),
  ])
    await expect(read()).rejects.toMatchObject({ code: 'LEVEL_NOT_ALLOWED' });
});
