import { describe, expect, test } from '@jest/globals';
import { createTenantStore } from '../../../../src/api/graphql/extensions/store/tenant-store.ts';
import { admin, user, withModels } from '../support.ts';

const sdl = `
  type Author @model @allow(to: [READ], when: "value.name != 'Hidden'") {
    id: ID!
    name: String! @unique
    posts: PostConnection! @hasMany(index: "byAuthor")
  }
  type Post @model
    @index(name: "byAuthor", fields: ["authorId", "votes"])
    @index(name: "byTime", fields: ["at"])
    @index(name: "byTitle", fields: ["title"])
    @index(name: "byTag", fields: ["tags"])
    @allow(to: [READ], when: "value.status != 'DRAFT'") {
    id: ID!
    title: String!
    status: Status!
    votes: Int
    rank: Int! @default(value: 7)
    at: DateTime
    tags: [String!]
    place: Place
    data: JSON
    authorId: ID
    author: Author @belongsTo(field: "authorId")
    editorIds: [ID!]
    editors: [Author]! @belongsTo(field: "editorIds")
  }
  type Place { city: String }
  enum Status { DRAFT LIVE OLD }`;

const day = (n) => `2027-03-0${n}T00:00:00.000Z`;
const posts = {
  a: { title: 'Alpha', status: 'LIVE', votes: 5, at: day(3), tags: ['x', 'y'], authorId: 'ada' },
  b: { title: 'Beta', status: 'OLD', votes: 1, at: day(1), tags: ['x'], authorId: 'ada', data: 1 },
  c: { title: 'alps', status: 'DRAFT', votes: 3, at: day(2), authorId: 'bob', rank: 1 },
  d: { title: 'Delta', status: 'LIVE', place: { city: 'Oslo' }, authorId: 'eve' },
  e: { title: 'Echo', status: 'LIVE', votes: 5, editorIds: ['bob'] },
};

const withPosts = (body) =>
  withModels(
    sdl,
    async (models) => {
      for (const [id, name] of Object.entries({ ada: 'Ada', bob: 'Bob', eve: 'Hidden' }))
        await models.put('Author', id, { name });
      for (const [id, post] of Object.entries(posts)) await models.put('Post', id, post);
      await body(models);
    },
    { validatesWrites: false },
  );

const ids = ({ nodes }) => nodes.map(({ id }) => id).join('');

/** A field, its records for an API key, and those for a USER if they differ by more than the draft. */
const lists = [
  ['posts(where: {})', 'abcde'],
  ['posts(where: { id: { in: ["b", "z"] } })', 'b'],
  ['posts(where: { votes: { eq: 5 } })', 'ae'],
  ['posts(where: { votes: { ne: 5 } })', 'bcd'],
  ['posts(where: { votes: { eq: null } })', 'd'],
  ['posts(where: { votes: { ne: null } })', 'abce'],
  ['posts(where: { votes: { gt: 1, lte: 3 } })', 'c'],
  ['posts(where: { votes: { in: [] } })', ''],
  ['posts(where: { status: { notIn: [LIVE] } })', 'bc'],
  ['posts(where: { rank: { eq: 7 } })', 'abde'],
  ['posts(where: { title: { startsWith: "AL", ignoreCase: true } })', 'ac'],
  ['posts(where: { title: { contains: "ta" } })', 'bd'],
  ['posts(where: { tags: { has: "y" } })', 'a'],
  ['posts(where: { data: { isNull: false } })', 'b'],
  ['posts(where: { place: { city: { eq: "Oslo" } } })', 'd'],
  ['posts(where: { place: { isNull: true } })', 'abce'],
  ['posts(where: { or: [] })', ''],
  ['posts(where: { or: [{ votes: { lt: 2 } }, { not: { tags: { isNull: true } } }] })', 'ab'],
  ['posts(where: { author: { name: { gte: "B" } } })', 'cd', ''],
  ['posts(where: { not: { author: {} } })', 'e', 'de'],
  ['posts(where: { editors: { some: { name: { eq: "Bob" } } } })', 'e'],
  ['authors(where: { posts: { none: {} } })', '', 'bob'],
  ['posts(prefix: "a", where: { votes: { eq: 5 } })', 'a'],
  ['posts(orderBy: [{ votes: DESC }, { title: ASC }])', 'aecbd'],
  ['posts(orderBy: { place: { city: DESC } })', 'decba'],
  ['postsByAuthor(authorId: "ada", where: { status: { ne: DRAFT } })', 'ba'],
  ['postsByAuthor(authorId: "ada", votes: { to: 5 }, where: {})', 'b'],
  ['postsByAuthor(authorId: null, where: {})', 'e'],
  ['postsByTag(tags: "x", orderBy: { id: DESC })', 'ba'],
  ['postsByTime(where: { at: { gte: "2027-03-02T01:00:00+01:00" } })', 'ca'],
  ['postsByTitle(where: { title: { startsWith: "Al" } })', 'a'],
];

