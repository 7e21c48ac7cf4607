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
const before = `${note} type Fee @model(minimumWriteLevel: LINEARIZABLE) { id: ID! amount: Decimal! }`;
const after = `${note} type Fee @model @index(name: "byIt", fields: ["unit", "amount"], unique: true) {
  id: ID! amount: Decimal! unit: String! @default(value: "EUR")
}`;

test.each([
  ['a model', after],
  ['the keyspace of a removed model', note],
])('the index of %s keeps its decimals and defaults after a restore', async (_, latest) => {
  const [from, to] = [openSite(), openSite()];
  sites.push(from, to);
  const [source, target] = [from, to].map(({ assembled }) => connect(assembled, 'shop'));
  await source.push(before);
  await source.put('Fee', 'ten', { amount: '10' });
  await source.put('Fee', 'nine', { amount: '9.50' });
  await source.push(after);
  await source.push(latest, { force: true });
  await writeBackup(file, { deployment: from, selection: {} }, recorder().ctx);
  expect(String(gunzipSync(readFileSync(file)))).toContain('{"backup":{"format":11,');

  expect((await restore(file, to)).code).toBe(0);
  expect(await target.push(latest)).toMatchObject({ applied: false });
  expect(
    await target.run('{ keyspace(name: "Fee") { indexes { decimalFields defaults } } }'),
  ).toEqual({
    indexes: [
      {
        decimalFields: ['/amount'],
        defaults: [{ field: '/unit', value: 'EUR', replacesNull: true }],
      },
    ],
  });
  expect(
    await target.run('{ find(keyspace: "Fee", index: "byIt", equal: ["EUR"]) { nodes { key } } }'),
  ).toEqual({ nodes: [{ key: 'nine' }, { key: 'ten' }] });
  const duplicate = target.put('Fee', 'other', { amount: '9.5', unit: 'EUR' });
  expect((await failure(duplicate)).code).toBe('UNIQUE_VIOLATION');
});

test.each([
  ['a model', true],
  ['the keyspace of a removed model', false],
])('the indexes of %s keep their folding after a restore', async (_, isKept) => {
  const sdl = `${note} type Tag @model { id: ID! name: String! @unique @searchable @caseInsensitive(ignoreAccents: true) }`;
  const [from, to] = [openSite(), openSite()];
  sites.push(from, to);
  const [source, target] = [from, to].map(({ assembled }) => connect(assembled, 'shop'));
  await source.push(sdl);
  await source.put('Tag', 'a', { name: 'Café noir' });
  if (!isKept) await source.push(note, { force: true });
  await writeBackup(file, { deployment: from, selection: {} }, recorder().ctx);
  expect(String(gunzipSync(readFileSync(file)))).toContain('{"backup":{"format":12,');

  expect((await restore(file, to)).code).toBe(0);
  expect(await target.push(isKept ? sdl : note)).toMatchObject({ applied: false });
  const { indexes } = await target.run(
    '{ keyspace(name: "Tag") { indexes { accentInsensitiveFields wordFields state } } }',
  );
  expect(indexes).toMatchObject([
    { accentInsensitiveFields: ['/name'] },
    ...(isKept ? [{ wordFields: ['/name'], state: 'READY' }] : []),
  ]);
  const duplicate = target.put('Tag', 'b', { name: 'cafe NOIR' });
  expect((await failure(duplicate)).code).toBe('UNIQUE_VIOLATION');
});
