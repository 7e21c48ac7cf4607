import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { initCommand, packageNameFor } from '../../src/app/cli/init/init.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-init-test-'));
afterAll(() => rmSync(folder, { recursive: true }));

test('init refuses a file or a directory that is not empty, and changes neither', async () => {
  const file = join(folder, '.env');
  writeFileSync(file, 'mine');
  await expect(initCommand({}, {}, [folder])).rejects.toThrow('is not empty: it contains ".env"');
  await expect(initCommand({}, {}, [file])).rejects.toThrow('is not a directory');
  expect([readdirSync(folder), readFileSync(file, 'utf8')]).toEqual([['.env'], 'mine']);
});

test.each([
  ['projects/My App/', 'my-app'],
  ['日本', 'app'],
  ['quorate', 'quorate-app'],
])('the project in %s is named %s', (directory, name) => {
  expect(packageNameFor(directory)).toBe(name);
});
