import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { connect } from '../../graphql/models/push/support.ts';
import { temporaryFiles } from '../rules/files.ts';
import { openSite, recorder, restore } from './cluster.ts';

const { directory } = temporaryFiles();
const file = join(directory, 'backup');
const sdl = (field = '') => `
  type Task @model @index(name: "byTitle", fields: ["title"]) @allow(to: [READ]) { id: ID! title: String! ${field} }
  type Note @model { id: ID! text: String }`;
const sites = [];
let source;

function newSite() {
  const site = openSite();
  sites.push(site);
  return { site, ...connect(site.assembled, 'shop') };
}

async function backUp(target, selection = {}) {
  await writeBackup(target, { deployment: source.site, selection }, recorder().ctx);
  return JSON.parse(gunzipSync(readFileSync(target)).toString().split('\n')[0]).backup.format;
}

beforeAll(async () => {
  source = newSite();
  await source.site.create('plain');
  await source.push(sdl());
  await source.put('Task', 'a', { title: 'first' });
  await backUp(file);
}, 60_000);
afterAll(() => Promise.all(sites.map(({ assembled }) => assembled.close())));

test('only a backup with a model has the new format', async () => {
  expect(await backUp(join(directory, 'all'))).toBe(5);
  expect(await backUp(join(directory, 'plain'), { keyspace: 'plain' })).toBe(1);
});

test('a restore brings back the schema, the shapes and the data', async () => {
  const target = newSite();
  expect((await restore(file, target.site)).out).toMatch(/Restored the schema .* version 1/);
  expect(await target.schemas.reload('shop')).toEqual(await source.schemas.reload('shop'));
  expect(await target.push(sdl())).toMatchObject({ applied: false, changes: [] });
  expect(await target.value('Task', 'a')).toEqual({ title: 'first' });
  expect((await restore(file, target.site)).out).not.toMatch(/schema|differ/);
});

test('a later schema is kept, unless --replace rolls its keyspaces back', async () => {
  const target = newSite();
  await target.push(sdl('done: Boolean'));
  expect((await restore(file, target.site)).out).toMatch(/was not restored.*: Task\./);
  expect((await target.schemas.reload('shop')).sdl).toBe(sdl('done: Boolean'));
  await restore(file, target.site, { replace: true });
  expect(await target.schemas.reload('shop')).toMatchObject({ version: 2, sdl: sdl() });
});

test('a restore of one model does not publish an API that lacks keyspaces', async () => {
  const target = newSite();
  expect((await restore(file, target.site, { keyspace: 'Task' })).out).toMatch(
    /not restored.*Note/,
  );
  expect(await target.schemas.reload('shop')).toBeNull();
  expect((await target.push(sdl())).version).toBe(1);
});

test('a model keeps the rules of its fields, even if it is restored without its schema', async () => {
  const [origin, target, saved] = [newSite(), newSite(), join(directory, 'fields')];
  await origin.push(sdl('note: String @allow(to: [READ], when: "id == auth.sub")'));
  await writeBackup(saved, { deployment: origin.site, selection: {} }, recorder().ctx);
  expect(gunzipSync(readFileSync(saved)).toString()).toContain('"format":12');
  await restore(saved, target.site, { keyspace: 'Task' });
  expect((await target.keyspace('Task')).model.fieldRules).toEqual([
    { field: 'note', keys: '**', allow: ['READ'], when: 'key == auth.sub' },
  ]);
});
