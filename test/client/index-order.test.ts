import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { comparePositions, createMatcher } from '../../packages/client/src/sync/index-order.ts';
import { positionIn, select } from '../../src/replication/indexing/selection.ts';
import { termAt } from '../../src/replication/indexing/terms.ts';
import { compareKeys } from '../../src/replication/placement/key-order.ts';

const strings = ['', 'a', 'ab', 'a\0', 'a\u0002', 'a\u0004', 'é', '\uffff', '😀', '10', '9'];
const numbers = [0, -0, 1, -1, 9, 10, 0.1, -0.25, 1e21, -1e21, 1e-7, 5e-324, 2 ** 53, 1.5e300];
const scalar = fc.constantFrom(null, false, true, ...numbers, ...strings);
const member = fc.oneof(
  { weight: 8, arbitrary: scalar },
  fc.double({ noNaN: true, noDefaultInfinity: true }),
  fc.constantFrom({}, [], [1], { x: 1 }, '\ud800', 'x'.repeat(2_000), `${'x'.repeat(1_999)}a`),
);
const element = fc.oneof(member, fc.record({ x: member }));
const list = fc.oneof(
  { weight: 6, arbitrary: fc.array(element, { maxLength: 4 }) },
  member,
  fc.constantFrom(Array(100).fill(1), Array(101).fill(1), [...Array(1_001).keys()]),
);
const document = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({ a: member, b: member, 'c/~': member, list }, { requiredKeys: [] }),
  },
  list.filter((value) => value !== null),
);
const plainFields = ['', '/a', '/b', '/a/x', '/c~1~0', '/list/0', '/list/length', '/constructor'];
const fields = fc
  .tuple(
    fc.subarray(plainFields, { maxLength: 2 }),
    fc.constantFrom('/list/*', '/list/*/x', '/*', '/b/0'),
  )
  .chain(([plain, other]) => fc.shuffledSubarray([...plain, other], { minLength: 1 }));
const conditions = fc
  .tuple(
    fc.array(fc.oneof(scalar, fc.constant(null)), { maxLength: 1 }),
    fc.oneof(
      fc.record({ from: scalar, to: scalar }, { requiredKeys: [] }),
      fc.record({ prefix: fc.constantFrom(...strings) }),
      fc.constant({}),
    ),
  )
  .map(([equal, bounds]) => ({ equal, ...bounds }));
const rows = fc.uniqueArray(
  fc.record({
    key: fc.constantFrom('a', 'ab', 'b', 'B', 'é', '\uffff', '😀', 'z'),
    siblings: fc.array(document, { minLength: 1, maxLength: 2 }),
  }),
  { selector: ({ key }) => key, minLength: 5 },
);

const text = (value) => JSON.stringify(value);

function selectionOf(fields, { equal, from, to, prefix }) {
  const index = { id: 'i', name: 'i', fields };
  try {
    return select(index, { equal: equal.map(text), from: text(from), to: text(to), prefix });
  } catch (error) {
    if (error.code !== 'BAD_USER_INPUT') throw error;
    return undefined;
  }
}

/** Returns the number of rows that matched. */
function compareWithGateway(compare) {
  let matched = 0;
  const property = fc.property(fields, conditions, rows, (fields, conditions, rows) => {
    const selection = selectionOf(fields, conditions);
    fc.pre(selection !== undefined);
    const expected = rows
      .map(({ key, siblings }) => ({ key, at: positionIn(selection, key, siblings.map(text)) }))
      .filter(({ at }) => at !== undefined)
      .sort((a, b) => compareKeys(a.at, b.at));
    const match = createMatcher(fields, conditions);
    const actual = rows.flatMap(({ key, siblings }) => match(key, siblings) ?? []).sort(compare);
    expect(actual.map(({ key }) => key)).toEqual(expected.map(({ key }) => key));
    matched += expected.length;
  });
  fc.assert(property, { seed: 37, numRuns: 1_000, endOnFailure: true });
  return matched;
}

test('the client selects and orders entries as the gateway does', () => {
  expect(compareWithGateway(comparePositions)).toBeGreaterThan(1_000);
});

test('control: the comparison notices UTF-16 order', () => {
  const byUnits = (a, b) =>
    comparePositions({ ...a, key: '' }, { ...b, key: '' }) || (a.key < b.key ? -1 : 1);
  expect(() => compareWithGateway(byUnits)).toThrow('Property failed');
});

test.each([null, 0, 7, -12.5, 1_200, 1.25e-30, 'é', '€', '😀', '\0\u0003\u0004'])(
  'values that are long together with %j are cut at the same length',
  (other) => {
    const selection = selectionOf(['/0', '/1'], { equal: [] });
    const match = createMatcher(['/0', '/1'], {});
    const documents = Array.from({ length: 30 }, (_, at) => ['x'.repeat(1_000 + at), other]);
    const expected = documents.map((one) => termAt(positionIn(selection, 'k', [text(one)])));
    expect(documents.map((one) => `i:${match('k', [one]).term}`)).toEqual(expected);
  },
);
