import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { parseResponse, serializeRequest } from '../../console/src/api/exact-json.ts';
import { arcPath, toRuns } from '../../console/src/cluster/arcs.ts';
import { isSameJson } from '../../console/src/data/versions.ts';
import { formatJson } from '../../src/base/json/format.ts';
import { mergeJson } from '../../console/src/keys/merge-json.ts';
import { escapeInvisible } from '../../console/src/ui/invisible-chars.ts';
import { linkTo, parseRoute } from '../../console/src/shell/route.ts';

/** JSON text that a round trip through `JSON.parse` would alter. */
const exact = '{"big":9007199254740993,"tiny":1e400,"minus":-0,"one":1.0,"b":1,"b":2}';

describe('user values', () => {
  test('keep their exact text in responses and requests', () => {
    const answer = `{"data":{"a":[{"json": ${exact} ,"n":1.50},{"json":null}],"value":"{}"}}`;
    expect(parseResponse(answer)).toEqual({
      data: { a: [{ json: exact, n: 1.5 }, { json: null }], value: '{}' },
    });
    const request = serializeRequest('q', { key: 'k"', json: exact, context: undefined });
    expect(request).toBe(`{"query":"q","variables":{"key":"k\\"","json":${exact}}}`);
  });

  test('are found only under their own name, at any depth', () => {
    const name = fc.constantFrom('json', 'a"json', '"json":', '\\', 'other');
    const { value } = fc.letrec((tie) => ({
      value: fc.oneof(
        { maxDepth: 4 },
        name,
        fc.constant(null),
        fc.array(tie('value'), { maxLength: 3 }),
        tie('object'),
      ),
      object: fc.dictionary(name, tie('value'), { noNullPrototype: true }),
    }));
    const asText = (key, each) => (key === 'json' && each !== null ? JSON.stringify(each) : each);
    fc.assert(
      fc.property(value, (data) => {
        expect(parseResponse(JSON.stringify(data))).toEqual(
          JSON.parse(JSON.stringify(data, asText)),
        );
      }),
    );
  });

  test.each([
    ['{"a":[1, "\\u0078"],"b":{}}', ' { "b": { }, "a": [1,"x"] }', true],
    ['{"a":9007199254740993}', '{"a":9007199254740992}', false],
    ['1.0', '1', false],
    ['{"a":1}', '{"a":1,"b":null}', false],
    ['{}', '[]', false],
    ['null', undefined, false],
  ])('%s is the same as %s: %s', (a, b, expected) => {
    expect([isSameJson(a, b), isSameJson(b, a)]).toEqual([expected, expected]);
  });

  test('are formatted by changing only whitespace', () => {
    fc.assert(
      fc.property(fc.json(), fc.constantFrom(0, 1, 3), (text, space) => {
        const given = JSON.stringify(JSON.parse(text), null, space);
        expect(formatJson(given)).toBe(JSON.stringify(JSON.parse(text), null, 2));
      }),
    );
    expect(formatJson('{"a":1.0,"a":-0,"e":[ ],"s":"\\\\\\" ,{"}')).toBe(
      '{\n  "a": 1.0,\n  "a": -0,\n  "e": [],\n  "s": "\\\\\\" ,{"\n}',
    );
  });
});

test('invisible characters are escaped without changing the value', () => {
  const text = formatJson(JSON.stringify({ a: ['admin\u202etxt', 'a\u200bb', 'שלום', '\n'] }));
  expect(escapeInvisible(text)).toContain(String.raw`"admin\u202etxt"`);
  expect(escapeInvisible(text)).toContain(String.raw`"a\u200bb"`);
  expect(escapeInvisible(text).split('\n')).toHaveLength(text.split('\n').length);
  expect(JSON.parse(escapeInvisible(text))).toEqual(JSON.parse(text));
});

describe('a merged value', () => {
  test.each([
    ['members of both', ['{"a":1.0}', '{"b":[2]}'], '{"a":1.0,"b":[2]}'],
    ['elements of both, once', ['[1,2]', '[2,3]'], '[1,2,3]'],
    [
      'the newest where they disagree',
      ['{"a":{"x":1}}', '{"a":{"x":2,"y":9e99}}'],
      '{"a":{"x":1,"y":9e99}}',
    ],
    ['the newest of two kinds', ['"text"', '[1]'], '"text"'],
    ['of three', ['[3]', '[2]', '[1]'], '[3,2,1]'],
  ])('holds %s', (_, versions, merged) => {
    expect(mergeJson(versions)).toBe(merged);
  });

  test('of two equal values is that value', () => {
    fc.assert(
      fc.property(fc.json(), (text) => {
        const distinct = JSON.stringify(JSON.parse(text));
        expect(JSON.parse(mergeJson([distinct, distinct]))).toEqual(JSON.parse(distinct));
      }),
    );
  });
});

test('parseRoute is the inverse of linkTo', () => {
  const text = fc.string({ unit: 'grapheme', minLength: 1 });
  fc.assert(
    fc.property(fc.array(text), text, (path, prefix) => {
      expect(parseRoute(linkTo(path, { prefix }))).toEqual({ path, search: { prefix } });
    }),
  );
});

test('adjacent partitions form one arc, and all partitions form a full circle', () => {
  expect(toRuns([0, 1, 2, 5, 7, 8])).toEqual([
    { start: 0, end: 3 },
    { start: 5, end: 6 },
    { start: 7, end: 9 },
  ]);
  expect(arcPath(10, { start: 0, end: 1 }, 4)).toBe('M0.00 -10.00 A10 10 0 0 1 10.00 0.00');
  expect(arcPath(10, { start: 0, end: 4 }, 4).match(/A/g)).toHaveLength(2);
});
