import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { readRecords } from '../../../src/app/cli/backup/backup-file.ts';
import { writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { featureLevels } from '../../../src/replication/replica/gateway-level.ts';
import { openSite, recorder, restore } from './cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-key-backup-'));
const tenant = { generation: 1, version: 1, createdAtMs: 5, isDropped: false, left: [], quota: {} };
const unnamed = { hash: 'h', tenant: 'shop', generation: 1, role: 'READER', createdAtMs: 6 };
const named = { ...unnamed, name: 'checkout', expiresAtMs: 7 };
const sites = [];

afterAll(async () => {
  for (const { assembled } of sites) await assembled.close();
  rmSync(folder, { recursive: true });
});

function newSite() {
  sites.push(openSite());
  return sites.at(-1);
}

async function backUp(record) {
  const deployment = newSite();
  await deployment.tenants.change('shop', () => ({ ...tenant, apiKeys: ['qk_1'] }));
  await deployment.apiKeys.change('qk_1', () => record);
  await deployment.create('tasks');
  const file = join(folder, String(sites.length));
  await writeBackup(file, { deployment, selection: {} }, recorder().ctx);
  return file;
}

test('the name and expiry of an API key survive backup and restore', async () => {
  const site = newSite();
  await restore(await backUp(named), site);
  expect(await site.apiKeys.find('qk_1')).toEqual(named);
});

test('only a backup with a named key has a format that older releases refuse', async () => {
  const formatOf = async (record) =>
    (await Array.fromAsync(readRecords(await backUp(record))))[0].backup.format;
  expect([await formatOf(unnamed), await formatOf(named)]).toEqual([1, 7]);
});

test('a gateway that predates names stops the restore of a named key only', async () => {
  const site = newSite();
  for (const { identityStore } of site.assembled.cluster.members)
    Object.assign(identityStore, {
      connectedLevels: async () => [featureLevels.apiKeyNames - 1],
      excludeLegacyGateways: async () => undefined,
    });
  await expect(restore(await backUp(named), site)).rejects.toThrow('restore API keys with names');
  expect(await site.tenants.find('shop')).toBeUndefined();
  await restore(await backUp(unnamed), site);
  expect(await site.apiKeys.find('qk_1')).toEqual(unnamed);
});
