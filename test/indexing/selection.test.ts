import { describe, expect, test } from '@jest/globals';
import { checkIndex } from '../../src/replication/indexing/definition.ts';
import { positionIn, select, selectSkipped } from '../../src/replication/indexing/selection.ts';
import { keyAt, termAt } from '../../src/replication/indexing/terms.ts';

const indexOn = (...fields) => ({ id: 'x1', name: 'by', fields });
const json = (value) => JSON.stringify(value);

function matches(index, { equal = [], from, to, prefix }, value) {
  const conditions = { equal: equal.map(json), from: json(from), to: json(to), prefix };
  return positionIn(select(index, conditions), 'key', [json(value)]) !== undefined;
}

function reasonFor(index, value) {
  const position = positionIn(selectSkipped(index), 'key', [json(value)]);
  return position && termAt(position).slice('x1!'.length);
}

describe('a selection', () => {
  const index = indexOn('/a', '/b');

  test.each([
    [{ equal: ['x'] }, { a: 'x', b: 1 }, true],
    [{ equal: ['x'] }, { a: 'xy', b: 1 }, false],
    [{ equal: [1] }, { a: '1' }, false],
    [{ equal: ['x', null] }, { a: 'x' }, true],
    [{ equal: [null, null] }, 'not an object', true],
    [{ equal: ['x'], from: 2 }, { a: 'x', b: 2 }, true],
    [{ equal: ['x'], to: 2 }, { a: 'x', b: 2 }, false],
    [{ equal: ['x'], to: 'b' }, { a: 'x' }, true],
    [{ equal: ['x'], from: '', to: 'b' }, { a: 'x' }, false],
    [{ from: 2, to: 2 }, { a: 2 }, false],
    [{ prefix: 'ab' }, { a: 'ab\u{10ffff}z' }, true],
    [{ prefix: 'ab' }, { a: 'ac' }, false],
    [{ prefix: '\u0003' }, { a: '\u0004' }, false],
    [{ prefix: '' }, { a: '' }, true],
    [{ prefix: '' }, { a: 1 }, false],
  ])('%j on %j is %s', (conditions, value, expected) => {
    expect(matches(index, conditions, value)).toBe(expected);
  });

  test.each([
    ['/a~1b/c~0', { 'a/b': { 'c~': 7 } }, 7],
    ['/list/1', { list: [1, 7] }, 7],
    ['/list/length', { list: [1] }, null],
    ['/constructor', {}, null],
    ['/text/length', { text: 'abc' }, null],
    ['/items/*/sku', { items: [{ sku: 1 }, { sku: 7 }] }, 7],
    ['/tags/*', { tags: [] }, null],
    ['', 7, 7],
  ])('field %j of %j is %j', (field, value, expected) => {
    expect(matches(indexOn(field), { equal: [expected] }, value)).toBe(true);
  });

  test('a key with several matches is placed at the lowest selected one', () => {
    const selection = select(indexOn('/*'), { from: '2' });
    const position = positionIn(selection, 'a\u0001b', ['[9, 1]', '[3]']);
    expect(position).toBe(positionIn(selection, 'a\u0001b', ['[3]']));
    expect(keyAt(position)).toBe('a\u0001b');
  });

  test.each([
    [{ equal: ['1', '2', '3'] }, 'equal', /has 3 values, but index "by" has only 2/],
    [{ equal: ['{}'] }, 'equal', /got an object/],
    [{ equal: ['1e5000'] }, 'equal', /out of range/],
    [{ from: '{"a":1}' }, 'from', /got an object/],
    [{ to: '[1]' }, 'to', /got a list/],
    [{ from: '"a"', to: '1' }, 'from', /sorts after/],
    [{ prefix: 'a', to: '1' }, 'prefix', /not both/],
    [{ prefix: '\ud800' }, 'prefix', /lone surrogate/],
    [{ equal: ['1', '2'], to: '1' }, 'to', /already fixes every field/],
  ])('bad conditions %# are rejected', (conditions, field, message) => {
    expect(() => select(index, conditions)).toThrow(
      expect.objectContaining({
        code: 'BAD_USER_INPUT',
        message: expect.stringMatching(message),
        details: expect.objectContaining({ field }),
      }),
    );
  });
});

describe('data that cannot be indexed', () => {
  test.each([
    ['/a', { a: {} }, 'OBJECT'],
    ['/a', { a: [] }, 'LIST'],
    ['/a/*', { a: 'x' }, 'NOT_A_LIST'],
    ['/a/*', { a: Array(101).fill(0) }, 'TOO_MANY_ELEMENTS'],
    ['/a/*', { a: Array(100).fill(0) }, undefined],
    ['/a', { a: 'é'.repeat(512) }, 'TOO_LONG'],
    ['/a', { a: 'é'.repeat(511) }, undefined],
  ])('case %# in %s', (field, value, reason) => {
    expect(reasonFor(indexOn(field), value)).toBe(reason);
  });

  test('does not hide the other elements of its list', () => {
    const [index, value] = [indexOn('/tags/*'), { tags: [{}, 'a'] }];
    expect(matches(index, { equal: ['a'] }, value)).toBe(true);
    expect(reasonFor(index, value)).toBe('OBJECT');
  });
});

test.each([
  ['bad name', ['/a'], /Invalid index name/],
  ['by', [], /1 to 8 fields; got 0/],
  ['by', ['a.b'], /starts with "\/"/],
  ['by', ['/a~b'], /write "~" as "~0"/],
  ['by', ['/a/'], /empty segment/],
  ['by', ['/a', '/a'], /listed twice/],
  ['by', ['/a/*', '/b/*'], /only one "\*"/],
  ['by', [`/${'a'.repeat(256)}`], /257 bytes long/],
])('invalid index definition %# is rejected', (name, fields, message) => {
  expect(() => checkIndex({ name, fields })).toThrow(message);
});
