import { afterEach, describe, expect, test } from '@jest/globals';
import { serializeRequest } from '../../console/src/api/exact-json.ts';
import { readModelPage } from '../../console/src/data/model-page.ts';
import { conditionsOf, readFilter } from '../../console/src/grid/query/filter-draft.ts';
import { describeFilter } from '../../console/src/grid/query/filter-labels.ts';
import { fromSearch, toSearch, withModelFilter } from '../../console/src/grid/query/grid-query.ts';
import { modelFields } from '../../console/src/grid/query/model-fields.ts';
import { planGrid } from '../../console/src/grid/query/plan-query.ts';

const scalar = (name) => ({ kind: 'scalar', name });
const optional = (name, type) => ({ name, type, isRequired: false });
const shape = {
  name: 'Task',
  enums: { Status: ['OPEN', 'DONE'] },
  objects: { Place: [optional('city', scalar('String')), optional('isNull', scalar('Int'))] },
  fields: [
    optional('title', scalar('String')),
    { name: 'status', type: { kind: 'enum', name: 'Status' }, isRequired: true },
    optional('due', scalar('DateTime')),
    optional('size', scalar('Float')),
    optional('votes', scalar('Int')),
    optional('not', scalar('Boolean')),
    optional('tags', { kind: 'list', item: scalar('String'), isItemRequired: true }),
    optional('place', { kind: 'object', name: 'Place' }),
    optional('extra', scalar('JSON')),
  ],
};
const model = { name: 'Task', names: { one: 'task', many: 'tasks' }, shape, relations: [] };
const queryOf = (search) => fromSearch(Object.fromEntries(new URLSearchParams(search)));
const plan = (search, indexes = []) => planGrid({ model, indexes }, queryOf(search));
const fieldAt = (path) => modelFields(shape).find((field) => field.path === path);

describe('the query of a model', () => {
  test.each([
    ['eq/title=ada', '{ title: { eq: $v } }', 'String!', '"ada"'],
    ['eq/title=5', '{ title: { eq: $v } }', 'String!', '"5"'],
    ['ne/title="null"', '{ title: { ne: $v } }', 'String!', '"null"'],
    ['eq/title=""', '{ title: { eq: $v } }', 'String!', '""'],
    [
      'contains.i/title="} $x',
      '{ title: { contains: $v, ignoreCase: true } }',
      'String!',
      '"\\"} $x"',
    ],
    ['matches/title=null', '{ title: { matches: $v } }', 'String!', '"null"'],
    ['starts/id=null', '{ id: { startsWith: $v } }', 'ID!', '"null"'],
    ['notIn/status=["DONE"]', '{ status: { notIn: $v } }', '[Status!]!', '["DONE"]'],
    [
      'to/due=2027-03-09T00:00:00.000Z',
      '{ due: { lt: $v } }',
      'DateTime!',
      '"2027-03-09T00:00:00.000Z"',
    ],
    ['from/size=9007199254740993', '{ size: { gte: $v } }', 'Float!', '9007199254740993'],
    ['in/size=[0.10, 2]', '{ size: { in: $v } }', '[Float!]!', '[0.10,2]'],
    ['eq/not=false', '{ not: { eq: $v } }', 'Boolean!', 'false'],
    ['eq/tags/*=a', '{ tags: { has: $v } }', 'String!', '"a"'],
    ['ne/tags/*=a', '{ not_: { tags: { has: $v } } }', 'String!', '"a"'],
    ['gt/place/city=a', '{ place: { city: { gt: $v } } }', 'String!', '"a"'],
    ['eq/due=null', '{ due: { isNull: true } }', undefined, undefined],
    ['ne/extra=null', '{ extra: { isNull: false } }', undefined, undefined],
    ['eq/place=null', '{ place: { isNull_: true } }', undefined, undefined],
  ])('%s becomes %s', (search, where, type, json) => {
    for (const { text, variables } of Object.values<{ text; variables }>(plan(search).scan.model)) {
      expect(text).toContain(`where: { and: [${where.replace('$v', '$value0Json')}] }`);
      expect(/\$value0Json: ([^,]+)/.exec(text)?.[1]).toBe(type);
      const sent = json === undefined ? '' : `"value0Json":${json}`;
      expect(serializeRequest('', variables)).toBe(`{"query":"","variables":{${sent}}}`);
    }
  });

  test.each([
    'eq/removed=1',
    'eq/status=LOST',
    'eq/votes=1.5',
    'eq/votes=2147483648',
    'gt/status=OPEN',
    'eq.i/votes=1',
    'in/votes=1',
    'in/votes=[1,"a"]',
    'to/due=soon',
    'eq/extra=1',
    'eq/title) { id }=a',
  ])('%s shows no rows instead of ignoring a filter', (search) => {
    expect(plan(search)).toEqual({ obstacle: { kind: 'invalid', message: expect.any(String) } });
  });

  test.each([
    ['sort=/place/city&order=desc', '{ place: { city: DESC } }'],
    ['eq/votes=1&order=desc', '{ id: DESC }'],
    ['eq/votes=1&sort=/tags/*', '{ id: ASC }'],
  ])('%s sorts by %s', (search, order) => {
    expect(plan(search).scan.model.page.text).toContain(`orderBy: [${order}]`);
  });

  test('uses an index for what only an index can do', () => {
    const indexes = [{ name: 'byTag', fields: ['/tags/*'], state: 'READY' }];
    for (const search of ['sort=/tags/*', 'starts/tags/*=a'])
      expect(plan(search, indexes).scan.selection.index).toBe('byTag');
  });

  test.each(['ne/a=1', 'eq.i/a=1', 'from/a=1&from.2/a=2'])('%s needs a model', (search) => {
    const indexes = [{ name: 'byA', fields: ['/a'], state: 'READY' }];
    expect(planGrid({ model: undefined, indexes }, queryOf(search)).scan).toBeUndefined();
  });
});

