import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, expect, test } from '@jest/globals';
import { writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { connect, failure } from '../../graphql/models/push/support.ts';
import { temporaryFiles } from '../rules/files.ts';
import { openSite, recorder, restore } from './cluster.ts';

const file = join(temporaryFiles().directory, 'backup');
const sites = [];
afterAll(() => Promise.all(sites.map(({ assembled }) => assembled.close())));

const note = 'type Note @model { id: ID! text: String }';
const sdl = `${note} type Handle @model { id: ID! name: String! @unique @caseInsensitive }`;

test.each([
  ['a model', sdl],
  ['the keyspace of a removed model', note],
])('%s still ignores case after a restore', async (_, latest) => {
  const [from, to] = [openSite(), openSite()];
  sites.push(from, to);
  const [source, target] = [from, to].map(({ assembled }) => connect(assembled, 'shop'));
  await source.push(sdl);
  await source.put('Handle', 'a', { name: 'Ada' });
  await source.push(latest, { force: true });
  await writeBackup(file, { deployment: from, selection: {} }, recorder().ctx);
  expect(String(gunzipSync(readFileSync(file)))).toContain('{"backup":{"format":10,');

  expect((await restore(file, to)).code).toBe(0);
  expect(await target.push(latest)).toMatchObject({ applied: false });
  expect(await target.value('Handle', 'a')).toEqual({ name: 'Ada' });
  expect((await failure(target.put('Handle', 'b', { name: 'ADA' }))).code).toBe('UNIQUE_VIOLATION');
});
