import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { isCommand } from '../../src/app/cli/help.ts';
import { deadLinks } from '../support/markdown-links.ts';
import { parts } from '../tidy/layers.ts';
import { missingSourceFiles } from './paths.ts';

/** Checks that the links and commands in Markdown files exist. */
const root = new URL('../../', import.meta.url).pathname;
const documents = [
  ...readdirSync(root).filter((path) => path.endsWith('.md')),
  ...['docs', 'bench', 'deploy', 'examples', 'test'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.md') && !path.includes('node_modules'))
      .map((path) => join(folder, path)),
  ),
];
const textOf = (path: string): string => readFileSync(join(root, path), 'utf8');
const { scripts } = JSON.parse(textOf('package.json')) as { scripts: Record<string, string> };

function unknownCommands(text: string): readonly string[] {
  const named = (pattern: RegExp): readonly string[] =>
    [...text.matchAll(pattern)].map(([, name = '']) => name);
  return [
    ...named(/\bnpm run (?:--silent )?([a-z:]+)/g).filter((name) => scripts[name] === undefined),
    ...named(/(?:^|`)quorate ([a-z]+)/gm).filter((name) => !isCommand(name)),
    ...named(/\bnode ((?:src|test|bench|examples)\/[\w./-]+)/g).filter(
      (file) => !existsSync(join(root, file)),
    ),
  ];
}

test('every relative link and anchor resolves', () => {
  expect(documents.length).toBeGreaterThan(20);
  const dead = documents.flatMap((path) =>
    deadLinks(root, path).map((target) => `${path}: ${target}`),
  );
  expect(dead).toEqual([]);
});

test('every command that a page mentions exists', () => {
  const unknown = documents.flatMap((path) =>
    unknownCommands(textOf(path)).map((name) => `${path}: ${name}`),
  );
  expect(unknown).toEqual([]);
});

test('every source file that the design notes name exists', () => {
  const missingIn = missingSourceFiles(root);
  const notes = documents.filter((path) => /^(ARCHITECTURE|docs\/internals\/)/.test(path));
  expect(
    notes.flatMap((path) => missingIn(textOf(path)).map((file) => `${path}: ${file}`)),
  ).toEqual([]);
  expect(missingIn('`causality/cell.ts`, `service/cell.ts`')).toEqual(['service/cell.ts']);
});

test('ARCHITECTURE.md shows the layers that the structure test enforces', () => {
  const table = textOf('ARCHITECTURE.md')
    .split('\n## ')[1]!
    .match(/^\|.*`.*/gm)!;
  const shown = table.map((row) =>
    row
      .split('|')
      .slice(1, 3)
      .join()
      .match(/[\w.-]+/g),
  );
  const enforced = Object.entries(parts).flatMap(([part, rows]) =>
    rows.map((folders, index) => (index === 0 ? [part, ...folders] : folders)),
  );
  expect(shown).toEqual(enforced);
});

test('control: dead links and unknown commands are detected', () => {
  const text = `[a](docs/README.md) [b](nowhere.md) [c](README.md#features) [d](README.md#nothing) \`[e](code.md)\``;
  expect(deadLinks(root, 'README.md', text)).toEqual(['nowhere.md', 'README.md#nothing']);
  const commands =
    'Run `npm run check`, `npm run fly`, `quorate status`, `quorate fly x`, `node src/fly.ts`.';
  expect(unknownCommands(commands)).toEqual(['fly', 'fly', 'src/fly.ts']);
});
