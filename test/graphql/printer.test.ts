import { expect, test } from '@jest/globals';
import { buildSchema, execute, parse } from 'graphql';
import { compile } from '../../src/api/graphql/execution/compiled-document.ts';
import { RawJson, stringifyResult } from '../../src/base/json/raw.ts';
import { runCompiled } from '../../src/api/graphql/execution/run-compiled.ts';

const document = parse('{ entry { __typename k: key siblings { count } } }');

function bothWays(entry: object) {
  const schema = buildSchema(`
    type Query { entry: Entry }
    type Entry { key: String!, siblings: [Sibling!] }
    type Sibling { count: Int }`);
  schema.getQueryType().getFields().entry.resolve = () => entry;
  const compiled = compile(schema, document, document.definitions[0]);
  return [runCompiled(compiled, { variables: {} }), execute({ schema, document })];
}

test.each([
  ['text that needs quoting', { key: '"\n\\é', siblings: [{ count: 1 }, {}] }, true],
  ['an empty list', { key: '', siblings: [] }, true],
  ['no list', { key: 'k' }, true],
  ['a missing value that cannot be null', { siblings: [] }, false],
  ['a missing item', { key: 'k', siblings: [{}, null] }, false],
  ['a value of the wrong type', { key: 'k', siblings: [{ count: 1 }, { count: 0.5 }] }, false],
  ['a non-list value', { key: 'k', siblings: 1 }, false],
])('an entry with %s matches graphql-js', (_, entry, isPrinted) => {
  const [compiledResult, expected] = bothWays(entry);
  expect(stringifyResult(compiledResult)).toBe(JSON.stringify(expected));
  expect(compiledResult.data.entry instanceof RawJson).toBe(isPrinted);
});
