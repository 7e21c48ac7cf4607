import { maxGroups, Summarizer } from '../../src/data/queries/summarizer.ts';

const shape = { name: 'T', objects: {}, fields: [{ name: 'name', isCaseInsensitive: true }] };

function summarize(request, records, hold = () => true) {
  const full = { aggregates: [], groupLists: [{ byKey: 'ASC' }], ...request };
  const summarizer = new Summarizer(shape, full, { maxCandidates: 2_000, hold });
  for (const values of records) summarizer.add({ id: 'id', values });
  const result = summarizer.result();
  return { ...result, groups: result.groupLists[0] };
}

test.each([
  [[2 ** 31 - 1, 2 ** 31 - 1, null], 2 ** 32 - 2],
  [[1e100, 1, -1e100], 1],
  [Array(10).fill(0.1), 1],
  [[-0.5, -Number.MIN_VALUE, 0.5], -Number.MIN_VALUE],
  [[null], null],
])('adds %j exactly, in any order', (numbers, sum) => {
  const aggregates = [{ operator: 'sum', path: ['n'] }];
  const records = numbers.map((n) => ({ n }));
  for (const order of [records, records.toReversed()])
    expect(summarize({ aggregates }, order).values).toEqual([sum]);
});

test('groups by each distinct element, and by one spelling of a case-insensitive value', () => {
  const records = [
    { name: 'ada', tags: ['x', 'y', 'x'] },
    { name: 'Ada', tags: ['x'] },
    { name: null, tags: [] },
  ];
  const { count, groups } = summarize({ groupBy: [['tags'], ['name']] }, records);
  expect(count).toBe(3);
  expect(groups.map(({ key, count }) => [...key, count])).toEqual([
    [null, null, 1],
    ['x', 'Ada', 2],
    ['y', 'ada', 1],
  ]);
});

test('refuses too many groups', () => {
  const records = Array.from({ length: maxGroups + 1 }, (_, n) => ({ n }));
  expect(summarize({ groupBy: [['n']] }, records.slice(1)).groups).toHaveLength(maxGroups);
  expect(() => summarize({ groupBy: [['n']] }, records)).toThrow('too many groups (limit 1000)');
});

test('with "first", chooses from more groups than it may return, up to its own limit', () => {
  const top = { byCount: 'DESC', byKey: 'ASC', first: 2 };
  const topOf = (length, groupLists = [top]) => {
    const records = [{ tags: Array.from({ length }, (_, n) => n) }, { tags: [7, 7] }];
    const { groups } = summarize({ groupBy: [['tags']], groupLists }, records);
    return groups.map(({ key, count }) => `${key}: ${count}`);
  };
  expect(topOf(2_000)).toEqual(['7: 2', '0: 1']);
  expect(() => topOf(2_001)).toThrow('too many groups (limit 2000). Group by');
  expect(() => topOf(1_001, [top, { byKey: 'ASC' }])).toThrow('(limit 1000). Pass "first"');
});

test('reports the text that its groups hold, in keys and in extremes', () => {
  const heldFor = (...records) => {
    let held = 0;
    const request = { groupBy: [['tag']], aggregates: [{ operator: 'max', path: ['text'] }] };
    summarize(request, records, (bytes) => {
      held += bytes;
      return true;
    });
    return held;
  };
  const [small, long] = [{ tag: '', text: 'a' }, 'b'.repeat(10_001)];
  expect(heldFor({ ...small, tag: long })).toBeGreaterThan(heldFor(small) + 10_000);
  expect(heldFor(small, { ...small, text: long })).toBe(heldFor(small) + 10_000);
  expect(heldFor({ ...small, text: long }, { ...small, text: 'c' })).toBe(heldFor(small));
});