describe.each([true, false])('compiled: %s', (compiled) => {
  test('filters, orders and counts apply to what the caller can see', () =>
    withPosts(async ({ run }) => {
      for (const [field, all, visible = all.replace('c', '')] of lists)
        for (const [as, expected] of [
          [admin, all],
          [user('u'), visible],
        ]) {
          const query = `{ list: ${field} { nodes { id } totalCount } }`;
          const { data, errors } = await run(query, { as, compiled });
          expect([field, errors ?? ids(data.list)]).toEqual([field, expected]);
          expect([field, data.list.totalCount]).toEqual([field, data.list.nodes.length]);
        }
    }));

  test('summaries cover all matches, whatever the page', () =>
    withPosts(async ({ run }) => {
      const query = `query ($by: [PostField!]!) {
        posts(first: 1, offset: 2) {
          nodes { id }
          ...Numbers
          groups(by: $by) { key { status } count aggregate { min { votes } } }
          tagged: groups(by: tags) { key { tags } count }
        }
      }
      fragment Numbers on PostConnection {
        totalCount
        aggregate { __typename total: sum { __typename votes } avg { rank } max { at } }
      }`;
      const { data } = await run(query, { as: user('u'), compiled, variables: { by: ['status'] } });
      expect(data.posts).toMatchObject({
        nodes: [{ id: 'd' }],
        totalCount: 4,
        aggregate: { total: { votes: 11 }, avg: { rank: 7 }, max: { at: day(3) } },
        groups: [
          { key: { status: 'LIVE' }, count: 3, aggregate: { min: { votes: 5 } } },
          { key: { status: 'OLD' }, count: 1, aggregate: { min: { votes: 1 } } },
        ],
      });
      expect(data.posts.tagged).toContainEqual({ key: { tags: 'x' }, count: 2 });
    }));

  test('the most used tags are listed although one record invents many', () =>
    withPosts(async ({ run, put }) => {
      const invent = (id, length) => {
        const tags = Array.from({ length }, (_, n) => `${id}${n}`);
        return put('Post', id, { title: id, status: 'LIVE', tags: [...tags, 'y', 'y', 'x'] });
      };
      const ask = async (...lists) => {
        const fields = lists.map(
          (args, n) => `g${n}: groups(by: tags, ${args}) { key { tags } count }`,
        );
        const { data, errors } = await run(`{ posts { ${fields} } }`, { as: user('u'), compiled });
        const print = (groups) => groups.map(({ key, count }) => `${key.tags} ${count}`).join();
        return errors?.[0].message ?? Object.values(data.posts).map(print);
      };
      await invent('f', 1_500);
      const top = 'orderBy: [{ count: DESC }], first: 4';
      expect(await ask(top, 'orderBy: { key: DESC }, first: 1', 'first: 2')).toEqual([
        'x 3,null 2,y 2,f0 1',
        'y 2',
        'null 2,f0 1',
      ]);
      for (const [args, message] of [
        ['first: null', 'too many groups (limit 1000). Pass "first"'],
        ['first: -1', '"first"'],
        ['first: 1001', '"first"'],
        ['orderBy: { count: DESC, key: ASC }', 'such as [{ count: DESC }, { key: ASC }]'],
        ['orderBy: { count: null }', '"orderBy[0].count" must be ASC or DESC'],
      ])
        expect(await ask(args)).toContain(message);
      for (const id of 'gh') await invent(id, 24_500);
      expect(await ask(top)).toMatch(/limit 50000/);
    }));

  test('a relation is filtered and counted for all its parents together', () =>
    withPosts(async ({ run, reads }) => {
      const readsOf = async (selection) => {
        reads.length = 0;
        const { data } = await run(`{ authors { nodes { ${selection} } } }`, { compiled });
        return { nodes: data.authors.nodes, calls: reads.length - 1 };
      };
      const counted = await readsOf('posts { totalCount aggregate { sum { votes } } }');
      expect(counted.nodes.map(({ posts }) => posts.totalCount)).toEqual([2, 1, 1]);
      expect(counted.calls).toBe(1);
      const two = await readsOf(`
        high: posts(where: { votes: { gt: 2 } }) { nodes { id } }
        low: posts(where: { votes: { lte: 2 } }) { nodes { id author { name } } }`);
      expect(two.nodes.map(({ high, low }) => `${ids(high)}/${ids(low)}`)).toEqual([
        'a/b',
        'c/',
        '/',
      ]);
      expect(two.calls).toBe(3);
    }));

  test('a forgotten or null value is refused, and nothing is read', () =>
    withPosts(async ({ run, reads }) => {
      const cases = [
        [
          '$v: String',
          'where: { title: { eq: $v } }',
          'where.title.eq',
          /\$v, which was not supplied/,
        ],
        ['$v: StringFilter', 'where: { or: [{ title: $v }] }', 'where.or[0].title', /not supplied/],
        ['$v: AuthorFilter', 'where: { author: $v }', 'where.author', /not supplied/],
        ['$v: PostFilter = { title: {} }', 'where: $v', 'where.title', /has no condition/],
        ['$v: Int = null', 'where: { votes: { lt: $v } }', 'where.votes.lt', /is null/],
        ['$v: [Int!] = null', 'where: { votes: { notIn: $v } }', 'where.votes.notIn', /is null/],
        ['$v: IntFilter = null', 'where: { votes: $v }', 'where.votes', /isNull: true/],
        [
          '$v: Boolean = true',
          'where: { title: { ignoreCase: $v } }',
          'where.title',
          /no condition/,
        ],
        ['$v: AuthorListFilter = {}', 'where: { editors: $v }', 'where.editors', /"some"/],
        ['$v: SortDirection', 'orderBy: { at: $v }', 'orderBy[0]', /exactly one field; got 0/],
        ['$v: SortDirection = ASC', 'orderBy: { at: $v, id: $v }', 'orderBy[0]', /write a list/],
      ];
      for (const [variable, args, field, message] of cases) {
        const { errors } = await run(`query (${variable}) { posts(${args}) { nodes { id } } }`, {
          compiled,
        });
        expect(errors).toMatchObject([
          {
            message: expect.stringMatching(message),
            extensions: { code: 'BAD_USER_INPUT', field },
          },
        ]);
      }
      expect(reads).toEqual([]);
      const optional = 'query ($v: PostFilter) { posts(where: $v) { totalCount } }';
      expect((await run(optional, { compiled })).data.posts.totalCount).toBe(5);
    }));
});

