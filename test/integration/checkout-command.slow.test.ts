import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { run } from '../support/user-project.ts';

const top = fileURLToPath(new URL('../../', import.meta.url));
const folder = fs.mkdtempSync(join(tmpdir(), 'quorate-checkout-'));
const checkout = join(folder, 'quorate');
const inCheckout = (path: string) => join(checkout, path);
const edit = (path: string, from: string, to: string) =>
  fs.writeFileSync(inCheckout(path), fs.readFileSync(inCheckout(path), 'utf8').replace(from, to));

beforeAll(() => {
  const files = 'package.json start.js build.js schema.graphql tsconfig.json tsconfig.build.json';
  for (const path of [...files.split(' '), 'scripts', 'src', 'console', 'packages/client/src'])
    fs.cpSync(join(top, path), inCheckout(path), { recursive: true });
  fs.symlinkSync(join(top, 'node_modules'), inCheckout('node_modules'));
  fs.mkdirSync(inCheckout('dist'));
  fs.writeFileSync(inCheckout('dist/main.js'), 'console.log("outdated");');
});
afterAll(() => fs.rmSync(folder, { recursive: true, force: true }));

test('"npx quorate" in a checkout runs the current source, and builds nothing', async () => {
  edit('src/main.ts', '`${readVersion()}', '`edited ${readVersion()}');
  const npx = ['--offline', '--cache', join(folder, 'cache'), '--', 'quorate', '--version'];
  expect(await run(checkout, 'npx', ...npx)).toBe('edited 0.1.0\n');
  expect(fs.readdirSync(inCheckout('dist'))).toEqual(['main.js']);
});

test('a command that serves the console rebuilds it only if its source has changed', async () => {
  const pageAfter = async (command: string) => {
    await run(checkout, 'node', 'start.js', command, '--help');
    return fs.statSync(inCheckout('dist/console/index.html')).mtimeMs;
  };
  const builtMs = await pageAfter('dev');
  expect(await pageAfter('dev')).toBe(builtMs);
  fs.appendFileSync(inCheckout('console/src/main.tsx'), '// edited\n');
  expect(await pageAfter('get')).toBe(builtMs);
  expect(await pageAfter('serve')).toBeGreaterThan(builtMs);
});
