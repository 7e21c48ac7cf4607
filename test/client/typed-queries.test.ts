import { gql } from '@apollo/client';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { createTypedWorld, idsOf, memoryStorage, mutations, sdl } from './typed-world.ts';
import { finish, pass } from './world.ts';

/** The last two models take the names that the filter and the order of a task would have. */
const schema = `${sdl}
  type User @model @index(name: "byTeam", fields: ["where", "name"]) {
    id: ID!  where: String  name: String! @unique @caseInsensitive
  }
  type Dish @model { id: ID!  name: String! @searchable @caseInsensitive(ignoreAccents: true) }
  type TaskFilter @model { id: ID!  text: String }
  type TaskOrder @model { id: ID!  text: String }`;

let world;
beforeEach(async () => void (world = await createTypedWorld(['ann'], 1, schema)));
afterEach(() => world.close());

const run = (text, variables?) => world.run('ann', text, variables);
const add = (id, due, projectId = 'p') => run(mutations.create, { input: { id, projectId, due } });
const shown = (page) => idsOf(page.now.data?.list);
const subscriptions = () =>
  [...world.network.sockets].reduce((sum, { feeds }) => sum + feeds.size, 0);
const createUser = 'mutation ($input: CreateUserInput!) { createUser(input: $input) { id } }';
const renameUser =
  'mutation ($id: ID!, $name: String) { updateUser(id: $id, input: { name: $name }) { id } }';

async function open(text, variables?, client = world.connect(), options?) {
  const page = world.query(client, text, variables, options);
  await pass(5_000);
  world.network.requests.length = 0;
  return Object.assign(page, { client });
}

/** Returns the distinct values that a query shows from now on. */
function historyOf(client, text, pick) {
  const seen = [];
  client.watchQuery({ query: gql(text) }).subscribe(({ data }) => {
    if (data && pick(data) !== seen.at(-1)) seen.push(pick(data));
  });
  return seen;
}

test('a search that is sorted without accents follows events and offline writes', async () => {
  const create = 'mutation ($input: CreateDishInput!) { createDish(input: $input) { id } }';
  await run(create, { input: { id: 'c', name: 'Fig cream' } });
  const page = await open(
    '{ list: dishes(where: { name: { matches: "CRE" } }, orderBy: { name: ASC }) { totalCount nodes { id } } }',
  );
  await run(create, { input: { id: 'b', name: 'Éclair à la crème' } });
  await pass();
  expect(shown(page)).toBe('bc');
  world.network.cut();
  for (const [id, name] of Object.entries({ a: 'Ørred with cress', d: 'Secret' }))
    void world.mutate(page.client, create, { input: { id, name } });
  await pass(100);
  expect([shown(page), page.now.data.list.totalCount]).toEqual(['bca', 3]);
});

