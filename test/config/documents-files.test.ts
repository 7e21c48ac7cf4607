import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { readTrustedDocuments } from '../../src/app/assembly/trusted-documents.ts';
import { loadConfig } from '../../src/app/cli/config-file.ts';

let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'quorate-documents-'))));
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const text = '{ keyspaces { name } } # café';
const byId = JSON.stringify({ one: text });
const manifest = JSON.stringify({
  format: 'apollo-persisted-query-manifest',
  version: 1,
  operations: [{ id: 'one', name: 'One', type: 'query', body: text }],
});

test.each<[string, string, Buffer]>([
  ['in UTF-8', 'd.json', Buffer.from(byId)],
  ['with a byte-order mark', 'd.json', Buffer.from(`\ufeff${byId}`)],
  ['in UTF-16', 'd.json', Buffer.from(`\ufeff${byId}`, 'utf16le')],
  ['with an uppercase extension', 'd.JSON', Buffer.from(byId)],
  ["as Apollo's manifest", 'd.json', Buffer.from(manifest)],
  ['as a single document', 'one.GraphQL', Buffer.from(`\ufeff${text}`)],
])('a file of trusted documents is read %s', async (_, name, bytes) => {
  writeFileSync(join(folder, name), bytes);
  const found = new Map([['one', text]]);
  expect(await readTrustedDocuments(join(folder, name))).toEqual(found);
  expect(await readTrustedDocuments(folder)).toEqual(found);
});

test('an error names the file that has invalid JSON or invalid UTF-8', async () => {
  writeFileSync(join(folder, 'd.json'), '{ "one": ');
  await expect(readTrustedDocuments(folder)).rejects.toThrow(/: d\.json: .*JSON/);
  writeFileSync(join(folder, 'd.json'), Buffer.from('{ "one":\n "é" }', 'latin1'));
  await expect(readTrustedDocuments(folder)).rejects.toThrow(/d\.json:2:3 is not valid UTF-8/);
});

test('documents.path resolves against the working directory, then the configuration file', () => {
  const pathOf = (path: string): string | undefined => {
    const file = join(folder, 'quorate.json');
    const replicas = [{ id: 'a', url: 'postgres://u:p@h/db' }];
    const documents = { trusted: 'allowed', path };
    writeFileSync(file, JSON.stringify({ replicas, signingKeys: ['k'.repeat(32)], documents }));
    return loadConfig({ config: file }, {}).documents.path;
  };
  mkdirSync(join(folder, 'trusted'));
  expect(pathOf('./trusted')).toBe(join(folder, 'trusted'));
  expect(pathOf('docs')).toBe('docs');
  expect(pathOf(resolve('docs'))).toBe(resolve('docs'));
  expect(pathOf('nowhere')).toBe('nowhere');
});
