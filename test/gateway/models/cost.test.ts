import { expect, test } from '@jest/globals';
import { Admission } from '../../../src/security/quotas/admission.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { defaultLimits } from '../../support/edge.ts';
import { startModels } from './support.ts';

const sdl = `
  type Board @model { id: ID! name: String tasks: TaskConnection! @hasMany(index: "byBoard") }
  type Task @model @index(name: "byBoard", fields: ["boardId"]) {
    id: ID! title: String progress: Int range: Span
    boardId: ID board: Board @belongsTo(field: "boardId")
    linkIds: [ID!] links: [Task]! @belongsTo(field: "linkIds")
  }
  type Span { from: Int }`;

/** Reads an operation's cost from what the tenant is charged. */
async function startCosting(sdls = { a: sdl }) {
  const world = await startModels(sdls);
  const enter = world.edge.admission.enter.bind(world.edge.admission);
  let cost;
  world.edge.admission.enter = (caller, account, size) => {
    cost = Number(size.cost.toFixed(1));
    return enter(caller, account, size);
  };
  return async (query, variables = {}, as = 'a') => {
    cost = undefined;
    const reply = await world.ask(as, query, variables);
    return cost ?? reply.errors[0].message;
  };
}

test('a record costs 1 whichever fields are selected, and aliases cost extra', async () => {
  const costOf = await startCosting();
  const whole = '{ __typename id title range { from } _meta { revision } }';
  for (const [selection, each] of [
    ['nodes { id }', 1],
    [`nodes ${whole} edges { cursor node ${whole} } pageInfo { endCursor }`, 1],
    ['nodes { a: title b: __typename }', 1.2],
    ['nodes { a: range { from } }', 2],
    ['nodes { id } a: nodes { id } b: edges { node { id } }', 3],
    [`nodes { board { name } }`, 2],
  ])
    expect(await costOf(`{ tasks(last: 10) { ${selection} } }`)).toBe(1 + 10 * each);
  expect(await costOf('{ tasksByBoard(boardId: "1") { nodes { id } } }')).toBe(101);
  expect(await costOf(`{ task(id: "1") ${whole} }`)).toBe(1);
  const entities = 'query ($all: [_Any!]!) { _entities(representations: $all) { __typename } }';
  const all = Array(30).fill({ __typename: 'Task', id: '1' });
  expect(await costOf(entities, { all })).toBe(31);
});

test('a nested page starts at the cost of one record, and counts toward depth', async () => {
  const costOf = await startCosting();
  const nested = `query ($n: Int) { boards(first: $n) { nodes { ...Tasks } } }
    fragment Tasks on Board { tasks(first: $n) { nodes { board { id } } } }`;
  expect(await costOf(nested, { n: 10 })).toBe(1 + 10 * 4);
  expect(await costOf(nested)).toBe(401);
  const deep = (levels) =>
    `{ task(id: "1") { ${'board { tasks(first: 1) { nodes { '.repeat(levels)} id ${'}}}'.repeat(levels)} } }`;
  expect(await costOf(deep(4))).toBe(13);
  expect(await costOf(deep(5))).toMatch(/^Document is nested too deeply: 17 levels/);
});

test('a field is not priced by a built-in name that it shares', async () => {
  const costOf = await startCosting();
  const query = '{ tasks { nodes { progress range { from } _meta { conflicts { title } } } } }';
  expect(await costOf(query)).toBe(101);
  const mixed = '{ task(id: "1") { id } range(keyspace: "Task") { nodes { key } } }';
  expect(await costOf(mixed)).toBe(112);
});

test("the same document costs what each tenant's schema makes it", async () => {
  const b =
    'type Board @model { id: ID! tasks: Page } type Page { nodes: [Item] } type Item { title: String }';
  const costOf = await startCosting({ a: sdl, b });
  const query = '{ board(id: "1") { tasks { nodes { title } } } }';
  expect([await costOf(query), await costOf(query, {}, 'b'), await costOf(query)]).toEqual([
    3, 1, 3,
  ]);
});

