import { expect, test } from '@jest/globals';
import { me } from '../../support/bench.ts';
import { clusterWith, keyOf } from './build-support.ts';
import { linearizable, outcomeOf, putUnclaimed, tryPut, uniqueCluster } from './unique-support.ts';

/** Sums up the pages of a verification or a repair. */
async function findings(cluster, args = {}) {
  const total = { violations: [], unclaimedKeys: [], repairedKeys: [] };
  let after;
  do {
    const page = await cluster.call('verifyIndex', { index: 'byEmail', ...args, after });
    for (const [name, list] of Object.entries(total)) list.push(...page[name]);
    after = page.endCursor;
  } while (after);
  return total;
}

const nothing = { violations: [], unclaimedKeys: [], repairedKeys: [] };
const repair = { repairClaims: true };

test('finds duplicates, whether or not one has the claim, and repairs what it can', async () => {
  const cluster = await uniqueCluster();
  await cluster.put('ada', { email: 'a' });
  await cluster.put('old', { email: 'o' }, { args: { ttlSeconds: 60 } });
  expect(await findings(cluster)).toEqual(nothing);
  const damage = { bob: 'b', cy: 'c', di: 'c', eve: 'a', odd: {}, old: 'o' };
  for (const [key, email] of Object.entries(damage))
    await cluster.run(putUnclaimed(cluster.here, await cluster.record(), key, { email }));
  const violations = [
    { key: 'cy', existingKey: 'di' },
    { key: 'di', existingKey: 'cy' },
    { key: 'eve', existingKey: 'ada' },
    { key: 'odd', reason: 'OBJECT' },
  ];
  // The claim of "old" would expire before its value.
  const found = { ...nothing, violations, unclaimedKeys: ['bob', 'old'] };
  expect([await findings(cluster), await findings(cluster)]).toEqual([found, found]);
  expect((await findings(cluster, repair)).repairedKeys).toEqual(['bob', 'cy', 'old']);
  expect(await findings(cluster)).toEqual({ ...nothing, violations: violations.slice(1) });
  for (const key of ['ada', 'di', 'odd']) await cluster.call('delete', { key });
  expect(await findings(cluster, repair)).toEqual({ ...nothing, repairedKeys: ['eve'] });
  for (const email of 'abco') expect(await tryPut(cluster, 'new', email)).toBe('UNIQUE_VIOLATION');
});

test('checks the claims on every page', async () => {
  const cluster = await clusterWith(25, { settings: linearizable });
  await cluster.create({ name: 'byEmail', fields: ['/email/*'], unique: true });
  const keys = Array.from({ length: 25 }, (_, nth) => keyOf(nth));
  for (const key of keys) {
    const email = [1, 2, 3].map((nth) => key + nth);
    await cluster.run(putUnclaimed(cluster.here, await cluster.record(), key, { email }));
  }
  expect((await findings(cluster)).unclaimedKeys).toEqual(keys);
  expect((await findings(cluster, repair)).repairedKeys).toEqual(keys);
  expect(await findings(cluster)).toEqual(nothing);
});

test('reports nothing for a key that is renamed during the check', async () => {
  const cluster = await uniqueCluster();
  await cluster.put('ada', { email: 0 });
  const args = { keyspace: 'tasks', key: 'ada' };
  let renames = 0;
  let renaming;
  cluster.here.intercept = ({ method, args: [refs] }) => {
    if (!method.startsWith('read') || [refs].flat()[0].storageName !== 'claims') return undefined;
    const value = JSON.stringify({ email: (renames += 1) });
    renaming ??= cluster.there.store
      .put(me, { ...args, value }, {})
      .finally(() => (renaming = undefined));
    return renaming;
  };
  expect(await findings(cluster)).toEqual(nothing);
  expect(renames).toBeGreaterThan(1);
});

test('only a unique index has claims to repair', async () => {
  const cluster = await clusterWith(1);
  await cluster.create();
  expect(await outcomeOf(cluster.call('verifyIndex', repair))).toBe('BAD_USER_INPUT');
});