test('a text is accepted up to its limit, and refused with the limit beyond it', () =>
  withPosts(async ({ run }) => {
    const query =
      'query ($title: StringFilter!) { posts(where: { title: $title }) { totalCount } }';
    const errorsOf = async (title) => (await run(query, { variables: { title } })).errors;
    const longest = 'я'.repeat(131_072);
    for (const [limit, titleWith] of [
      [1_000, (more) => ({ matches: '𠮷'.repeat(1_000) + more })],
      [5_242_880, (more) => ({ contains: 'a'.repeat(5_242_880) + more })],
      [1_048_576, (more) => ({ notIn: [...Array(4).fill(longest), more], ignoreCase: true })],
    ]) {
      expect(await errorsOf(titleWith(''))).toBeUndefined();
      expect(await errorsOf(titleWith('a'))).toMatchObject([
        {
          message: expect.stringContaining(`(limit ${limit})`),
          extensions: { code: 'BAD_USER_INPUT', limit },
        },
      ]);
    }
    const searches = Array(17).fill(`{ title: { matches: "${'a'.repeat(1_000)}" } }`);
    const { errors } = await run(`{ posts(where: { or: [${searches}] }) { totalCount } }`);
    expect(errors[0].message).toContain('in its searches (limit 16384)');
  }));

