import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { isCommand } from '../../src/app/cli/help.ts';
import { deadLinks } from '../support/markdown-links.ts';
import { parts } from '../tidy/layers.ts';
import { missingSourceFiles } from './paths.ts';

/** Checks that the links and commands in Markdown files exist, and that models come first. */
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

/**
 * The key-value operations in the examples that precede a page's section on keys and values. A keyspace with a capital
 * letter is a model.
 */
function earlyKeyValueExamples(text: string): readonly string[] {
  const [before = ''] = text.split(/^## (?:Use k|K)eys and values$/m);
  return [...before.matchAll(/^```graphql\n(.*?)^```/gms)].flatMap(
    ([, code = '']) => code.match(/\w+(?=\(\s*keyspace:(?! "[A-Z]))/g) ?? [],
  );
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

test('the manual shows models before keys and values', () => {
  const [typed = '', keyValue] = textOf('docs/README.md').split('### Keys and values');
  expect(keyValue).not.toMatch(/^### /m);
  const early = [...typed.matchAll(/\]\(([\w/-]+\.md)\)/g)].flatMap(([, path]) =>
    earlyKeyValueExamples(textOf(`docs/${path}`)).map((name) => `${path}: ${name}`),
  );
  expect(early).toEqual([]);
  expect(textOf('docs/guides/access-rules.md').split('```')[1]).toContain('@allow');
});

test('control: a key-value example is detected unless it is in its section', () => {
  const example = '```graphql\n{ get(keyspace: "notes", key: "a") { value } }\n```\n';
  expect(earlyKeyValueExamples(`${example}## Keys and values\n`)).toEqual(['get']);
  expect(earlyKeyValueExamples(`## Keys and values\n${example}`)).toEqual([]);
});

test('control: dead links and unknown commands are detected', () => {
  const text = `[a](docs/README.md) [b](nowhere.md) [c](README.md#features) [d](README.md#nothing) \`[e](code.md)\``;
  expect(deadLinks(root, 'README.md', text)).toEqual(['nowhere.md', 'README.md#nothing']);
  const commands =
    'Run `npm run check`, `npm run fly`, `quorate status`, `quorate fly x`, `node src/fly.ts`.';
  expect(unknownCommands(commands)).toEqual(['fly', 'fly', 'src/fly.ts']);
});
