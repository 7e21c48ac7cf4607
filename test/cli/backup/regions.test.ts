import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { computeCoverage } from '../../../src/data/cuts/coverage.ts';
import { systemClock as clock } from '../../../src/base/runtime/clock.ts';
import { MemoryReplica } from '../../support/memory-replica/memory-replica.ts';
import { openSite, recorder, restore } from './cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-region-backup-'));
const sites = [];
let source;

/** An ID such as `eu-1` names its region. */
function newSite(ids) {
  const replicas = ids.split(' ').map((id) => {
    const region = /^(\w+)-/.exec(id)?.[1];
    return new MemoryReplica({ id, region, incarnation: `of-${id}`, clock });
  });
  sites.push(openSite(replicas));
  return sites.at(-1);
}

async function backUp(keyspace) {
  const file = join(folder, keyspace);
  await writeBackup(file, { deployment: source, selection: { keyspace } }, recorder().ctx);
  return file;
}

beforeAll(async () => {
  source = newSite('eu-1 eu-2 eu-3 us-1 us-2 us-3');
  await source.create('carts', { defaultMaxStalenessMs: 500 });
  await source.create('plain', { replicationFactor: 6 });
  await source.put('carts', 'ann', '1');
});

afterAll(async () => {
  await Promise.all(sites.map(({ assembled }) => assembled.close()));
  rmSync(folder, { recursive: true });
});

test('only a backup that uses regions has the new format', async () => {
  const formatOf = async (keyspace) => {
    const [header] = gunzipSync(readFileSync(await backUp(keyspace)))
      .toString()
      .split('\n');
    return JSON.parse(header).backup.format;
  };
  expect([await formatOf('carts'), await formatOf('plain')]).toEqual([6, 1]);
});

test.each([
  ['ap-1 eu-1 eu-2 eu-3 us-1 us-2 us-3', 6, undefined],
  ['ap-1 ap-2 eu-1', 3, 'regions are ap=2 eu=1 (backup: eu=3 us=3)'],
  ['a b c', 3, 'regions are none (backup: eu=3 us=3)'],
])('restores into %s', async (ids, replicationFactor, note) => {
  const target = newSite(ids);
  const { code, out } = await restore(await backUp('carts'), target);
  expect([code, /regions are .*\)/.exec(out)?.[0]]).toEqual([0, note]);
  const keyspace = await target.assembled.directory.find('shop', 'carts');
  expect(keyspace).toMatchObject({ replicationFactor, defaultMaxStalenessMs: 500 });
  expect(await target.values('carts', 'ann')).toEqual(['1']);
});

test('a backup is incomplete without a majority of one region', async () => {
  const { cluster, directory } = source.assembled;
  const incomplete = async (name, missing) => {
    const view = cluster.repairView(await directory.find('shop', name));
    const read = new Set(cluster.members.filter(({ id }) => !missing.includes(id)));
    return computeCoverage(view, read).incompletePartitions;
  };
  expect(await incomplete('carts', ['us-1', 'us-2'])).toBe(16);
  expect(await incomplete('carts', ['us-1', 'eu-2'])).toBe(0);
  expect(await incomplete('plain', ['us-1', 'us-2'])).toBe(0);
});
