import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';

const folder = mkdtempSync(join(tmpdir(), 'quorate-ci-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Writes a Jest report with the given test statuses per file. */
function report(name: string, files: Readonly<Record<string, readonly string[]>>): string {
  const testResults = Object.entries(files).map(([file, ends]) => ({
    name: file,
    status: ends.length === 0 || ends.includes('failed') ? 'failed' : 'passed',
    assertionResults: ends.map((status) => ({ status, fullName: 'a test' })),
  }));
  const path = join(folder, name);
  writeFileSync(path, JSON.stringify({ testResults }));
  return path;
}

const stepTimes = '9 s  total';
const run = (...args: readonly string[]) =>
  spawnSync(process.execPath, ['.ci/close.ts', stepTimes, ...args], { encoding: 'utf8' });

/** Returns the lines that follow the times. */
function close(...args: readonly string[]): { lines: string[]; code: number | null } {
  const { stdout, status } = run(...args);
  return { lines: stdout.split(stepTimes)[1]!.trim().split('\n'), code: status };
}

test('lists the files of all runs, longest first, before the summary', () => {
  const runs = Object.entries({ a: 900, b: 12_340, c: 2_000 }).flatMap(([name, ms]) => {
    const file = {
      name,
      startTime: 50,
      endTime: 50 + ms,
      assertionResults: [{ status: 'passed' }],
    };
    writeFileSync(join(folder, name), JSON.stringify({ testResults: [file] }));
    return [join(folder, name), '0'];
  });
  expect(run('0', ...runs).stdout.split('\n')).toEqual([
    '   12.3 s  b',
    '    2.0 s  c',
    '    0.9 s  a',
    '',
    '== summary',
    stepTimes,
    '3 passed, 0 failed',
    '',
  ]);
});

test('counts the tests of all runs, and a file that did not load as one failure', () => {
  const fast = report('fast', { a: ['passed', 'failed', 'pending'], b: [] });
  expect(close('0', fast, '1', report('slow', { c: ['passed'] }), '0')).toEqual({
    lines: [
      'skipped: a: a test',
      'failed: a: a test',
      'failed: b',
      '1 skipped',
      '2 passed, 2 failed',
    ],
    code: 1,
  });
});

test('repeats the start of a failure message, without colors', () => {
  const failureMessages = [`\u001b[31mTimed out\u001b[39m\n${'x'.repeat(5_000)}`];
  const assertionResults = [{ status: 'failed', fullName: 'a test', failureMessages }];
  const path = join(folder, 'message');
  writeFileSync(path, JSON.stringify({ testResults: [{ name: 'a', assertionResults }] }));
  expect(close('0', path, '1').lines.slice(0, 3)).toEqual([
    'failed: a: a test',
    '  Timed out',
    `  ${'x'.repeat(990)}`,
  ]);
});

test('a skipped test is listed, and counts as neither passed nor failed', () => {
  expect(close('0', report('skips', { a: ['passed', 'pending'] }), '0')).toEqual({
    lines: ['skipped: a: a test', '1 skipped', '1 passed, 0 failed'],
    code: 0,
  });
});

test('a later pass of the same file does not cancel a failure', () => {
  const first = report('first', { a: ['failed'] });
  expect(close('0', first, '1', report('second', { a: ['passed'] }), '0')).toEqual({
    lines: ['failed: a: a test', '1 passed, 1 failed'],
    code: 1,
  });
});

test('a failed step is a failure, and so is a Jest run that fails without a failed test', () => {
  const well = report('well', { b: ['passed'] });
  expect(close('1', well, '0')).toEqual({ lines: ['1 passed, 1 failed'], code: 1 });
  expect(close('0', well, '1')).toEqual({
    lines: ['failed: Jest exited with code 1', '1 passed, 1 failed'],
    code: 1,
  });
});

test('a missing report, or no test at all, is a failure', () => {
  const well = report('well', { b: ['passed'] });
  expect(close('0', well, '0', join(folder, 'none'), '0')).toEqual({
    lines: ['failed: Jest wrote no report', '1 passed, 1 failed'],
    code: 1,
  });
  expect(close('0', report('empty', {}), '0')).toEqual({
    lines: ['no test passed', '0 passed, 0 failed'],
    code: 1,
  });
});
