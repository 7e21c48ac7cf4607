import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { withLiveNames, writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { connect } from '../../graphql/models/push/support.ts';
import { temporaryFiles } from '../rules/files.ts';
import { openSite, recorder, restore } from './cluster.ts';

const file = join(temporaryFiles().directory, 'backup');
const [from, to] = [openSite(), openSite()];
afterAll(() => Promise.all([from, to].map(({ assembled }) => assembled.close())));

test('a restore keeps the stored names that the schema file no longer mentions', async () => {
  const [source, target] = [from, to].map(({ assembled }) => connect(assembled, 'shop'));
  const latest = 'type Todo @model { id: ID! name: String }';
  await source.push('type Task @model { id: ID! title: String }');
  await source.put('Task', 't', { title: 'Kept' });
  await source.push(
    'type Todo @model @renamed(from: "Task") { id: ID! name: String @renamed(from: "title") }',
  );
  await source.push(latest, { force: true });
  await writeBackup(file, { deployment: from, selection: {} }, recorder().ctx);

  expect((await restore(file, to)).code).toBe(0);
  expect(await target.push(latest)).toMatchObject({ applied: false });
  const { models } = await target.run('{ models { models } }');
  expect(models).toMatchObject([{ name: 'Task', names: { type: 'Todo' } }]);
  expect(await target.value('Task', 't')).toEqual({ title: 'Kept' });
});

test('replacing one keyspace does not undo the rename of another model', async () => {
  const site = connect(from.assembled, 'blog');
  const tag = 'type Tag @model { id: ID! text: String }';
  await site.push(`${tag} type Post @model { id: ID! text: String }`);
  await writeBackup(file, { deployment: from, selection: { tenant: 'blog' } }, recorder().ctx);
  const renamed = `${tag} type Article @model @renamed(from: "Post") { id: ID! text: String }`;
  await site.push(renamed);

  const { code } = await restore(file, from, { keyspace: 'Tag', replace: true });
  expect(code).toBe(0);
  expect(await site.push(renamed)).toMatchObject({ applied: false });
});

test.each(['Sale', 'Order'])('--keyspace %s selects a renamed model', async (keyspace) => {
  const site = connect(from.assembled, keyspace.toLowerCase());
  const other = 'type Other @model { id: ID! text: String }';
  await site.push(`${other} type Order @model { id: ID! total: Int }`);
  await site.put('Order', 'a', { total: 1 });
  await site.push(`${other} type Sale @model @renamed(from: "Order") { id: ID! total: Int }`);
  const flags = { tenant: keyspace.toLowerCase(), keyspace };
  const selection = await withLiveNames(flags, from.assembled);
  const { ctx, seen } = recorder();
  await writeBackup(file, { deployment: from, selection, json: true }, ctx);
  expect(JSON.parse(seen.out).keyspaces).toHaveLength(1);

  expect((await restore(file, to, flags)).code).toBe(0);
  expect(await connect(to.assembled, flags.tenant).value('Order', 'a')).toEqual({ total: 1 });
});
