import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from '@jest/globals';
import { compileCache } from '../support/jest/compile-cache.js';

/**
 * Each scenario runs in its own process, without the optimizing compilers, which hold objects for as long as their
 * threads happen to need. The heap then shows only the program's own references, so the result is always the same.
 */
async function inspect(...scenario: string[]) {
  const program = fileURLToPath(new URL('program.ts', import.meta.url));
  const args = ['--no-opt', '--no-maglev', program, ...scenario];
  const env = { ...process.env, NODE_COMPILE_CACHE: compileCache };
  return JSON.parse((await promisify(execFile)(process.execPath, args, { env })).stdout);
}

test('documents that are still in use do not refer to an evicted schema', async () => {
  expect(await inspect('documents')).toEqual({ reachable: ['cached'], errors: [0, 1] });
});

test('an open subscription does not refer to its evicted schema, and continues with a new one', async () => {
  const event = (title) => ({ data: { tasksChanged: { task: { title } } } });
  expect(await inspect('subscription')).toEqual({
    before: event('before'),
    reachable: ['cached'],
    after: event('after'),
  });
});

test('a JSON variable does not refer to its request body', async () => {
  expect(await inspect('bodies')).toEqual({ bodies: 0, value: '"the value number 1"' });
});

test('control: a slice of a request body does', async () => {
  expect(await inspect('bodies', 'control')).toEqual({ bodies: 3, value: '"the value number 1"' });
});