describe('a filtered and sorted list', () => {
  const text =
    '{ list: tasks(where: { due: { gte: 30 } }, orderBy: { due: DESC }) { nodes { id } } }';

  test('follows events and offline edits of fields that it does not select, without reads', async () => {
    const page = await open(text);
    await add('x', 45);
    await pass();
    expect([shown(page), world.network.requests]).toEqual(['fexdc', []]);
    world.network.cut();
    void world.mutate(page.client, mutations.update, { id: 'f', input: { due: 1 } });
    void world.mutate(page.client, mutations.create, {
      input: { id: 'y', projectId: 'p', due: 35 },
    });
    await pass(100);
    expect(shown(page)).toBe('exdyc');
  });

  test.each([
    [
      'Int',
      'tasks(where: { due: { gt: 20, lt: $v } })',
      'tasks(where: { due: { gt: 20 } })',
      'cdef',
    ],
    ['ID', 'tasksByProject(projectId: $v)', 'tasksByProject', 'abcdef'],
    [
      'Int',
      'tasksByProject(projectId: "p", due: { from: 30, to: $v })',
      'tasksByProject(projectId: "p", due: { from: 30 })',
      'cdef',
    ],
  ])(
    'shows the error for a missing variable, and never a wider list: %s %s',
    async (type, field, wider, ids) => {
      const page = await open(`query ($v: ${type}) { list: ${field} { nodes { id } } }`);
      const other = await open(`{ list: ${wider} { nodes { id } } }`, {}, page.client);
      expect([shown(page), shown(other)]).toEqual([undefined, ids]);
      expect(page.now.error.message).toContain('$v');
    },
  );

  test('is extended by a larger offset', async () => {
    const page = await open(
      'query ($offset: Int) { list: tasks(orderBy: { due: DESC }, first: 2, offset: $offset) { nodes { id } } }',
      { offset: 1 },
    );
    await finish(page.now.fetchMore({ variables: { offset: 3 } }));
    await pass(0);
    expect(shown(page)).toBe('edcb');
    await add('x', 99);
    await pass(5_000);
    expect(shown(page)).toBe('fedcb');
  });

  test('does not show a record before a gateway has decided its relations', async () => {
    await run(mutations.project, { id: 'q' });
    await run(mutations.rename, { id: 'q', name: 'Q' });
    const related = '{ list: tasks(where: { project: { name: { eq: "Q" } } }) { nodes { id } } }';
    const { client } = await open('{ tasks { nodes { id } } }');
    const history = historyOf(client, related, ({ list }) => idsOf(list));
    for (const [id, projectId] of ['xp', 'yq']) {
      await pass(5_000);
      void world.mutate(client, mutations.create, { input: { id, projectId, due: 1 } });
    }
    await pass(5_000);
    expect(history).toEqual(['', 'y']);
  });

  test('follows a case-insensitive index, also one with a field named "where"', async () => {
    const page = await open(
      '{ list: usersByTeam(where: "t", where_: { id: { ne: "d" } }) { nodes { id } } }',
    );
    const plain = await open('{ list: usersByTeam(where: "t") { nodes { id } } }', {}, page.client);
    for (const [id, name] of ['aZ', 'bm', 'cA', 'dN'])
      await run(createUser, { input: { id, name, where: 't' } });
    await pass(20_000);
    expect([shown(page), shown(plain)]).toEqual(['cba', 'cbda']);
  });
});

