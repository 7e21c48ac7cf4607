import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { buildSchema, isEnumType } from 'graphql';
import { levels } from '../src/data/metadata/levels.ts';
import { plantedViolations, validTree } from './fixtures/tidy-violations.ts';
import { rules, violations } from './tidy/rules.ts';
import type { SourceTree } from './tidy/source.ts';

const top = new URL('../', import.meta.url);
const textOf = (path: string): string => readFileSync(new URL(path, top), 'utf8');

function readSourceTree(): SourceTree {
  const files = ['src', 'packages/client/src'].flatMap((folder) =>
    readdirSync(new URL(folder, top), { recursive: true, encoding: 'utf8' })
      .map((path) => `${folder}/${path}`)
      .filter((path) => path.endsWith('.ts')),
  );
  return Object.fromEntries(files.map((path) => [path, textOf(path)]));
}

describe('source rules', () => {
  const files = readSourceTree();
  const found = violations(files);

  test('all of src and the client are checked', () => {
    expect(Object.keys(files)).toContain('src/replication/causality/cell.ts');
    expect(Object.keys(files)).toContain('packages/client/src/react/use-entry.ts');
    expect(Object.keys(files).length).toBeGreaterThan(20);
  });

  test.each(Object.keys(rules))('%s', (rule) => {
    const here = found.filter((violation) => violation.rule === rule);
    expect(here.map(({ path, line, message }) => `${path}:${line} ${message}`)).toEqual([]);
  });

  test('the schema and the level table list the same levels', () => {
    const named = buildSchema(textOf('schema.graphql')).getType('ConsistencyLevel');
    const values = isEnumType(named) ? named.getValues().map(({ name }) => name) : [];
    expect(values.toSorted()).toEqual(Object.keys(levels).toSorted());
  });
});

describe('the rules can fail', () => {
  test('every rule has a planted violation', () => {
    const planted = new Set(plantedViolations.map(({ rule }) => rule));
    expect([...planted].toSorted()).toEqual(Object.keys(rules).toSorted());
  });

  test.each(plantedViolations)(
    '"$rule" catches $what, and no other rule does',
    ({ rule, files }) => {
      const caughtBy = new Set(violations(files).map((violation) => violation.rule));
      expect([...caughtBy]).toEqual([rule]);
    },
  );

  test('valid code that resembles a violation passes', () => {
    expect(violations(validTree)).toEqual([]);
  });
});
