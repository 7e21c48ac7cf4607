import { afterEach, expect, test } from '@jest/globals';
import { Admission } from '../../src/security/quotas/admission.ts';
import { limitStore } from '../../src/security/quotas/limited-store.ts';
import { StorageUsage } from '../../src/security/quotas/storage-usage.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { openOverMemory } from '../support/over-memory.ts';

const me = { tenant: 'acme' };
const levels = { minimumWriteLevel: 'LINEARIZABLE', defaultWriteLevel: 'LINEARIZABLE' };
let assembled;
afterEach(() => assembled.close());

/** The tenant is counted once, as empty, so the quota sees only this gateway's estimate. */
async function open(quota) {
  assembled = openOverMemory({ requestMs: 30_000 });
  const clock = new ManualClock();
  const admission = new Admission({ clock, quotaOf: () => ({ ...quota }) });
  const gossipTables = [{ sizes: async () => ({ sizes: [] }) }];
  const deps = { clock, admission, store: assembled.store };
  const sizes = new StorageUsage({ ...deps, log: silentLog, gossipTables });
  const store = limitStore({ ...deps, sizes });
  for (const name of ['a', 'b']) await store.createKeyspace(me, name, levels);
  await store.createKeyspace(me, 'docs', { ...levels, conflicts: 'MERGE' });
  const transact = (writes, checks = []) => store.transact(me, { checks, writes }, {});
  const valuesOf = async (keys) => {
    const { entries } = await assembled.store.snapshot(me, { keys }, {});
    return entries.map(({ live }) => live[0]?.value);
  };
  return { store, transact, valuesOf, used: () => sizes.upperBound('acme') };
}

const put = (keyspace, key, value) => ({
  kind: 'put',
  keyspace,
  key,
  value: JSON.stringify(value),
});
const set = (key, path, value) => {
  const changes = [{ kind: 'set', path, value: JSON.stringify(value) }];
  return { kind: 'update', keyspace: 'docs', key, changes };
};
const exceeds = (quota) => ({ code: 'LIMIT_EXCEEDED', outcome: 'NONE', details: { quota } });

test('a transaction counts as much as its writes do alone, with their index entries', async () => {
  const { store, transact, used } = await open({ storedBytes: 1_000_000 });
  for (const name of ['b', 'docs'])
    await store.createIndex(me, name, { name: 'byTag', fields: ['/tags/*'] });
  const tags = ['x', 'y', 'z'];
  const writesTo = (key) => [
    put('a', key, { tags }),
    put('b', key, { tags }),
    set(key, '/tags', tags),
  ];
  for (const write of writesTo('1')) await store[write.kind](me, write, {});
  const alone = used();
  // The entries of a key that is only checked add nothing.
  await transact(writesTo('2'), [{ keyspace: 'docs', key: '1', expect: { absent: false } }]);
  expect(alone.keys).toBe(3);
  expect(used()).toEqual({ keys: 6, bytes: 2 * alone.bytes });
});

test('writes that do not fit together are all refused', async () => {
  const { transact, valuesOf } = await open({ keys: 2 });
  const writes = [put('a', 'k', 1), put('b', 'k', 2), set('k', '/n', 3)];
  await expect(transact(writes)).rejects.toMatchObject(exceeds('keys'));
  expect(await valuesOf(writes)).toEqual([undefined, undefined, undefined]);
  expect((await transact(writes.slice(0, 2))).applied).toBe(true);
});

test('a transaction whose check fails uses no quota', async () => {
  const { transact, used } = await open({ keys: 2 });
  const writes = [put('a', 'k', 1), put('b', 'k', 2)];
  const failing = [{ keyspace: 'a', key: 'k', expect: { absent: false } }];
  expect((await transact(writes, failing)).applied).toBe(false);
  expect(used()).toEqual({ keys: 0, bytes: 0 });
});

test('at the limit, a transaction can still replace, check and delete keys', async () => {
  const { transact } = await open({ keys: 2 });
  await transact([put('a', 'ada', 50), put('a', 'bob', 50)]);
  expect((await transact([put('a', 'ada', 20), put('a', 'bob', 80)])).applied).toBe(true);
  const adding = transact([put('a', 'ada', 10), put('a', 'eve', 10)]);
  await expect(adding).rejects.toMatchObject(exceeds('keys'));
  const check = { keyspace: 'a', key: 'ada', expect: { value: '20' } };
  const deletion = { kind: 'delete', keyspace: 'a', key: 'bob' };
  expect((await transact([deletion], [check])).applied).toBe(true);
});

test('the value quota applies to each value, and to the document that an update leaves', async () => {
  const { transact, valuesOf } = await open({ valueBytes: 100 });
  const text = 'x'.repeat(60);
  expect((await transact([put('a', 'k', text), set('k', '/a', text)])).applied).toBe(true);
  const large = transact([put('a', 'other', 1), put('b', 'k', text + text)]);
  await expect(large).rejects.toMatchObject(exceeds('valueBytes'));
  const merged = transact([put('a', 'other', 1), set('k', '/b', text)]);
  await expect(merged).rejects.toThrow(/100/);
  expect(await valuesOf([{ keyspace: 'a', key: 'other' }])).toEqual([undefined]);
});

test('too many writes get the error of that limit, not of a quota', async () => {
  const { transact } = await open({ keys: 2 });
  const writes = Array.from({ length: 101 }, (_, n) => put('a', `k${n}`, 1));
  await expect(transact(writes)).rejects.toMatchObject({ code: 'BAD_USER_INPUT' });
});

test('a tenant that may not use LINEARIZABLE gets neither transactions nor snapshots', async () => {
  const { store, transact } = await open({ allowedLevels: ['QUORUM'] });
  const refused = { code: 'LEVEL_NOT_ALLOWED', details: { asked: 'LINEARIZABLE' } };
  await expect(transact([put('a', 'k', 1)])).rejects.toMatchObject(refused);
  const keys = [{ keyspace: 'a', key: 'k' }];
  await expect(store.snapshot(me, { keys }, {})).rejects.toMatchObject(refused);
});