test("a tenant's cost quota applies to typed operations", async () => {
  const quotaOf = (tenant) => (tenant === 'a' ? { documentCost: 50 } : {});
  const admission = new Admission({ clock: systemClock, quotaOf });
  const { ask } = await startModels({ a: sdl, b: sdl }, { admission });
  const query = '{ tasks { nodes { id } } }';
  expect((await ask('a', query)).code).toBe('LIMIT_EXCEEDED');
  expect((await ask('b', query)).errors).toBeUndefined();
});

test('long lists of IDs are charged as they are resolved', async () => {
  const { ask, put } = await startModels({ a: sdl }, { limits: { ...defaultLimits, cost: 300 } });
  await put('a', 'Task', '1', { linkIds: Array(40).fill('1') });
  const flat = await ask('a', '{ task(id: "1") { links { id } } }');
  expect(flat.data.task.links).toHaveLength(40);
  const nested = await ask('a', '{ task(id: "1") { links { links { id } } } }');
  expect(nested.errors[0]).toMatchObject({
    message: expect.stringContaining('Field "Task.links" refers to too many records'),
    extensions: { code: 'BAD_USER_INPUT', limit: 300 },
  });
});

test('a lookup costs one record, and a summary does not pay for a page', async () => {
  const costOf = await startCosting({ a: sdl.replace('name: String', 'name: String @unique') });
  const page = '{ tasks { nodes { id } } }';
  expect(await costOf(`{ boardByName(name: "x") ${page} }`)).toBe(
    await costOf(`{ board(id: "x") ${page} }`),
  );
  const under20 = (selection) =>
    costOf(`{ boards(first: 20) { nodes { tasks { ${selection} } } } }`);
  expect(await under20('totalCount')).toBe(1 + 20 * 2.1);
  expect(await under20('__typename ... on TaskConnection { totalCount }')).toBe(1 + 20 * 2.1);
  expect(await under20('groups(by: title) { count }')).toBe(1 + 20 * 13);
  expect(await under20('groups(by: title, first: 3) { count }')).toBe(1 + 20 * 6);
  expect(await under20('groups(by: title, first: 50) { count }')).toBe(1 + 20 * 53);
  expect(await under20('totalCount nodes { id }')).toBe(1 + 20 * 3.1);
  expect(await under20('__typename totalCount @skip(if: true)')).toBe(1 + 20 * 2.1);
});

test('a filter that is too large fails its operation before it starts, also through variables', async () => {
  const costOf = await startCosting();
  const nest = (levels, wrap) => Array.from({ length: levels }).reduce(wrap, {});
  const query = (where, declared = '$f: TaskFilter!') =>
    `query (${declared}) { board(id: "1") { tasks(first: 1, where: ${where}) { nodes { id } } } }`;
  for (const [f, message] of [
    [nest(16, (not) => ({ not })), /"where" is nested too deeply \(limit 16\)/],
    [nest(2_000, (not) => ({ not })), /"where" is nested too deeply \(limit 16\)/],
    [{ or: Array(200).fill({}) }, /too many conditions \(limit 200\)/],
    [{ id: { in: Array(1_001).fill('a') } }, /too many values \(limit 1000\)/],
  ])
    for (const where of ['$f', '{ and: [$f] }'])
      expect(await costOf(query(where), { f })).toMatch(message);
  const deepDefault = `$f: TaskFilter = ${'{ not: '.repeat(16)} {} ${'}'.repeat(16)}`;
  expect(await costOf(query('$f', deepDefault))).toMatch(/limit 16/);
  expect(await costOf(query('$f'), { f: nest(15, (not) => ({ not })) })).toBe(3);
});

test('the relations in a filter count toward depth and cost', async () => {
  const { ask } = await startModels({ a: sdl }, { limits: { ...defaultLimits, depth: 4 } });
  const query = 'query ($f: TaskFilter) { tasks(where: $f) { totalCount } }';
  const three = { not: { board: { tasks: { some: { or: [{ links: { none: {} } }] } } } } };
  expect(await (await startCosting())(query, { f: three })).toBe(4.1);
  const { errors } = await ask('a', query, { f: { links: { some: three } } });
  expect(errors[0].message).toMatch(/^Document is nested too deeply: 5 levels \(limit 4\)/);
});
