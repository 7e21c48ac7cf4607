import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import {
  openDataDirectory,
  loadOrCreateSecret,
} from '../../src/app/local-cluster/data-directory.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';

let project;
// Git hooks export GIT_DIR, which would point these commands at the real repository.
const git = (...args) =>
  execFileSync('git', args, { cwd: project, env: { PATH: process.env.PATH }, encoding: 'utf8' });
beforeEach(() => {
  project = mkdtempSync(join(tmpdir(), 'quorate-project-'));
  git('init', '--quiet');
  writeFileSync(join(project, 'app.js'), '');
});
afterEach(() => rmSync(project, { recursive: true }));

function untrackedAfterStart(dataDirectory) {
  const directory = openDataDirectory(join(project, dataDirectory));
  for (const name of ['password', 'signing-key']) loadOrCreateSecret(directory, name, systemRandom);
  writeFileSync(join(directory, 'replica-1.log'), '');
  return git('ls-files', '--others', '--exclude-standard').trim().split('\n');
}

test('git ignores a new data directory', () => {
  expect(untrackedAfterStart('.quorate')).toEqual(['app.js']);
});

test('git ignores the data directory of an earlier version', () => {
  mkdirSync(join(project, '.quorate'));
  writeFileSync(join(project, '.quorate', 'password'), 'old');
  expect(untrackedAfterStart('.quorate')).toEqual(['app.js']);
});

test("in a directory with the user's files, only Quorate's are ignored", () => {
  expect(untrackedAfterStart('.')).toEqual(['.gitignore', 'app.js']);
});

test('an existing .gitignore is not changed', () => {
  writeFileSync(join(project, '.gitignore'), 'dist\n');
  openDataDirectory(project);
  expect(readFileSync(join(project, '.gitignore'), 'utf8')).toBe('dist\n');
});