test('the last of many conditions on a long value decides', () =>
  withPosts(async ({ run, put }) => {
    await put('Post', 'f', { ...posts.a, place: { city: 'Oslo'.padEnd(200_000) } });
    const or = Array.from('12345o').map((text) => `{ city: { matches: "${text}" } }`);
    const { data } = await run(
      `{ posts(where: { place: { or: [${or}] } }) { totalCount nodes { id } } }`,
    );
    expect([ids(data.posts), data.posts.totalCount]).toEqual(['df', 2]);
  }));

test('a count does not change the cursors of a plain list', () =>
  withPosts(async ({ run }) => {
    const { data } = await run('{ posts(first: 2) { totalCount pageInfo { endCursor } } }');
    const next = await run(`{ posts(after: "${data.posts.pageInfo.endCursor}") { nodes { id } } }`);
    expect(ids(next.data.posts)).toBe('cde');
  }));

test('a unique lookup returns one visible record or null, and needs its argument', () =>
  withPosts(async ({ run }) => {
    const query = `{
      ada: authorByName(name: "Ada") { posts { totalCount } }
      hidden: authorByName(name: "Hidden") { id }
      absent: authorByName(name: "Zoe") { id }
    }`;
    const seen = { ada: { posts: { totalCount: 2 } }, hidden: { id: 'eve' }, absent: null };
    expect((await run(query)).data).toEqual(seen);
    expect((await run(query, { as: user('u') })).data).toEqual({ ...seen, hidden: null });
    await expect(run('{ authorByName { id } }')).rejects.toThrow(/"name" .* is required/);
  }));

test('a filter cannot read a model that the credential cannot', () =>
  withPosts(async ({ run, reads }) => {
    const as = { ...admin, keyspaces: ['Post'] };
    const query = '{ posts(where: { not: { editors: { none: {} } } }) { totalCount } }';
    expect((await run(query, { as })).errors).toMatchObject([
      { extensions: { code: 'FORBIDDEN', keyspace: 'Author' } },
    ]);
    expect(reads).toEqual([]);
  }));

test('an index on a list needs one value to be counted', () =>
  withPosts(async ({ run }) => {
    const { errors } = await run('{ postsByTag { totalCount } }');
    expect(errors[0].message).toMatch(/"tags" needs one value.*use "posts" with "where"/);
  }));

