import { maxGroups, Summarizer } from '../../src/queries/summarizer.ts';

const shape = { name: 'T', objects: {}, fields: [{ name: 'name', isCaseInsensitive: true }] };

function summarize(request, records) {
  const summarizer = new Summarizer(shape, { aggregates: [], ...request }, () => {});
  for (const values of records) summarizer.add({ id: 'id', values });
  return summarizer.result();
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
