import { spawnSync } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@jest/globals';
import { handleOutputError } from '../../src/app/cli/output/output-error.ts';

const program = fileURLToPath(new URL('../../src/main.ts', import.meta.url));

test.each([['completion', 'bash'], ['--help']])(
  '"quorate %s" fails when its output cannot be written',
  (...args) => {
    // Writing to a read-only descriptor fails, like writing to a full disk.
    const closed = openSync(program, 'r');
    const { status, stderr } = spawnSync(process.execPath, [program, ...args], {
      ...{ stdio: ['ignore', closed, 'pipe'], encoding: 'utf8' },
    });
    closeSync(closed);
    expect([status, stderr]).toEqual([1, expect.stringContaining('Failed to write the output')]);
  },
);

test('output that exceeds the buffer of a pipe is complete', () => {
  const fill = 'data:text/javascript,process.stdout.write("x".repeat(1_000_000))';
  const script = '"$0" --import "$1" "$2" --version | (sleep 1; tail -c 100)';
  const { stdout } = spawnSync('sh', ['-c', script, process.execPath, fill, program]);
  expect(String(stdout)).toMatch(/^x+\d+\.\d+\.\d+.*\n$/);
});

test('a closed pipe is a silent success, but a full disk is an error', () => {
  const errors = [];
  const end = (code) =>
    handleOutputError(Object.assign(new Error(code), { code }), (text) => errors.push(text));
  expect([end('EPIPE'), errors.length, end('ENOSPC'), errors.length]).toEqual([0, 0, 1, 1]);
});
