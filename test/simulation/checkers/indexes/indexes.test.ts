import { describe, expect, test } from '@jest/globals';
import { filterRows, type Document } from './filter.ts';
import type { IndexHistory, Scan, Write } from './history.ts';
import { checkIndexes } from './indexes.ts';

const index = { name: 'byRank', fields: ['/rank'] };

/** Write `id` runs from time 10 * id to 10 * id + 5. */
function put(id: number, key: string, rank: number, overrides: Partial<Write> = {}): Write {
  const change = { kind: 'put', document: { rank, [`w${id}`]: 1 } } as const;
  const times = { start: 10 * id, end: 10 * id + 5 };
  return {
    id,
    key,
    change,
    level: 'QUORUM',
    replaces: true,
    seen: [],
    status: 'ok',
    ...times,
    ...overrides,
  };
}

function rowOf({ key, change }: Write) {
  return { key, values: change.kind === 'put' ? [change.document] : [] };
}

/** Checks one scan, at time 100, whose pages return the values of these writes. */
function check(
  writes: Write[],
  pages: Write[][],
  overrides: Partial<Scan> = {},
  hasRegions = false,
): string {
  const scan: Scan = {
    ...{ query: { index, equal: [], to: 5 }, level: 'QUORUM', pageSize: 2, reverse: false },
    pages: pages.map((page, at) => ({
      start: 100 + 2 * at,
      end: 101 + 2 * at,
      rows: page.map(rowOf),
    })),
    isComplete: true,
    ...overrides,
  };
  const history: IndexHistory = {
    ...{ keyspace: 'tasks', conflicts: 'SIBLINGS', diskLosses: [], skewMs: 0 },
    ...{ writes, scans: [scan], hasRegions },
  };
  return checkIndexes(history).violations.join('\n');
}

describe('the index checker', () => {
  const [a, b] = [put(1, 'a', 1), put(2, 'b', 2)];
  const uncertain = { status: 'unknown', end: Infinity } as const;

  test('accepts the matching keys in order, in both directions', () => {
    expect(check([a, b, put(3, 'c', 9)], [[a], [b]])).toBe('');
    expect(check([a, b], [[b, a]], { reverse: true })).toBe('');
  });

  test('reports rows that are out of order or do not match', () => {
    expect(check([a, b], [[b], [a]])).toMatch('returned [1,"a"] after [2,"b"]');
    const other = put(3, 'c', 9);
    expect(check([other], [[other]], { level: 'ONE' })).toMatch('which does not match');
  });

  test('reports a missing key, unless an uncertain write may have changed it', () => {
    expect(check([a, b], [[a]])).toMatch('missed b');
    expect(check([a, b, put(3, 'b', 9, uncertain)], [[a]])).toBe('');
    expect(check([a, b], [[a]], { isComplete: false })).toBe('');
  });

  test('reports a replaced value, except at ONE', () => {
    const writes = [a, put(2, 'a', 9)];
    expect(check(writes, [[a]])).toMatch('stale value of a');
    expect(check(writes, [[a]], { level: 'ONE' })).toBe('');
  });

  test('reports a repeated key, unless it may have moved', () => {
    const moved = put(2, 'a', 3, uncertain);
    expect(check([a], [[a], [a]])).toMatch('returned a 2 times');
    expect(check([a, moved], [[a], [moved]])).toBe('');
  });

  test("requires a session's own writes only of that session", () => {
    const own = put(1, 'a', 1, { level: 'SESSION', session: 's' });
    expect(check([own], [[]], { level: 'SESSION', session: 's' })).toMatch('missed a');
    expect(check([own], [[]], { level: 'SESSION', session: 't' })).toBe('');
  });

  test.each([
    ['SESSION', false, {}, true],
    ['SESSION', true, {}, false],
    ['SESSION', true, { level: 'ALL' }, true],
    ['SESSION', true, { level: 'SESSION', session: 's' }, true],
    ['CAUSAL', true, {}, true],
    ['QUORUM', true, {}, true],
  ])(
    'at %s, with regions %s, must find the write %j: %s',
    (level, hasRegions, write, isRequired) => {
      const problems = check([put(1, 'a', 1, write)], [[]], { level, session: 's' }, hasRegions);
      expect(problems.includes('missed a')).toBe(isRequired);
    },
  );
});

test('the filter sorts by type and value, and lists a key at its lowest element', () => {
  const sorted = [[], [false], [true], [-1], ['b', 2], [10], ['10'], ['\uff5e'], ['\u{1f600}']];
  const rows = sorted.map((tags, at) => ({ key: `k${9 - at}`, values: [{ tags } as Document] }));
  const query = { index: { name: 'byTag', fields: ['/tags/*'] }, equal: [] };
  expect(filterRows(query, rows.toReversed())).toEqual(rows);
});
