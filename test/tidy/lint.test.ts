/** Controls for the linter: a mistake in its configuration would otherwise let everything pass. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

const parsesMessage = "export const isLate = (error: Error) => error.message.includes('late');";
const dropsPromise = 'export function start(work: () => Promise<void>): void { work(); }';
const restricted = 'eslint-js(no-restricted-syntax)';

const cases = [
  ['src/a.ts', parsesMessage, [restricted]],
  ['src/b.ts', 'export const isLate = (hint: string) => /late/.test(hint);', [restricted]],
  ['src/c.ts', "export const lines = (message: string) => message.split('\\n');", []],
  ['src/app/cli/args.ts', parsesMessage, []],
  ['src/d.ts', dropsPromise, ['typescript(no-floating-promises)']],
  ['console/src/e.tsx', dropsPromise, ['typescript(no-floating-promises)']],
  ['packages/client/src/f.ts', dropsPromise, ['typescript(no-floating-promises)']],
  ['test/g.test.ts', dropsPromise, []],
  ['test/h.test.ts', "test('x', () => { if (!hasBrowser()) return; run(); });", [restricted]],
  ['test/i.test.ts', 'jest.retryTimes(2);', [restricted]],
  ['test/j.test.ts', 'const unused = 1;', ['eslint(no-unused-vars)']],
  ['src/k.ts', 'console.log(1);', ['eslint(no-console)']],
  ['test/l.test.ts', 'console.log(1);', ['eslint(no-console)']],
  ['m.ts', 'console.log(1);', []],
  ['src/n.ts', 'export const text = `a\u00a0b`;', ['eslint(no-irregular-whitespace)']],
  ['src/o.ts', 'const list = [1]; export type List = typeof list;', ['eslint(no-unused-vars)']],
  ['scripts/p.js', 'export const value = misspelled;', ['eslint(no-undef)']],
];

const project = mkdtempSync(join(tmpdir(), 'quorate-lint-'));
let diagnostics;

beforeAll(() => {
  for (const name of ['oxlint.config.ts', 'package.json']) cpSync(name, join(project, name));
  symlinkSync(resolve('node_modules'), join(project, 'node_modules'));
  for (const [path, text] of cases) {
    mkdirSync(dirname(join(project, path)), { recursive: true });
    writeFileSync(join(project, path), text);
  }
  const args = [resolve('node_modules/oxlint/bin/oxlint'), '--format', 'json'];
  const paths = cases.map(([path]) => path);
  const { stdout } = spawnSync(process.execPath, [...args, ...paths], { cwd: project });
  ({ diagnostics } = JSON.parse(stdout));
});
afterAll(() => rmSync(project, { recursive: true }));

test.each(cases)('%s: %s', (path, _text, rules) => {
  const found = diagnostics.filter(({ filename }) => filename === path);
  expect(found.map(({ code }) => code)).toEqual(rules);
});
