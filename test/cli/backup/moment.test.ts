import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from '@jest/globals';
import { writeRecords } from '../../../src/app/cli/backup/backup-file.ts';
import { backupRecords, writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { UniqueChecker } from '../../../src/app/cli/backup/unique-checker.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { runAt } from '../../support/command.ts';
import { temporaryFiles } from '../rules/files.ts';
import { memoryReplicas, openSite, recorder, restore } from './cluster.ts';

const file = join(temporaryFiles().directory, 'backup');
const sites = [];
const newSite = (...args) => sites[sites.push(openSite(...args)) - 1];
afterAll(() => Promise.all(sites.map(({ assembled }) => assembled.close())));

const verify = (path) => runAt({ origin: '' }, ['backup', 'verify', path]);
const recordsOf = (site) => backupRecords(site, {}, () => undefined);
const notOneMoment = expect.stringContaining('The backup is NOT one moment of the cluster: ');

test('keys, keyspaces and tenants that change after the moment are not in the backup', async () => {
  const replicas = memoryReplicas();
  const site = newSite(replicas);
  await site.create('carts');
  await site.put('carts', 'k', '1');
  let changing;
  const change = async () => {
    await site.put('carts', 'k', '2');
    await site.create('later');
    await site.tenants.change('shop', () => ({
      generation: 1,
      version: 1,
      createdAtMs: 5,
      isDropped: true,
      left: [],
      quota: {},
      apiKeys: [],
    }));
  };
  for (const replica of replicas) {
    const { openBarrier } = replica;
    replica.openBarrier = async () => {
      const barrier = await openBarrier();
      const release = () => barrier.release().finally(() => (changing ??= change()));
      return { ...barrier, release };
    };
  }
  const records = await Array.fromAsync(recordsOf(site));
  expect(await site.values('carts', 'k')).toEqual(['2']);
  expect(records.flatMap(({ keyspace, tenant }) => (keyspace ?? tenant)?.name ?? [])).toEqual([
    'carts',
  ]);
  expect(JSON.parse(records.find(({ key }) => key).cell.siblings)).toMatchObject([{ value: 1 }]);
});

test.each([
  ['every replica holds its barrier', [], true],
  ['a minority refuses its barrier', ['r3 hold'], true],
  ['a barrier has expired', ['r3 release'], true],
  ['a majority refuses', ['r2 hold', 'r3 hold'], false],
  ['the barriers of a majority have expired', ['r2 release', 'r3 release'], false],
])('if %s, the backup says whether it is one moment', async (_name, failing, oneMoment) => {
  const replicas = memoryReplicas((id, call) => failing.includes(`${id} ${call}`));
  const deployment = newSite(replicas);
  await deployment.create('carts');
  await deployment.put('carts', 'k', '1');
  const clock = { ...deployment.assembled.deps.clock, sleep: async () => undefined };
  const assembled = { ...deployment.assembled, deps: { ...deployment.assembled.deps, clock } };
  const { seen, ctx } = recorder();
  const options = { deployment: { ...deployment, assembled }, selection: {}, json: true };
  expect(await writeBackup(file, options, ctx)).toBe(0);
  expect(JSON.parse(seen.out)).toMatchObject({ file, keys: 1, oneMoment });
  expect(replicas.some(({ barriers }) => barriers.isHeld)).toBe(false);
  const verified = await verify(file);
  expect(verified.out.includes('It shows the cluster at one moment')).toBe(oneMoment);
  for (const { err } of [seen, verified, await restore(file, newSite())])
    expect(notOneMoment.asymmetricMatch(err)).toBe(!oneMoment);
});

test.each([
  [1, 'at'],
  [2, 'reason'],
])('losing %d snapshots in the middle of a scan loses no key', async (lost, moment) => {
  const replicas = memoryReplicas();
  const site = newSite(replicas);
  await site.create('carts');
  const keys = Array.from({ length: 250 }, (_, index) => `k${index}`);
  await Promise.all(keys.map((key) => site.put('carts', key, '1')));
  const records = [];
  for await (const record of recordsOf(site))
    if (records.push(record) === 50)
      for (const { barriers } of replicas.slice(-lost)) barriers.closeAll();
  expect(records.flatMap(({ key }) => key ?? []).sort()).toEqual(keys.sort());
  expect(records.at(-1).end.moment).toHaveProperty(moment);
});

test('a file of an earlier release is not known to be one moment', async () => {
  const older = new URL('../../fixtures/backup-of-b7a170a/shop.backup', import.meta.url);
  const path = fileURLToPath(older);
  expect(await verify(path)).toMatchObject({
    code: 0,
    err: expect.stringContaining('not known to be one moment'),
  });
});

test('verify finds a unique value that exists twice, unless it has expired', async () => {
  const site = newSite();
  await site.create('users');
  for (const [key, name] of Object.entries({ a: 'ada', b: 'ada', c: 'cy', d: 'di' }))
    await site.put('users', key, JSON.stringify({ name }));
  await site.put('users', 'brief', '{"name":"cy"}', { ttlSeconds: 3_600 });
  const indexes = [{ name: 'byName', fields: ['/name'], unique: true }];
  const records = (await Array.fromAsync(recordsOf(site))).map((record) =>
    record.keyspace ? { keyspace: { ...record.keyspace, indexes } } : record,
  );
  await writeRecords(file, records);
  expect(await verify(file)).toMatchObject({
    code: 3,
    err: expect.stringContaining('byName of shop/users is VIOLATED by 2 keys'),
  });
  const check = (...args) => {
    const checker = new UniqueChecker(...args);
    for (const record of records) checker.add(record);
    return checker.findings;
  };
  expect(check(systemClock.nowMs() + 7_200_000)).toMatchObject([{ duplicates: 1, unchecked: 0 }]);
  expect(check(0, 1)[0].unchecked).toBeGreaterThan(0);
});
