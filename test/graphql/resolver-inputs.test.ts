import { expect, test } from '@jest/globals';
import { buildSchema, parse } from 'graphql';
import { compile } from '../../src/api/graphql/execution/compiled-document.ts';
import { RawJson } from '../../src/base/json/raw.ts';
import {
  inputsOf,
  sourceOnly,
  withoutInfo,
} from '../../src/api/graphql/execution/resolver-inputs.ts';
import { runCompiled } from '../../src/api/graphql/execution/run-compiled.ts';
import { entryResolvers } from '../../src/api/graphql/resolvers/entries.ts';
import { createExecutableSchema } from '../../src/api/graphql/schema.ts';

const source = { key: 'k' };
const context = { user: 'ada' };

/** Executes `resolve` as a field of `type`. Entry has a printer; Other does not. */
function run(type: 'Entry' | 'Other', resolve: unknown) {
  const schema = buildSchema(`type Query { item: ${type} } type ${type} { key: String }`);
  schema.getQueryType().getFields().item.resolve = () => source;
  schema.getType(type).getFields().key.resolve = resolve;
  const document = parse('{ item { key } }');
  const compiled = compile(schema, document, document.definitions[0]);
  return runCompiled(compiled, { context, variables: {} });
}

test.each(['Entry', 'Other'] as const)('an unmarked resolver of %s gets four arguments', (type) => {
  const calls: unknown[][] = [];
  const marked = sourceOnly(({ key }) => key).resolve;
  const resolvers = [
    (...args) => (calls.push(args), marked(...args)),
    (first, ...rest) => (calls.push([first, ...rest]), 'k'),
  ];
  for (const resolve of resolvers) expect(run(type, resolve).data).toEqual({ item: { key: 'k' } });
  const expected = [source, {}, context, expect.objectContaining({ fieldName: 'key' })];
  expect(calls).toEqual([expected, expected]);
});

test('the executor passes only the source to a sourceOnly resolver', () => {
  const { resolve } = sourceOnly((...args) => String(args.length));
  expect(run('Other', resolve).data).toEqual({ item: { key: '1' } });
});

test('marked resolvers are printed directly', () => {
  const print = ({ resolve }) => run('Entry', resolve).data.item;
  expect(print(sourceOnly(({ key }) => key))).toEqual(new RawJson('{"key":"k"}'));
  expect(print(withoutInfo((_source, _args, { user }) => user))).toEqual(
    new RawJson('{"key":"ada"}'),
  );
});

test('every entry resolver keeps its fast path in the executable schema', () => {
  const schema = createExecutableSchema();
  const unmarked = Object.keys(entryResolvers).flatMap((type) =>
    Object.values(schema.getType(type).getFields())
      .filter(({ resolve }) => resolve && inputsOf(resolve) === 'all')
      .map(({ name }) => `${type}.${name}`),
  );
  expect(unmarked).toEqual([]);
  expect(inputsOf(schema.getType('Entry').getFields().id.resolve)).toBe('source');
});
