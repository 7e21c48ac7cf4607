import { partitionPrefix } from '../../src/data/models/partition.ts';
import { leadingRelations } from '../../src/data/queries/joins.ts';
import { adviseIndex, indexConditionsOf, planQuery } from '../../src/data/queries/plan.ts';
import { compile } from '../graphql/models/support.ts';
import * as f from './filters.ts';

const { and, eq, not, or, orderOf, related } = f;

const { models: all } = compile(`
  type Board @model { id: ID!  name: String! @unique  note: String  tasks: TaskConnection! @hasMany(index: "byBoard") }
  type Task @model
    @index(name: "byBoard", fields: ["boardId", "rank"])
    @index(name: "byTag", fields: ["tags"])
    @index(name: "byTitle", fields: ["title"]) {
    id: ID!  slug: String @unique  title: String!  rank: Int  size: Int  tags: [String!]
    boardId: ID!  board: Board @belongsTo(field: "boardId")
  }
  type Post @model(partitionBy: "roomId")
    @index(name: "byRoom", fields: ["roomId", "rank"])
    @index(name: "byTitle", fields: ["title"])
    @index(name: "bySize", fields: ["size", "rank"]) {
    id: ID!  roomId: ID! @immutable  slug: String @unique  title: String  rank: Int  size: Int
  }`);
const models = new Map(all.map((model) => [model.name, model]));
const Task = models.get('Task');

function describePlan({ scans, ordering }) {
  const sources = scans.map(({ source, isExact, isDescending }) => {
    const { equal = [], ...range } = source.conditions ?? source.bounds ?? {};
    const bounds = Object.entries(range).flatMap(([name, to]) => (to ? `${name} ${to}` : []));
    const parts = [...(source.keys ?? equal), ...bounds].join(' ').replaceAll('"', '');
    return `${isDescending ? '-' : ''}${source.index ?? source.kind}(${parts})${isExact ? '' : '?'}`;
  });
  return [...sources, ['sort', 'partial sort'][ordering]].filter(Boolean).join(' ');
}

// A question mark means that the filter can reject records of that scan.
test.each([
  ['range()', and(), ''],
  ['-range()', and(), '-id'],
  ['range()?', eq('size', 1), ''],
  ['range() sort', and(), 'size'],
  ['keys(a b)', eq('id', 'b', '', 'a', 'b'), ''],
  ['keys(a)?', and(eq('id', 'a'), eq('slug', 's')), ''],
  ['range(from b to c)', and(f.startsWith('id', 'b'), f.gte('id', 'a')), ''],
  ['', and(f.gt('id', 'b'), f.lt('id', 'a')), ''],
  ['', eq('boardId'), 'size'],
  ['', or(), ''],
  ['', and(f.gt('title', 'b'), f.lte('title', 'b')), ''],
  ['bySlug(s)?', and(eq('boardId', 'b'), eq('rank', 1), eq('slug', 's')), ''],
  ['byBoard(b)', eq('boardId', 'b'), 'rank'],
  ['-byBoard(b)', eq('boardId', 'b'), 'boardId -rank'],
  ['byBoard(b) sort', eq('boardId', 'b'), ''],
  ['byBoard(b) partial sort', eq('boardId', 'b'), 'rank size'],
  ['byBoard() partial sort', and(), 'boardId -rank'],
  ['byBoard(b null)', and(eq('boardId', 'b'), f.isNull('rank')), ''],
  ['byBoard(b from false to 5)', and(eq('boardId', 'b'), f.lt('rank', 5)), 'rank'],
  ['byBoard(a) byBoard(b)', eq('boardId', 'a', 'b'), 'rank'],
  ['byTitle(prefix ab)', f.startsWith('title', 'ab'), 'title'],
  ['range()?', { ...eq('title', 'a'), ignoreCase: true }, ''],
  ['range()?', eq('title', '\ud800'), ''],
  ['range()?', not(eq('title', 'a')), ''],
  ['byTag(x)', f.has('tags', 'x'), ''],
  ['range()?', f.isNull('tags'), ''],
  ['byTag(x) byTitle(a)', or(f.has('tags', 'x'), eq('title', 'a')), ''],
  ['range()?', or(f.has('tags', 'x'), eq('size', 1)), ''],
  ['byBoard(b 1) byBoard(b 2)', and(eq('boardId', 'b'), or(eq('rank', 1), eq('rank', 2))), ''],
])('plans %j (case %#)', (expected, filter, order) => {
  expect(describePlan(planQuery(Task, { filter, order: orderOf(order) }))).toBe(expected);
});

// A and B stand for the prefixes of the rooms a and b.
test.each([
  ['range(from A- to A.)?', eq('roomId', 'a'), {}],
  ['range(from A- to A.)? range(from B- to B.)?', eq('roomId', 'a', 'b'), {}],
  ['byRoom(a)', eq('roomId', 'a'), { order: 'ignored' }],
  [
    'byTitle(t keyPrefix A-)? byTitle(t keyPrefix B-)?',
    and(eq('roomId', 'a', 'b'), eq('title', 't')),
    {},
  ],
  ['bySlug(s keyPrefix A-)?', and(eq('roomId', 'a'), eq('slug', 's')), {}],
  ['range(from A- to A.)?', and(eq('roomId', 'a'), eq('size', 1)), {}],
  ['range()?', not(eq('roomId', 'a')), {}],
])('plans %j within partitions (case %#)', (expected, filter, options) => {
  const digits = (name) => partitionPrefix(name.toLowerCase()).slice(0, -1);
  const plan = planQuery(models.get('Post'), { filter, order: [] }, options);
  expect(describePlan(plan)).toBe(expected.replaceAll(/\b[AB]\b/g, digits));
});

test.each([
  [eq('size', 1), '-rank', '@index(name: "bySizeRank", fields: ["size", "rank"])'],
  [f.gt('size', 1), '', '@index(name: "bySize", fields: ["size"])'],
  [eq('boardId', 'b'), '', '@index(name: "byBoardId", fields: ["boardId"])'],
  [eq('boardId', 'b'), 'rank', undefined],
  [f.contains('title', 'a'), '', undefined],
])('advises an index only if it would help (case %#)', (filter, order, expected) => {
  expect(adviseIndex(Task, { filter, order: orderOf(order) })).toBe(expected);
});

test('finds the narrowest single range that includes all matches', () => {
  const conditions = { equal: ['"b"'] };
  const filter = and(eq('boardId', 'b'), eq('rank', 1, 2));
  expect(indexConditionsOf(Task, filter)).toEqual({ index: 'byBoard', conditions });
  expect(indexConditionsOf(Task, eq('boardId', 'a', 'b'))).toBeUndefined();
});

test.each([
  [1, 'Task', related('board', eq('name', 'n'))],
  [1, 'Board', related('tasks', f.has('tags', 'x'))],
  [1, 'Task', related('board', related('tasks', eq('slug', 's')))],
  [0, 'Task', related('board', eq('note', 'n'))],
  [0, 'Task', not(related('board', eq('name', 'n')))],
  [0, 'Task', and(eq('title', 't'), related('board', eq('name', 'n')))],
])('starts from %i relations of %s (case %#)', (count, model, filter) => {
  expect(leadingRelations(models, models.get(model), filter)).toHaveLength(count);
});

test('a long value finds its partition', () => {
  const room = 'r'.repeat(20_000);
  const query = { filter: eq('roomId', room), order: [] };
  const { scans } = planQuery(models.get('Post'), query, { indexes: [] });
  expect(scans.map(({ source }) => source.bounds.from)).toEqual([partitionPrefix(room)]);
});
