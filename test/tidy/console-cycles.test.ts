import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { violations } from './rules.ts';

const root = new URL('../../', import.meta.url);

const sources = Object.fromEntries(
  readdirSync(new URL('console/src', root), { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.tsx?$/.test(path))
    .map((path) => `console/src/${path}`)
    .map((path) => [path, readFileSync(new URL(path, root), 'utf8')]),
);

/** Returns one import cycle for each file that is part of one. */
function findCycles(files: Record<string, string>): string[] {
  return violations(files)
    .filter(({ rule }) => rule === 'no import cycles')
    .map(({ message }) => message);
}

test('console/src has no import cycles', () => {
  expect(findCycles(sources)).toEqual([]);
});

test.each([
  "import { App } from '../app.tsx';",
  "import type { App } from '../app.tsx';",
  "import { type App } from '../app.tsx';",
  "export type { App } from '../app.tsx';",
  "type App = typeof import('../app.tsx');",
])('control: a cycle through `%s` is found', (line) => {
  const path = 'console/src/keys/key-view.tsx';
  const cycles = findCycles({ ...sources, [path]: `${sources[path]}\n${line}\n` });
  expect(cycles).toContainEqual(expect.stringMatching(/^console\/src\/app\.tsx .*key-view\.tsx/));
});
