import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { afterAll, expect, test } from '@jest/globals';
import { writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { fixtureFile } from '../../support/restored-databases.ts';
import { temporaryFiles } from '../rules/files.ts';
import { openSite, recorder, restore } from './cluster.ts';

const { directory } = temporaryFiles();
const shop = { tenant: 'shop' };
const formatOne = fileURLToPath(
  new URL('../../fixtures/backup-of-b7a170a/shop.backup', import.meta.url),
);
const sites = [];
const newSite = () => sites[sites.push(openSite()) - 1];
afterAll(() => Promise.all(sites.map(({ assembled }) => assembled.close())));

/** Returns a backup of the same keys, plus a USER API key. */
async function formatTwo() {
  const deployment = newSite();
  await restore(formatOne, deployment);
  await deployment.apiKeys.change('qk_1', (key) => ({ ...key, role: 'USER', subject: 'ada' }));
  const file = join(directory, 'two');
  await writeBackup(file, { deployment, selection: {} }, recorder().ctx);
  return file;
}

test.each([1, 2])('keys restored from a backup of format %i can be indexed', async (format) => {
  const file = format === 1 ? formatOne : await formatTwo();
  expect(String(gunzipSync(readFileSync(file)))).toContain(`{"backup":{"format":${format},`);
  const site = newSite();
  await restore(file, site);
  const { store } = site.assembled;
  async function find(keyspace, field, value) {
    await store.createIndex(shop, keyspace, { name: 'later', fields: [field] });
    const args = { keyspace, index: 'later', equal: [value] };
    return (await store.find(shop, args, { level: 'QUORUM' })).edges.map(({ entry }) => entry.key);
  }
  expect(await find('carts', '', '"one"')).toEqual(['conflict']);
  expect(await find('posts', '/tags/*', '"b"')).toEqual(['first']);
  expect(await find('seen', '', '2')).toEqual(['ada']);
});

/** Returns what a backup holds, without its times, checksums and the history of its cells. */
function contentsOf(file) {
  const lines = String(gunzipSync(readFileSync(file)))
    .trimEnd()
    .split('\n');
  return lines.flatMap((line) => {
    const { backup, tenant, apiKey, schema, keyspace, key, cell } = JSON.parse(line);
    if (backup) return { format: backup.format };
    if (tenant) return { ...tenant.record, version: expect.anything() };
    if (schema) return { sdl: schema.sdl };
    if (cell) return { key, values: JSON.parse(cell.siblings).map(({ value }) => value) };
    return apiKey ?? keyspace ?? [];
  });
}

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11])(
  'a backup that afb2d206 wrote in format %i is restored whole, and keeps its format',
  async (format) => {
    const file = fileURLToPath(fixtureFile('afb2d206', `format-${format}.backup`));
    expect(contentsOf(file)[0]).toEqual({ format });
    const deployment = newSite();
    expect(await restore(file, deployment)).toMatchObject({ code: 0 });
    const again = join(directory, `again-${format}`);
    await writeBackup(again, { deployment, selection: {} }, recorder().ctx);
    expect(contentsOf(again)).toMatchObject(contentsOf(file));
  },
);
