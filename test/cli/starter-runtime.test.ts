import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';

const top = new URL('../../', import.meta.url);
const scriptsOf = (path) => JSON.parse(readFileSync(new URL(path, top), 'utf8')).scripts;

test.each([
  ['linux', '20.19.0', 1, 'Node.js 22.22 or newer is required; found 20.19.0'],
  ['linux', '22.21.1', 1, 'Node.js 22.22 or newer'],
  ['win32', '24.0.0', 1, 'WSL'],
  ['darwin', '22.22.0', 0, ''],
])('"npm start" on %s with Node.js %s exits with %i', (platform, node, status, text) => {
  const program = `Object.defineProperties(process, { platform: { value: '${platform}' }, versions: { value: { node: '${node}' } } });
    await import('${new URL('examples/starter/dev/check-runtime.js', top)}');`;
  const result = spawnSync(process.execPath, ['--input-type=module', '-e', program]);
  expect([result.status, String(result.stderr)]).toEqual([status, expect.stringContaining(text)]);
});

test('the check runs before TypeScript or a POSIX shell is needed', () => {
  expect(scriptsOf('examples/starter/package.json').start).toMatch(
    /^node --import \S+check-runtime\.js /,
  );
  expect(scriptsOf('package.json').prestart).toMatch(/^node \S+check-runtime\.js$/);
});
