import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { partitionPrefix } from '../../../src/data/models/partition.ts';
import { connect, failure } from '../../graphql/models/push/support.ts';
import { temporaryFiles } from '../rules/files.ts';
import { openSite, recorder, restore } from './cluster.ts';

const file = join(temporaryFiles().directory, 'backup');
const sites = [];
afterAll(() => Promise.all(sites.map(({ assembled }) => assembled.close())));

const plain =
  'type Note @model { id: ID! text: String } type Post @model { id: ID! topic: ID! @immutable }';
const partitioned = plain.replace('Post @model', 'Post @model(partitionBy: "topic")');
const id = `${partitionPrefix('a')}1`;

/** Backs up a tenant with one record, and returns another cluster. */
async function backUp(sdl, key, laterSdl = sdl) {
  const [from, to] = [openSite(), openSite()];
  sites.push(from, to);
  const [source, target] = [from, to].map(({ assembled }) => connect(assembled, 'shop'));
  await source.push(sdl);
  await source.put('Post', key, { topic: 'a' });
  await source.push(laterSdl);
  await writeBackup(file, { deployment: from, selection: {} }, recorder().ctx);
  return { to, target };
}

test('a restored model keeps its ranges and its prefixes', async () => {
  const { to, target } = await backUp(partitioned, id);
  for (const flags of [{}, {}, { replace: true }])
    expect((await restore(file, to, flags)).code).toBe(0);
  expect(await target.push(partitioned)).toMatchObject({ applied: false });
  expect((await target.keyspace('Post')).splitKeys).toHaveLength(255);
  expect(await target.value('Post', id)).toEqual({ topic: 'a' });
  expect((await failure(target.put('Post', '1', { topic: 'a' }))).code).toBe('BAD_USER_INPUT');
});

test('a restore puts no record without a prefix into a partitioned model', async () => {
  const { to, target } = await backUp(plain, '1');
  await target.push(partitioned);
  await target.put('Note', 'kept', {});
  for (const flags of [{}, { replace: true }])
    await expect(restore(file, to, flags)).rejects.toThrow('is partitioned by "topic"');
  expect(await target.value('Note', 'kept')).toEqual({});
  await expect(target.value('Post', '1')).rejects.toThrow();
});

test('a restore reports a change of partitioner that had not happened yet', async () => {
  const hashed = plain.replace('Post @model', 'Post @model(partitioner: CONSISTENT_HASH)');
  const report = /Post of tenant "shop" .* RANGE, but its schema names CONSISTENT_HASH.*push/;
  const finished = await backUp(hashed, '1');
  expect((await restore(file, finished.to)).out).not.toMatch(/partitioner/);
  // Nothing moves data in these clusters, so the second push leaves the keyspace as it is.
  const { to } = await backUp(plain, '1', hashed);
  for (const flags of [{}, { replace: true }])
    expect((await restore(file, to, flags)).out).toMatch(report);
});
