import { existsSync, globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import SuiteSequencer from '../support/jest/sequencer.js';
import { longestFiles, throughYogaFiles } from '../support/jest/suites.js';

const all = globSync('test/**/*.test.ts').map((path) => resolve(path));
const original = process.env['QUORATE_TEST_SUITE'] ?? '';
afterEach(() => void (process.env['QUORATE_TEST_SUITE'] = original));

function filesOf(suite: string, hasPaths = false): string[] {
  process.env['QUORATE_TEST_SUITE'] = suite;
  const globalConfig = { testPathPatterns: { isSet: () => hasPaths } };
  const tests = all.map((path) => ({ path }));
  return new SuiteSequencer({ globalConfig }).sort(tests).map(({ path }) => path);
}

test('the fast, slow and static suites together run every file exactly once', () => {
  expect(['', 'slow', 'static'].flatMap((suite) => filesOf(suite)).toSorted()).toEqual(
    all.toSorted(),
  );
  expect(filesOf('full').toSorted()).toEqual(all.toSorted());
  expect(filesOf('').filter((path) => path.endsWith('.slow.test.ts'))).toEqual([]);
});

test('a slow file runs when the command line names it', () => {
  expect(filesOf('', true)).toContain(resolve('test/simulation/controls.slow.test.ts'));
});

test('an unknown suite is rejected', () => {
  expect(() => filesOf('quick')).toThrow('must be fast, slow, static or full; got "quick"');
});

test('every listed file exists', () => {
  const listed = [...longestFiles, ...throughYogaFiles];
  expect(listed.filter((name) => !existsSync(`test/${name}.test.ts`))).toEqual([]);
});

test('.ci/run runs every part of "npm run check"', () => {
  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8'));
  const parts = (text: string) => new Set(text.match(/check:\w+/g));
  expect(parts(readFileSync('.ci/run', 'utf8'))).toEqual(parts(scripts.check));
});
