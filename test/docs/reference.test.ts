import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { buildSchema, isIntrospectionType, isSpecifiedScalarType } from 'graphql';
import { parse } from 'yaml';
import { z } from 'zod';
import { renderReferencePages } from '../../scripts/docs/pages.ts';
import { renderSettings } from '../../scripts/docs/settings.ts';
import { commands } from '../../src/app/cli/help.ts';
import { environment } from '../surface/declared.ts';

const read = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const schema = buildSchema(read('schema.graphql'));
const [graphqlPage, cliPage, settingsPage] = renderReferencePages().map(({ content }) => content);

/** Returns the path of every setting in a parsed file. A list is represented by its first item. */
function listSettings(value, path = '') {
  if (Array.isArray(value)) return listSettings(value[0] ?? '', `${path}[]`);
  if (value === null || typeof value !== 'object') return [path.replace(/\[\]$/, '')];
  const entries = Object.entries(value);
  if (entries.length === 0) return [path];
  return entries.flatMap(([name, child]) => listSettings(child, path ? `${path}.${name}` : name));
}

const findUndocumented = (names) =>
  names.filter(
    (name) => !settingsPage.includes(`\`${name}\``) && !settingsPage.includes(`## ${name}\n`),
  );

test.each(['test/fixtures/offered/quorate.yaml', 'deploy/quorate.yaml'])(
  'the settings page lists every setting in %s',
  (path) => expect(findUndocumented(listSettings(parse(read(path))))).toEqual([]),
);

test('the settings page lists every environment variable that the source reads', () => {
  expect(findUndocumented(environment())).toEqual([]);
});

test('control: an undocumented setting is detected', () => {
  expect(findUndocumented(['limits.bodyBytes', 'limits.another'])).toEqual(['limits.another']);
});

test('the type and default of a setting come from its schema', () => {
  const size = z.int().min(1).max(9).default(4).describe('Size | count.');
  const config = z.object({
    id: z.string().describe('ID.'),
    pool: z.object({ size }).prefault({}),
  });
  const page = renderSettings(config, schema);
  expect(page).toContain('| `id` | string | required | ID. |');
  expect(page).toContain('| `pool.size` | integer, 1 to 9 | `4` | Size \\| count. |');
});

test('a setting without a description is an error', () => {
  expect(() => renderSettings(z.object({ id: z.string() }), schema)).toThrow(/"id" has no desc/);
});

test('the GraphQL page lists every type and operation', () => {
  const roots = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  const headings = Object.values(schema.getTypeMap())
    .filter((type) => !isIntrospectionType(type) && !isSpecifiedScalarType(type))
    .flatMap((type) =>
      roots.includes(type)
        ? Object.keys(type.getFields()).map((field) => `${type.name}.${field}`)
        : [type.name],
    );
  expect(headings.filter((heading) => !graphqlPage.includes(`### ${heading}\n`))).toEqual([]);
});

test('the CLI page lists every command', () => {
  const names = Object.keys(commands);
  expect(names.filter((name) => !cliPage.includes(`## quorate ${name}\n`))).toEqual([]);
});