describe('the filter dialog of a model', () => {
  test.each([
    ['/status', ['equals', 'does not equal', 'is one of', 'is none of']],
    ['/not', ['equals', 'does not equal', 'is null or missing', 'has a value']],
    ['/tags/*', ['contains', 'does not contain', 'is null or missing', 'has a value']],
    ['/extra', ['is null or missing', 'has a value']],
  ])('offers the conditions of %s', (path, labels) => {
    expect(conditionsOf(fieldAt(path)).map(({ label }) => label)).toEqual(labels);
  });

  test.each([
    ['/title', 'equals', 'null', 'title equals "null"', '"null"'],
    ['/title', 'contains', ' "a" ', 'title contains  "a" ', '" \\"a\\" "'],
    ['/title', 'is one of', 'a\n\n5', 'title is one of a, "5"', '["a","5"]'],
    ['/size', 'is at most', ' 1e3 ', 'size is at most 1e3', '1e3'],
    ['/due', 'has a value', 'ignored', 'due has a value', undefined],
  ])('%s %s %j survives the URL', (path, label, draft, chip, json) => {
    const condition = conditionsOf(fieldAt(path)).find((each) => each.label === label);
    const filter = readFilter(fieldAt(path), condition, draft);
    const query = fromSearch(toSearch(withModelFilter(queryOf(''), filter)));
    expect(describeFilter(query.filters[0], [])).toBe(chip);
    expect(planGrid({ model, indexes: [] }, query).total.variables.value0Json).toBe(json);
  });

  test.each([
    ['from/votes=1&to/votes=9', 'from/votes=2', 'to/votes=9&from/votes=2'],
    ['from/votes=1&eq/size=1', 'eq/votes=2', 'eq/size=1&eq/votes=2'],
    ['eq/due=null', 'ne/due=null', 'ne/due=null'],
    ['eq/tags/*=a', 'eq/tags/*=b', 'eq/tags/*=a&eq.2/tags/*=b'],
    ['contains/title=a', 'contains.i/title=a', 'contains.i/title=a'],
  ])('%s with %s is %s', (before, added, after) => {
    const query = withModelFilter(queryOf(before), queryOf(added).filters[0]);
    expect(fromSearch(toSearch(query))).toEqual(queryOf(after));
  });
});

describe('a page of a model', () => {
  const { fetch, sessionStorage } = globalThis;
  afterEach(() => void Object.assign(globalThis, { fetch, sessionStorage }));

  /** Reads a page of three records. The second has an error, and the third was deleted after it was listed. */
  function read(code) {
    const list = { nodes: [{ id: 'a' }, null, { id: 'c' }], pageInfo: { hasNextPage: false } };
    const errors = [{ message: code, path: ['list', 'nodes', 1], extensions: { code, key: 'b' } }];
    Object.assign(globalThis, {
      sessionStorage: { getItem: () => null },
      fetch: async (_url, { body }) => {
        const { keys } = JSON.parse(body).variables;
        const entries = keys?.map((key) => ({ key, current: { exists: key !== 'c' } }));
        return Response.json(
          keys ? { data: { getMany: { entries } } } : { data: { list }, errors },
        );
      },
    });
    const page = { first: 3, after: undefined, consistency: 'QUORUM' } as const;
    return readModelPage('Task', plan('sort=/due').scan.model.page, page);
  }

  test('keeps a record that does not fit the model', async () => {
    expect((await read('INVALID_RECORD')).nodes.map(({ key }) => key)).toEqual(['a', 'b']);
  });

  test('fails on any other error', () => expect(read('FORBIDDEN')).rejects.toThrow('FORBIDDEN'));
});
