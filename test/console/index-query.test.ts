import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { serializeMessage, serializeRequest } from '../../console/src/api/exact-json.ts';
import { fieldValue } from '../../console/src/data/field-values.ts';
import {
  findProblems,
  fitToFields,
  parseScalar,
  toSelection,
  withEqual,
} from '../../console/src/data/conditions.ts';
import { pageArguments, toPage } from '../../console/src/data/paged-list.ts';
import { fromSearch, toSearch } from '../../console/src/keys/index-query.ts';
import { linkTo, parseRoute } from '../../console/src/shell/route.ts';
import { defaultRangeLevel, levelsFor } from '../../console/src/write/levels.ts';

const fields = ['/owner', '/status', '/due'];
const query = (search = {}) => fromSearch({ index: 'byOwner', ...search });

describe('typed values', () => {
  test.each([
    ['5', 'number', '5'],
    ['"5"', 'string', '"5"'],
    ['9007199254740993', 'number', '9007199254740993'],
    ['-1.50e400', 'number', '-1.50e400'],
    ['true', 'boolean', 'true'],
    ['null', 'null', 'null'],
    ['"null"', 'string', '"null"'],
    ['""', 'string', '""'],
    ['007', 'string', '"007"'],
    ['5 ', 'string', '"5 "'],
    ['2027-02-01', 'string', '"2027-02-01"'],
    ['say "hi"', 'string', '"say \\"hi\\""'],
  ])('%s is a %s', (text, type, json) => {
    expect(parseScalar(text)).toEqual({ type, json });
  });

  test.each(['"open', '"a","b"', '"\\x"', '[1]', '{"a":1}'])('%s is refused', (text) => {
    expect(parseScalar(text)).toEqual({ problem: expect.stringContaining('quote') });
  });

  test('accepted text is always one JSON scalar of the reported type', () => {
    const text = fc.string({ unit: fc.constantFrom(...'"\\,:]}[{-.e05 \n', 'null', 'true') });
    fc.assert(
      fc.property(text, (typed) => {
        const scalar = parseScalar(typed);
        if (scalar.problem) return;
        const value = JSON.parse(scalar.json);
        expect(value === null ? 'null' : typeof value).toBe(scalar.type);
      }),
    );
  });
});

describe('a query', () => {
  test('survives the URL', () => {
    const text = fc.string({ unit: fc.constantFrom(...'?&=#/%+" a5é😀') });
    fc.assert(
      fc.property(
        fc.array(text, { maxLength: 8 }),
        text,
        fc.boolean(),
        (equal, bound, isDescending) => {
          const base = {
            ...query({ level: 'ONE' }),
            from: bound,
            to: bound,
            prefix: bound,
            isDescending,
          };
          const typed = equal.reduce((all, value, at) => withEqual(all, at, value), base);
          const { search } = parseRoute(linkTo(['keys', 'tasks'], toSearch(typed)));
          expect(fromSearch(search)).toEqual(typed);
        },
      ),
    );
  });

  test('needs an index, and ignores an unknown level', () => {
    expect(fromSearch({ prefix: 'a' })).toBeUndefined();
    expect(query({ level: 'SOME' }).level).toBeUndefined();
  });

  test.each([
    [{ eq1: 'ada', from: 'null', to: '5' }, []],
    [{ eq2: 'open' }, ['eq1']],
    [{ eq1: 'ada', eq2: '"open', from: '[' }, ['eq2', 'from']],
    [{ to: 'null' }, ['to']],
    [{ prefix: '"a', to: 'b' }, ['prefix']],
  ])('%j has problems at %j', (search, inputs) => {
    expect([...findProblems(query(search), fields).keys()]).toEqual(inputs);
  });

  test('loses its bounds only when every field is fixed', () => {
    const partial = query({ eq1: 'a', eq2: 'b', from: 'c' });
    expect(fitToFields(partial, fields)).toEqual(partial);
    expect(fitToFields(partial, ['/owner'])).toEqual(query({ eq1: 'a' }));
  });

  test('is sent with exact digits, over HTTP and over a WebSocket', () => {
    const variables = toSelection(
      'byOwner',
      query({ eq1: '9007199254740993', eq2: 'null', to: '"5"' }),
    );
    const body =
      '{"query":"q","variables":{"index":"byOwner","equalJson":[9007199254740993,null],"toJson":"5"}}';
    expect(serializeRequest('q', variables)).toBe(body);
    const message = { id: '1', type: 'subscribe', payload: { query: 'q', variables } };
    expect(serializeMessage(JSON.stringify(message))).toBe(
      `{"id":"1","type":"subscribe","payload":${body}}`,
    );
    expect(serializeMessage('{"type":"pong"}')).toBe('{"type":"pong"}');
  });

  test('is never offered at LINEARIZABLE', () => {
    const keyspace = { minimumReadLevel: 'QUORUM', defaultReadLevel: 'LINEARIZABLE', regions: [] };
    const names = (operation) => levelsFor(keyspace, operation).map(({ name }) => name);
    expect(names('read')).toContain('LINEARIZABLE');
    expect([names('range'), defaultRangeLevel(keyspace)]).toEqual([
      ['QUORUM', 'EACH_QUORUM', 'ALL'],
      'QUORUM',
    ]);
  });
});

describe('paging', () => {
  const cursors = { startCursor: 'start', endCursor: 'end' };

  test('a descending page is reversed, and continues before its start', () => {
    const pageInfo = { ...cursors, hasNextPage: false, hasPreviousPage: true };
    expect(toPage(true, { nodes: [1, 2], pageInfo })).toEqual({ nodes: [2, 1], next: 'start' });
    expect(toPage(false, { nodes: [1, 2], pageInfo })).toEqual({ nodes: [1, 2], next: undefined });
    expect(pageArguments(true, 25, 'start')).toEqual({ last: 25, before: 'start' });
  });

  test('an empty page can continue', () => {
    const pageInfo = { ...cursors, hasNextPage: true, hasPreviousPage: false };
    expect(toPage(false, { nodes: [], pageInfo }).next).toBe('end');
  });
});

test.each([
  ['{"a": {"b": 9007199254740993}}', '/a/b', '9007199254740993'],
  ['{"a/b": "5"}', '/a~1b', '"5"'],
  ['{"a": 1}', '/a/b', undefined],
  ['{"a": [{"n": 1.0}, {}]}', '/a/*/n', '[1.0, null]'],
  ['{"a": ["x", "y"]}', '/a/1', '"y"'],
  ['{"a": ["x"]}', '/a/length', undefined],
  [' true ', '', 'true'],
  [`"${'x'.repeat(200)}"`, '', `"${'x'.repeat(119)}…`],
])('a row shows an indexed value as it is stored (case %#)', (json, path, text) => {
  expect(fieldValue(json, path)).toBe(text);
});
