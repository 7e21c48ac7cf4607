import { expect, test } from '@jest/globals';
import { getIntrospectionQuery, parse } from 'graphql';
import { measureDocument } from '../../src/api/graphql/documents/document-metrics.ts';
import { defaultLimits } from '../support/edge.ts';

test('the standard introspection query is within the default limits', () => {
  const options = {
    specifiedByUrl: true,
    directiveIsRepeatable: true,
    inputValueDeprecation: true,
    oneOf: true,
  };
  const { depth, cost } = measureDocument(
    parse(getIntrospectionQuery(options), { maxLexicalTokens: defaultLimits.tokens }),
  );
  expect(depth).toBeLessThanOrEqual(defaultLimits.depth);
  expect(cost).toBeLessThanOrEqual(defaultLimits.cost);
});

test('a full page of entries with their siblings is within the default limits', () => {
  const query = `{ range(keyspace: "a", first: 1000) { edges { cursor node { id key current { revision value inConflict context } } } } }`;
  expect(measureDocument(parse(query)).cost).toBeLessThanOrEqual(defaultLimits.cost);
});

test('index fields cost by their page size, and extra if they query every replica', () => {
  const costOf = (query: string) => Math.round(measureDocument(parse(`{ ${query} }`)).cost);
  const page = '{ nodes { key } }';
  expect(costOf(`find(equal: [1, 2]) ${page}`)).toBe(costOf(`range ${page}`));
  expect(costOf(`skippedKeys(first: 500) ${page}`)).toBe(costOf(`range(last: 500) ${page}`));
  const fields = ['name', 'progress', 'skipped { keys }', 'verifyIndex { checked }'];
  expect(fields.map(costOf)).toEqual([0, 10, 51, 1_001]);
});

test('each check and write of a transaction costs as much as an item of putMany', () => {
  const costOf = (field: string, variables?) =>
    measureDocument(parse(`mutation { ${field} { session } }`), variables).cost;
  const list = (length: number) => Array(length).fill({});
  const batch = costOf('putMany(items: $items)', { items: list(30) });
  expect(batch).toBeGreaterThan(30);
  const transact = 'transact(checks: $checks, writes: $writes)';
  expect(costOf(transact, { checks: list(10), writes: list(20) })).toBe(batch);
  expect(costOf(transact, { checks: {}, writes: list(29) })).toBe(batch);
  expect(costOf(`transact(writes: [${'{}'.repeat(30)}])`)).toBe(batch);
  expect(costOf('snapshot(keys: $keys)', { keys: list(30) })).toBe(batch);
});

test('measures an exponential fragment chain in linear time', () => {
  const chain = Array.from(
    { length: 25 },
    (_, i) => `fragment f${i} on Query { a${i} { ...f${i + 1} } b${i} { ...f${i + 1} } }`,
  );
  const document = parse(`{ ...f0 } ${chain.join(' ')} fragment f25 on Query { leaf }`);
  expect(measureDocument(document)).toMatchObject({ depth: 26 });
  expect(measureDocument(document).cost).toBeGreaterThan(2 ** 25);
});

test('counts a fragment cycle once and leaves it to validation', () => {
  expect(
    measureDocument(
      parse('{ ...a } fragment a on Query { x { ...b } } fragment b on Query { y { ...a } }'),
    ).depth,
  ).toBe(2);
});

test('nested inline fragments count toward depth', () => {
  expect(measureDocument(parse(`{ ${'... { '.repeat(40)} a ${'}'.repeat(40)} }`)).depth).toBe(41);
});

test('a variable list is measured once the variables are known', () => {
  const document = parse(
    'query($k: [String!]!) { getMany(keyspace: "a", keys: $k) { entries { current { value } } } }',
  );
  expect(measureDocument(document).sizedBy).toEqual(['k']);
  const keys = Array.from({ length: 500 }, String);
  expect(measureDocument(document, { k: keys }).cost).toBeGreaterThan(
    measureDocument(document).cost * 100,
  );
});

// Guards `collectDefaults`. Without it, a default list of any length costs as much as one item.
test('a variable’s default costs the same as the literal', () => {
  const keys = JSON.stringify(Array.from({ length: 500 }, String));
  const ask = (type: string, by: string, field: string) => ({
    direct: parse(`{ ${field.replace('$v', by)} { edges { node { key } } } }`),
    byDefault: parse(`query ($v: ${type} = ${by}) { ${field} { edges { node { key } } } }`),
  });
  for (const [type, by, field] of [
    ['[String!]', keys, 'getMany(keys: $v)'],
    ['Int', '700', 'range(first: $v)'],
  ] as const) {
    const { direct, byDefault } = ask(type, by, field);
    expect(measureDocument(byDefault, {}).cost).toBe(measureDocument(direct).cost);
    expect(measureDocument(byDefault, { v: by === keys ? ['a'] : 1 }).cost).toBeLessThan(10);
  }
});
