import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, describe, expect, test } from '@jest/globals';
import { writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { consensusOnly } from '../../service/transactions/support.ts';
import { temporaryFiles } from '../rules/files.ts';
import { openSite, recorder, restore } from './cluster.ts';

describe('a unique index', () => {
  const { directory } = temporaryFiles();
  const file = join(directory, 'users');
  const sites = [];
  afterAll(() => Promise.all(sites.map(({ assembled }) => assembled.close())));

  function newSite() {
    const site = openSite();
    sites.push(site);
    const name = (key, value) =>
      site.assembled.store.put(
        { tenant: 'shop' },
        { keyspace: 'users', key, value: JSON.stringify({ name: value }) },
        { timeoutMs: 30_000 },
      );
    return { ...site, name };
  }

  test('is enforced after a restore, and reported if the restored keys violate it', async () => {
    const source = newSite();
    await source.create('users', consensusOnly);
    await source.name('1', 'ada');
    const index = { name: 'byName', fields: ['/name'], unique: true };
    await source.assembled.store.createIndex({ tenant: 'shop' }, 'users', index);
    await writeBackup(file, { deployment: source, selection: {} }, recorder().ctx);
    const text = gunzipSync(readFileSync(file)).toString();
    expect(text).toContain('"format":4');
    expect(text).not.toMatch(/"keyspace":\{"tenant":"\$system"|claims/);

    const empty = newSite();
    expect((await restore(file, empty)).code).toBe(0);
    await expect(empty.name('2', 'ada')).rejects.toMatchObject({ code: 'UNIQUE_VIOLATION' });
    await empty.name('2', 'bob');

    const inUse = newSite();
    await inUse.create('users', consensusOnly);
    await inUse.assembled.store.createIndex({ tenant: 'shop' }, 'users', index);
    await inUse.name('2', 'ada');
    expect(await restore(file, inUse)).toMatchObject({
      code: 3,
      out: expect.stringContaining(
        'was not restored, because merging could break its unique index',
      ),
    });
    await expect(inUse.name('3', 'ada')).rejects.toMatchObject({ code: 'UNIQUE_VIOLATION' });

    const ref = { keyspace: 'users', index: 'byName' };
    await inUse.assembled.store.dropIndex({ tenant: 'shop' }, ref);
    expect(await restore(file, inUse)).toMatchObject({
      code: 3,
      out: expect.stringContaining('is not enforced, because existing keys'),
    });
  });
});