test('extensions run the same queries, with the same validation', () =>
  withPosts(async ({ services, compiled }) => {
    const schemas = { getFresh: () => ({ compiled }) };
    const found = { storedName: 't', record: { isDropped: false } };
    const tenants = { tenants: { find: async () => found } };
    const store = createTenantStore({ ...services, schemas, tenants }, 't');
    const where = { at: { gte: new Date(day(2)) } };
    const { nodes } = await store.query({ model: 'Post', where, orderBy: [{ at: 'ASC' }] });
    expect(nodes.map(({ key }) => key)).toEqual(['c', 'a']);
    const summary = { model: 'Post', where, aggregate: { sum: ['votes'] }, groupBy: ['authorId'] };
    expect(await store.summarize(summary)).toMatchObject({
      totalCount: 2,
      aggregate: { sum: { votes: 8 } },
      groups: [{ key: { authorId: 'ada' }, count: 1 }, { key: { authorId: 'bob' } }],
    });
    const top = { model: 'Post', groupBy: ['votes'], orderBy: [{ count: 'DESC' }], first: 1 };
    expect((await store.summarize(top)).groups).toMatchObject([{ key: { votes: 5 }, count: 2 }]);
    const cycle = {};
    cycle.not = cycle;
    for (const [options, message] of [
      [{ where: { title: { eq: undefined } } }, '"where.title.eq" is undefined'],
      [{ where: { title: undefined } }, '"where.title" is undefined'],
      [{ where: { title: 'Alpha' } }, '"where.title" must be an object'],
      [{ where: Promise.resolve({}) }, '"where" must be an object'],
      [{ where: { votes: { eq: 'secret' } } }, /"where.votes.eq" must be a 32-bit integer\.$/],
      [{ where: { votes: { contains: 1 } } }, 'Expected one of: eq, ne,'],
      [{ where: { titel: { eq: '' } } }, 'Expected one of: id, title,'],
      [{ where: cycle }, 'nested too deeply (limit 16)'],
      [{ aggregate: { sum: ['title'] } }, 'Expected one of: votes, rank.'],
      [{ first: 1 }, 'Add "groupBy"'],
      [{ ...top, orderBy: [{ votes: 'ASC' }] }, 'Expected one of: count, key.'],
      [{ model: 'Nope' }, 'no model "Nope"'],
    ])
      await expect(store.summarize({ model: 'Post', ...options })).rejects.toThrow(message);
  }));

test("a schema's own names win over those of the query API", () =>
  withModels(
    `type Task @model @index(name: "byPlace", fields: ["where", "offset"]) {
      id: ID!  where: ID  offset: Int  and: Int  not: Boolean  null: Int  name: String @unique
      filter: TaskFilter  text: StringFilter  direction: SortDirection
    }
    type TaskFilter { isNull: Int }
    type StringFilter { a: Int }
    enum SortDirection { UP }
    type TaskList @model { id: ID!  taskIds: [ID!]  tasks: [Task]! @belongsTo(field: "taskIds") }
    type TaskGroup @model { id: ID!  n: Int }
    type TaskByName @model { id: ID!  n: Int }`,
    async ({ run, put }) => {
      await put('Task', 'a', { where: 'w', offset: 1, and: 1, not: true, null: 4, name: 'A' });
      await put('Task', 'b', { where: 'w', offset: 2, and: 2, filter: { isNull: 3 } });
      const { data, errors } =
        await run(`query ($text: StringFilter_ = { eq: "A" }, $lists: TaskListFilter,
        $byN: TaskGroupOrder = { n: ASC }, $byCount: TaskGroupOrder_ = { count: DESC }) {
        plain: tasksByPlace(where: "w", offset: { from: 2 }) { nodes { id } }
        skipped: tasksByPlace(where: "w", offset_: 1, where_: { not_: { and: { eq: 9 } } }) { nodes { id } }
        own: tasks(where: { and_: [{ not: { eq: true } }, { name: $text }] }) {
          groups(by: [null_], orderBy: [$byCount]) { __typename key { null } }
        }
        embedded: tasks(where: { filter: { isNull: { eq: 3 }, isNull_: false } }) { nodes { id } }
        taskLists(where: $lists) { totalCount }
        taskGroups(orderBy: [$byN]) { totalCount }
        taskByName(id: "x") { n }
        taskByName_(name: "A") { id }
      }`);
      const b = { nodes: [{ id: 'b' }] };
      expect(errors ?? data).toEqual({
        plain: b,
        skipped: b,
        own: { groups: [{ __typename: 'TaskGroup_', key: { null: 4 } }] },
        embedded: b,
        taskLists: { totalCount: 0 },
        taskGroups: { totalCount: 0 },
        taskByName: null,
        taskByName_: { id: 'a' },
      });
    },
  ));