describe('a count', () => {
  const count = '{ list: tasks(where: { due: { gte: 30 } }) { totalCount } }';
  const counts = '{ projects(first: 30) { nodes { id tasks { totalCount } } } }';
  const countsOf = (page) =>
    page.now.data.projects.nodes.map(({ tasks }) => tasks.totalCount).join('');

  test('for each of twenty rows takes one subscription, and one request without records', async () => {
    for (let at = 10; at < 29; at++) await run(mutations.project, { id: `q${at}` });
    const page = await open(counts);
    expect([subscriptions(), world.gateway.followers.size]).toEqual([1, 2]);
    await run(mutations.update, { id: 'a', input: { projectId: 'q11' } });
    await pass(500);
    expect(countsOf(page)).toBe('501'.padEnd(20, '0'));
    expect(world.network.requests).toHaveLength(1);
    expect(Object.keys(page.client.extract()).filter((key) => key.startsWith('Task:'))).toEqual([]);
  });

  test('is read at most once a second, and not at all once it has settled', async () => {
    const page = await open(count);
    for (let at = 0; at < 50; at++) {
      await add(`x${at}`, 99);
      await pass(100);
    }
    await pass(60_000);
    expect(page.now.data.list.totalCount).toBe(54);
    expect(world.network.requests.length).toBeLessThanOrEqual(8);
  });

  test.each([5, 700, 1_500])(
    'includes each own edit exactly once if responses take %i ms',
    async (responseMs) => {
      const { client } = await open(count);
      const history = historyOf(client, count, ({ list }) => list.totalCount);
      world.network.socketDelayMs = 2_000;
      world.network.fate = ({ query }) => (query.startsWith('mutation') ? { responseMs } : {});
      for (const id of 'xyz') {
        void world.mutate(client, mutations.create, { input: { id, projectId: 'p', due: 99 } });
        await pass(1);
        expect(history.at(-1)).toBe(5 + 'xyz'.indexOf(id));
        await pass(400);
      }
      await pass(20_000);
      expect(history).toEqual([4, 5, 6, 7]);
    },
  );

  test('rolls back a rejected edit, and starts at zero for a record that is created offline', async () => {
    const page = await open(counts);
    world.network.cut();
    void world.mutate(page.client, mutations.project, { id: 'q' });
    for (const id of 'xa')
      void world.mutate(page.client, mutations.create, { input: { id, projectId: 'q', due: 1 } });
    await pass(100);
    expect(countsOf(page)).toBe('62');
    world.network.isDown = false;
    await pass(30_000);
    expect(countsOf(page)).toBe('61');
  });

  test('with upTo follows edits below that number, and says nothing about the exact count at it', async () => {
    const badge = count.replace('totalCount', 'totalCount(upTo: 5)');
    const { client } = await open(badge);
    const history = historyOf(client, badge, ({ list }) => list.totalCount);
    for (const id of 'xyz') {
      void world.mutate(client, mutations.create, { input: { id, projectId: 'p', due: 99 } });
      await pass(1);
      expect(history.at(-1)).toBe(5);
      await pass(5_000);
    }
    expect(world.network.requests.filter(({ query }) => /totalCount(?!\()/.test(query))).toEqual(
      [],
    );
    await add('w', 99);
    await pass(5_000);
    const { data } = await finish(client.query({ query: gql(count) }));
    expect(data.list.totalCount).toBe(8);
    for (const id of 'wxyzf') await run(mutations.update, { id, input: { due: 1 } });
    await pass(5_000);
    expect(history).toEqual([4, 5, 3]);
    const invalid = await open(badge.replace('5', '0'), {}, client);
    expect(invalid.now.error?.message).toMatch(/upTo/);
    await add('v', 99);
    await pass(5_000);
    expect(history.at(-1)).toBe(4);
  });

  test('does not keep its last value once a gateway refuses to count', async () => {
    const page = await open(count);
    world.network.fate = () => ({ code: 'LIMIT_EXCEEDED' });
    await add('x', 99);
    await pass(5_000);
    expect(page.now.error?.message).toBe('LIMIT_EXCEEDED');
    world.network.fate = () => ({});
    await pass(30_000);
    expect([page.now.error, page.now.data.list.totalCount]).toEqual([undefined, 5]);
  });

  test('shares its selection with queries for other aggregates and groups', async () => {
    const texts = [
      '{ tasks { a: aggregate { sum { due } } groups(by: projectId) { key { projectId } count } } }',
      '{ tasks { aggregate { x: max { due } y: max { id } } groups(by: projectId) { aggregate { min { id } } } ids: groups(by: [id]) { key { id } } } }',
    ];
    const client = world.connect();
    const pages = [await open(texts[0], {}, client), await open(texts[1], {}, client)];
    world.network.fate = ({ query }) => ({ responseMs: query.includes('sum') ? 5 : 300 });
    await add('x', 99, 'o');
    await pass(5_000);
    for (const [at, page] of pages.entries())
      expect(page.now.data).toMatchObject(await run(texts[at]));
    // Neither query lacked its fields of the new group, which would have made Apollo refetch it.
    expect(world.network.requests).toEqual(world.requestsNamed('reread'));
    expect(world.network.requests.length).toBeLessThanOrEqual(4);
  });

  test.each([false, true])(
    'keeps each order and length of groups live (restored: %s)',
    async (isRestored) => {
      const text = `query ($order: [TaskGroupOrder!], $first: Int) { tasks {
      groups(by: projectId, orderBy: $order, first: $first) { key { projectId } count }
      least: groups(first: 1, by: projectId, orderBy: { count: ASC }) { key { projectId } }
    } }`;
      const cases = [
        { order: [{ count: 'DESC' }], first: 1 },
        { order: [{ count: 'DESC' }, { key: 'DESC' }], first: 2 },
        { order: [{ key: 'DESC' }] },
      ];
      await add('x', 1, 'o');
      const client = world.connect();
      if (isRestored) {
        const server = world.connect();
        for (const variables of cases) await finish(server.query({ query: gql(text), variables }));
        client.restore(JSON.parse(JSON.stringify(server.extract())));
      }
      const pages = cases.map((variables) => world.query(client, text, variables));
      const topOf = () => pages[0].now.data.tasks.groups[0].key.projectId;
      if (!isRestored) await pass(5_000);
      expect(topOf()).toBe('p');
      for (const id of '1234567') await add(id, 1, 'q');
      await pass(5_000);
      expect(topOf()).toBe('q');
      for (const [at, page] of pages.entries())
        expect(page.now.data).toMatchObject(await run(text, cases[at]));
    },
  );
});

describe('a count beside its list', () => {
  const text = `query ($first: Int = 10, $after: Cursor) {
    list: tasks(where: { due: { gte: 30 } }, first: $first, after: $after) { totalCount nodes { id } pageInfo { endCursor } }
  }`;
  const describeList = ({ list }) => `${list.totalCount} ${idsOf(list)}`;
  const isCount = ({ query }) => query.includes('totalCount');

  test.each([
    ['is created', () => add('x', 99), '5 cdefx', '6 cdefxy'],
    ['is deleted', () => run(mutations.remove, { id: 'c' }), '3 def', '4 defy'],
    ['enters', () => run(mutations.update, { id: 'a', input: { due: 99 } }), '5 acdef', '6 acdefy'],
    ['leaves', () => run(mutations.update, { id: 'c', input: { due: 1 } }), '3 def', '4 defy'],
  ])(
    'changes with the rows if a record %s just before the client goes offline',
    async (_, change, afterChange, afterEdit) => {
      const { client } = await open(text);
      const history = historyOf(client, text, describeList);
      world.network.fate = (request) => (isCount(request) ? { requestMs: 900 } : {});
      await change();
      await pass(100);
      world.network.cut();
      void world.mutate(client, mutations.create, { input: { id: 'y', projectId: 'p', due: 99 } });
      await pass(30_000);
      expect(history).toEqual(['4 cdef', afterChange, afterEdit]);
      world.network.isDown = false;
      await pass(30_000);
      expect(history).toEqual(['4 cdef', afterChange, afterEdit]);
    },
  );

  test.each([10, 4])(
    'is not set back by a count that was read before the change, in a list of %i',
    async (first) => {
      const sized = text.replace('= 10', `= ${first}`);
      const { client } = await open(sized);
      const history = historyOf(client, sized, ({ list }) => list.totalCount);
      world.network.fate = (request) => ({ responseMs: isCount(request) ? 1_500 : 700 });
      for (const id of '123') {
        await add(id, 99);
        await pass(100);
      }
      await run(mutations.update, { id: 'a', input: { due: 99 } });
      await pass(20_000);
      expect(history).toEqual([4, 5, 6, 7, 8]);
    },
  );

  test('is stored with the confirmed rows, and without pending edits', async () => {
    const { client } = await open(text);
    await world.writeFirst(client);
    const create = (id) =>
      void world.mutate(client, mutations.create, { input: { id, projectId: 'p', due: 99 } });
    world.network.fate = ({ query }) => (query.startsWith('mutation') ? {} : { status: 502 });
    await add('x', 99);
    await run(mutations.update, { id: 'c', input: { due: 1 } });
    await add('w', 99);
    create('y');
    await pass(500);
    world.network.cut();
    create('z');
    await pass(100);
    const reloaded = world.connect();
    reloaded.restore(JSON.parse(JSON.stringify(client.extract())));
    const page = world.query(reloaded, text);
    expect(describeList(page.now.data)).toBe('6 defwxy');
    await run(mutations.update, { id: 'c', input: { due: 99 } });
    world.network.fate = () => ({});
    world.network.isDown = false;
    await pass(30_000);
    expect(describeList(page.now.data)).toBe('8 cdefwxyz');
  });

  test('is at least the number of loaded rows if more pages follow', async () => {
    const page = await open(text, { first: 1 });
    await finish(
      page.now.fetchMore({ variables: { after: page.now.data.list.pageInfo.endCursor } }),
    );
    await pass(5_000);
    world.network.fate = (request) => (isCount(request) ? { status: 502 } : {});
    const seen = [];
    for (const id of '1234') {
      await add(id, 99);
      await pass(100);
      seen.push(describeList(page.now.data));
    }
    expect(seen).toEqual(['4 1cd', '4 12cd', '5 123cd', '6 1234cd']);
  });

  test('has the rows read again if it is ahead of their feed', async () => {
    const page = await open(text);
    await add('x', 99);
    await pass(5_000);
    world.network.socketDelayMs = 60_000;
    await add('y', 99);
    const query = gql('{ list: tasks(where: { due: { gte: 30 } }) { totalCount } }');
    const { data } = await finish(page.client.query({ query, fetchPolicy: 'network-only' }));
    await pass(5_000);
    expect([data.list.totalCount, describeList(page.now.data)]).toEqual([6, '6 cdefxy']);
  });
});

describe('a unique lookup', () => {
  const lookup = 'query ($name: String!) { userByName(name: $name) { id } }';
  const idOf = (page) => page.now.data?.userByName?.id ?? page.now.data?.userByName;

  test('follows creations, renames and deletions', async () => {
    const page = await open(lookup, { name: 'ADA' });
    const seen = [idOf(page)];
    for (const [text, variables] of [
      [createUser, { input: { id: '1', name: 'Ada' } }],
      [renameUser, { id: '1', name: 'Bob' }],
      [createUser, { input: { id: '2', name: 'ada' } }],
      ['mutation { deleteUser(id: "2") { id } }'],
    ]) {
      await run(text, variables);
      await pass();
      seen.push(idOf(page));
    }
    world.network.cut();
    void world.mutate(page.client, renameUser, { id: '1', name: 'aDa' });
    await pass(100);
    expect([...seen, idOf(page)]).toEqual([null, '1', null, '2', null, '1']);
  });

  test('finds nothing without its argument', async () => {
    await run(createUser, { input: { id: '1', name: 'Ada' } });
    const { client } = await open('{ users { nodes { id } } }');
    const page = await open(lookup, {}, client);
    expect([idOf(page), page.now.error?.message]).toEqual([
      undefined,
      expect.stringContaining('$name'),
    ]);
  });

  test('is live although the stored models come from an older gateway', async () => {
    const storage = memoryStorage();
    const older = {
      ...storage,
      setItem: (key, text) => storage.setItem(key, text.replace(/queryNames|digest/g, 'other')),
    };
    await open('{ users { nodes { id } } }', {}, world.connect({ models: { storage: older } }));
    const page = await open(lookup, { name: 'ada' }, world.connect({ models: { storage } }));
    await run(createUser, { input: { id: '1', name: 'Ada' } });
    await pass();
    expect(idOf(page)).toBe('1');
  });
});

test('a cache from a server shows queries without a request, and they are then live', async () => {
  const text = `{ userByName(name: "ada") { id }
    list: tasks(where: { project: {} }, orderBy: { due: DESC }, first: 2, offset: 1) { totalCount nodes { id } } }`;
  const server = world.connect();
  await finish(server.query({ query: gql(text) }));
  const client = world.connect();
  client.restore(JSON.parse(JSON.stringify(server.extract())));
  const page = world.query(client, text);
  const state = () => [page.now.data.userByName?.id, page.now.data.list.totalCount, shown(page)];
  expect(state()).toEqual([undefined, 6, 'ed']);
  await add('x', 99);
  await run(createUser, { input: { id: '1', name: 'Ada' } });
  await pass(5_000);
  expect(state()).toEqual(['1', 7, 'fe']);
});
