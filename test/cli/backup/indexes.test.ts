import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { readRecords, writeRecords } from '../../../src/app/cli/backup/backup-file.ts';
import { writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { restoreRecords } from '../../../src/app/cli/backup/restore.ts';
import { verifyCommand } from '../../../src/app/cli/backup/verify.ts';
import { joinInto } from '../../../src/replication/repair/join-into.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { deadlineIn } from '../../../src/base/runtime/deadline.ts';
import { temporaryFiles } from '../rules/files.ts';
import { memoryReplicas, openSite, recorder, restore } from './cluster.ts';

const { directory } = temporaryFiles();
const good = join(directory, 'good');
const shop = { tenant: 'shop' };
const byWho = { name: 'byWho', fields: ['/who'] };
const byTag = { name: 'byTag', fields: ['/tags/*'] };
const sites = [];

function newSite(replicas) {
  const site = openSite(replicas);
  const { store, directory: keyspaces } = site.assembled;
  sites.push(site);
  return {
    ...site,
    index: (input) => store.createIndex(shop, 'tasks', input),
    indexes: async () =>
      (await keyspaces.reload('shop', 'tasks')).indexes?.map(
        ({ name, fields, isReady }) => `${name} ${fields}${isReady ? '' : ' (building)'}`,
      ),
    async find(index, equal, level = 'ALL') {
      const args = { keyspace: 'tasks', index, equal: equal.map((value) => JSON.stringify(value)) };
      return (await store.find(shop, args, { level })).edges.map(({ entry }) => entry.key);
    },
  };
}

async function backUp(deployment, file = join(directory, 'other')) {
  await writeBackup(file, { deployment, selection: {} }, recorder().ctx);
  return file;
}

async function fill(site, conflicts) {
  await site.create('tasks', { conflicts });
  await site.put('tasks', 'a', '{"who":"ada","tags":["x","y"]}');
  await site.put('tasks', 'b', '{"who":"bob","tags":["y"]}');
  for (const index of [byWho, byTag]) await site.index(index);
  return site;
}

const textOf = (file) => gunzipSync(readFileSync(file)).toString();
const recordsIn = (text) => text.trimEnd().split('\n').map(JSON.parse);

beforeAll(async () => void (await backUp(await fill(newSite(), 'SIBLINGS'), good)));
afterAll(() => Promise.all(sites.map(({ assembled }) => assembled.close())));

test.each(['SIBLINGS', 'MERGE', 'LAST_WRITE_WINS'])(
  'a %s keyspace restored into an empty cluster has ready indexes on every replica',
  async (conflicts) => {
    const file = await backUp(await fill(newSite(), conflicts));
    const site = newSite();
    expect((await restore(file, site)).out).toBe(
      'Restored 2 keys.\nCreated indexes of shop/tasks: byWho, byTag.\n',
    );
    expect(await site.indexes()).toEqual(['byWho /who', 'byTag /tags/*']);
    expect(await site.find('byWho', ['ada'])).toEqual(['a']);
    expect(await site.find('byTag', ['y'])).toEqual(['a', 'b']);
    expect((await restore(file, site)).out).toBe('Restored 0 keys.\nAlready up to date: 2 keys.\n');
  },
);

describe('the file', () => {
  test('has only the definitions, and a format that earlier releases refuse', async () => {
    const [header, { keyspace }] = recordsIn(textOf(good));
    expect([header.backup.format, keyspace.indexes]).toEqual([3, [byWho, byTag]]);
    expect(Object.keys(keyspace.settings).join()).not.toContain('index');
    const { seen, ctx } = recorder();
    expect(await verifyCommand(good, ctx)).toBe(0);
    expect(seen.out).toContain('Indexes of shop/tasks: byWho, byTag.\n');
  });

  test('has format 1 again after the last index is dropped, and 3 with an index quota', async () => {
    const site = await fill(newSite(), 'SIBLINGS');
    for (const index of ['byWho', 'byTag'])
      await site.assembled.store.dropIndex(shop, { keyspace: 'tasks', index });
    const [restored] = textOf(await backUp(site)).split('"base":');
    expect(restored).toMatch(/^\{"backup":\{"format":1,(?![^]*index)/);
    const blank = { generation: 1, version: 1, createdAtMs: 5, isDropped: false, left: [] };
    await site.tenants.change('shop', () => ({ ...blank, quota: { indexes: 0 }, apiKeys: [] }));
    expect(textOf(await backUp(site))).toMatch(/^\{"backup":\{"format":3,/);
  });

  test.each([
    ['["/who"]', '["who"]', 'indexes[0].fields[0]: Invalid field "who"'],
    ['["/who"]', '7', 'indexes[0].fields: must be a list'],
    ['"byTag"', '"byWho"', 'indexes[1].name: Index "byWho" is listed twice.'],
  ])('with %s changed to %s is refused before anything is dropped', async (from, to, reason) => {
    const records = recordsIn(textOf(good).replace(from, to));
    const file = await writeRecords(join(directory, 'edited'), records);
    const message = `shop/tasks cannot be restored. ${reason}`;
    await expect(verifyCommand(file, recorder().ctx)).rejects.toThrow(message);
    const site = await fill(newSite(), 'SIBLINGS');
    await expect(restore(file, site, { replace: true })).rejects.toThrow(message);
    expect(await site.find('byWho', ['bob'])).toEqual(['b']);
  });
});

describe('an existing keyspace', () => {
  test('keeps its indexes, gains the missing ones, and has all keys in both', async () => {
    const site = newSite();
    await site.create('tasks');
    await site.put('tasks', 'mine', '{"who":"ada","tags":["x"]}');
    await site.index({ name: 'byTag', fields: ['/tags/0'] });
    await site.index({ name: 'own', fields: ['/who', '/n'] });
    const { out } = await restore(good, site);
    expect(out).toContain('Created indexes of shop/tasks: byWho.\n');
    expect(out).toContain(`"byTag" of shop/tasks kept its fields /tags/0 (backup: '/tags/*').`);
    expect(await site.indexes()).toEqual(['byTag /tags/0', 'own /who,/n', 'byWho /who']);
    for (const index of ['byWho', 'own'])
      expect(await site.find(index, ['ada'])).toEqual(['a', 'mine']);
    expect(await site.find('byTag', ['y'])).toEqual(['b']);

    await restore(good, site, { replace: true });
    expect(await site.indexes()).toEqual(['byWho /who', 'byTag /tags/*']);
    expect(await site.find('byWho', ['ada'])).toEqual(['a']);
  });

  test('with no capacity for an index still gets the data, and the report says so', async () => {
    const site = newSite();
    await site.create('tasks');
    for (let n = 0; n < 15; n++) await site.index({ name: `i${n}`, fields: ['/who'] });
    const { out } = await restore(good, site);
    expect(out).toMatch(/^Restored 2 keys[^]*"byTag" of shop\/tasks was not restored: .*16/);
    expect(await site.find('byWho', ['bob'])).toEqual(['b']);
  });

  test('finds a MERGE document that matches only when the backup and two replicas are joined', async () => {
    const withMember = async (member) => {
      const replicas = memoryReplicas();
      // Each site needs its own incarnations, or their versions would have the same dots.
      for (const replica of replicas) replica.wipe(`${replica.id}-of-${member}`);
      const origin = newSite(replicas);
      await origin.create('tasks', { conflicts: 'MERGE' });
      await origin.put('tasks', 'k', `{"${member}":1}`);
      return origin;
    };
    const site = newSite();
    const keyspace = await site.create('tasks', { conflicts: 'MERGE' });
    await site.index({ name: 'all', fields: ['/a', '/b', '/c'] });
    const { ref, convergence, targets } = site.assembled.cluster.placeKey(keyspace, 'k');
    for (const [position, member] of ['b', 'c'].entries()) {
      const { store } = (await withMember(member)).assembled;
      const { cell } = (await store.get(shop, { keyspace: 'tasks', key: 'k' }, {})).entry;
      await joinInto(
        targets[position].replica,
        { ref, cell, convergence },
        deadlineIn(systemClock, 5_000),
      );
    }
    const source = await withMember('a');
    await restore(await backUp(source), site);
    expect(await site.find('all', [1, 1, 1], 'QUORUM')).toEqual(['k']);
  });
});

test('an interrupted restore leaves the keyspace closed, and the next run completes it', async () => {
  const site = newSite();
  const records = async function* () {
    for await (const record of readRecords(good)) {
      if ('end' in record || 'keyspaceEnd' in record) throw new Error('Interrupted.');
      // The first run also stops short of the second index.
      yield 'keyspace' in record ? { keyspace: { ...record.keyspace, indexes: [byWho] } } : record;
    }
  };
  const options = { selection: {}, onCells: () => undefined };
  await expect(restoreRecords(records(), site, options)).rejects.toThrow('partially restored');
  await expect(site.find('byWho', [])).rejects.toMatchObject({ code: 'KEYSPACE_RESTORING' });
  expect((await restore(good, site)).out).toContain('Created indexes of shop/tasks: byTag.');
  expect(await site.find('byWho', [])).toEqual(['a', 'b']);
  expect(await site.find('byTag', ['x'])).toEqual(['a']);
});

test('a connected gateway without indexes stops --replace before it drops anything', async () => {
  const site = newSite();
  await site.create('tasks');
  await site.put('tasks', 'mine', '2');
  for (const { identityStore } of site.assembled.cluster.members)
    Object.assign(identityStore, {
      connectedLevels: async () => [2],
      excludeLegacyGateways: async () => undefined,
    });
  await expect(restore(good, site, { replace: true })).rejects.toThrow(
    /^Cannot restore indexes.* an earlier version/,
  );
  expect(await site.values('tasks', 'mine')).toEqual(['2']);
});
