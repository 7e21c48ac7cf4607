import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from '@jest/globals';
import { writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { keyspaceCacheMs } from '../../../src/data/metadata/keyspaces/directory.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { runAt } from '../../support/command.ts';
import { memoryReplicas, openSite, recorder, restore } from './cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-outcomes-'));
const sites = [];
const newSite = (...args) => sites[sites.push(openSite(...args)) - 1];
afterAll(async () => {
  for (const { assembled } of sites) await assembled.close();
  rmSync(folder, { recursive: true });
});

let files = 0;
async function backUp(deployment, file = join(folder, `${(files += 1)}.backup`)) {
  const { seen, ctx } = recorder();
  return { file, code: await writeBackup(file, { deployment, selection: {} }, ctx), ...seen };
}

describe('a restore over live data', () => {
  test.each(['SIBLINGS', 'MERGE', 'LAST_WRITE_WINS'])(
    'in %s counts the superseded keys and suggests --replace',
    async (conflicts) => {
      const site = newSite();
      await site.create('posts', { conflicts });
      for (const key of ['same', 'deleted', 'spoilt', 'revived']) await site.put('posts', key, '1');
      await site.delete('posts', 'revived');
      const { file } = await backUp(site);
      await site.delete('posts', 'deleted');
      for (const key of ['spoilt', 'revived']) await site.put('posts', key, '2');
      const { out } = await restore(file, site);
      expect(out).toMatch(/^Restored 0 keys\.\nAlready up to date: 1 key\.\n/);
      expect(out).toMatch(/newer write or deletion: 3 keys \(.*shop\/posts\/spoilt.*\n.*--replace/);
      expect((await restore(file, site, { replace: true })).out).toBe(
        'Restored 3 keys.\nDeleted or expired in the backup: 1 key.\n',
      );
      expect(await site.values('posts', 'spoilt')).toEqual(['1']);
    },
  );

  test('counts a key that it leaves in conflict', async () => {
    const source = newSite();
    await source.create('carts');
    const lock = { keyspace: 'carts', key: 'k', value: '1', expect: { absent: true } };
    await source.assembled.store.compareAndSet({ tenant: 'shop' }, lock, {});
    const target = newSite();
    await target.create('carts');
    await target.put('carts', 'k', '2');
    const { out } = await restore((await backUp(source)).file, target);
    expect(out).toMatch(
      /^Restored 0 keys\.\nMerged with a concurrent write: 1 key .*\n.*--replace/,
    );
  });
});

test('a selection that matches nothing is an error', async () => {
  const site = newSite();
  await site.create('carts');
  const { file } = await backUp(site);
  for (const flags of [{ keyspace: 'cart' }, { tenant: 'shops' }])
    await expect(restore(file, site, flags)).rejects.toThrow('no keyspace in the backup matches');
});

test('a backup carries strictContext', async () => {
  const [source, target] = [newSite(), newSite()];
  await source.create('locks', { replication: 'LEADER', strictContext: true });
  await restore((await backUp(source)).file, target);
  expect((await target.assembled.directory.require('shop', 'locks')).strictContext).toBe(true);
});

test('a keyspace that exists keeps its settings, and the difference is reported', async () => {
  const [source, target] = [newSite(), newSite()];
  await source.create('locks', { strictContext: true });
  await target.create('locks');
  expect((await restore((await backUp(source)).file, target)).out).toContain(
    'The settings of shop/locks differ from the backup: strictContext is false (backup: true).\n',
  );
});

describe('success is printed once clients have access', () => {
  test('after the caches of gateways have expired, if a keyspace was created or replaced', async () => {
    const [source, target] = [newSite(), newSite()];
    await source.create('carts');
    const { file } = await backUp(source);
    const waited = [keyspaceCacheMs, 'print'];
    expect((await restore(file, target)).events).toEqual(waited);
    expect((await restore(file, target)).events).toEqual(['print']);
    expect((await restore(file, target, { replace: true })).events).toEqual(waited);
  });

  test('a gateway does not reject clients based on a stale record of a closed keyspace', async () => {
    const replicas = memoryReplicas();
    let aheadMs = 0;
    const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + aheadMs };
    const { directory } = newSite(replicas).assembled;
    const gateway = newSite(replicas, clock);
    await directory.create('shop', 'carts', {}, { isRestored: true });
    await expect(gateway.values('carts', 'k')).rejects.toThrow('restored');
    await directory.open('shop', 'carts');
    aheadMs = 2_100;
    expect(await gateway.values('carts', 'k')).toEqual([]);
  });
});

describe('with a replica that fails', () => {
  const keys = Array.from({ length: 30 }, (_, index) => `k${index}`);
  async function siteWith(factors) {
    const state = { fails: () => false };
    const site = newSite(memoryReplicas((id, call) => state.fails(id, call)));
    for (const replicationFactor of factors) {
      await site.create(`of${replicationFactor}`, { replicationFactor });
      for (const key of keys) await site.put(`of${replicationFactor}`, key, '1');
    }
    return { site, state };
  }

  test.each([
    ['at every call', (id) => id === 'r3'],
    ['while its keys are listed', (id, call) => id === 'r3' && call === 'keyDigests'],
    ['while its cells are read', (id, call) => id === 'r3' && call === 'readMany'],
  ])('%s, keyspaces of 2 and 3 copies are backed up completely', async (_name, fails) => {
    const { site, state } = await siteWith([2, 3]);
    state.fails = fails;
    const { file, code, err } = await backUp(site);
    const warning = /^Backed up without r3: shop\/of2, shop\/of3\. /;
    expect([code, err]).toEqual([0, expect.stringMatching(warning)]);
    const restored = await restore(file, newSite());
    expect([restored.code, restored.out]).toEqual([0, 'Restored 60 keys.\n']);
    expect(restored.err).toMatch(warning);
  });

  test('a keyspace of 1 copy is marked as incomplete in the output, the exit code and the file', async () => {
    const { site, state } = await siteWith([1, 3]);
    const { file } = await backUp(site);
    const complete = readFileSync(file);
    state.fails = (id) => id === 'r3';
    const incomplete = { code: 5, err: expect.stringContaining('shop/of1 is INCOMPLETE') };
    expect(await backUp(site, file)).toMatchObject(incomplete);
    expect(readFileSync(file)).toEqual(complete);
    const partial = `${file}.incomplete`;
    expect(await runAt({ origin: '' }, ['backup', 'verify', partial])).toMatchObject(incomplete);
    const target = newSite();
    expect((await restore(partial, target, { keyspace: 'of3' })).code).toBe(0);
    expect(await restore(partial, target)).toMatchObject(incomplete);
    await expect(restore(partial, target, { replace: true })).rejects.toThrow('--accept-loss');
    const accepted = await restore(partial, target, { replace: true, 'accept-loss': true });
    expect(accepted).toMatchObject(incomplete);
  });

  test('losing the majority midway leaves no file', async () => {
    const { site, state } = await siteWith([3]);
    state.fails = (id, call) => id !== 'r1' && call === 'keyDigests';
    const file = join(folder, 'none.backup');
    await expect(backUp(site, file)).rejects.toThrow('shop/of3: too many replicas are unavailable');
    expect([existsSync(file), existsSync(`${file}.part`)]).toEqual([false, false]);
  });

  test('--replace drops nothing', async () => {
    const { site, state } = await siteWith([3]);
    const { file } = await backUp(site);
    state.fails = (id) => id === 'r3';
    await expect(restore(file, site, { replace: true })).rejects.toThrow(/unavailable: r3/);
    expect(await site.values('of3', 'k1')).toEqual(['1']);
  });
});
