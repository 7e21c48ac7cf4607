import { afterEach, expect, test } from '@jest/globals';
import { keyspaceFor } from '../../../src/data/models/model-keyspace.ts';
import { silentLog } from '../../../src/base/runtime/log.ts';
import { bearer } from '../../support/edge-users.ts';
import { sendBody } from '../../support/edge.ts';
import { openOverMemory } from '../../support/over-memory.ts';
import { pushedSchema, startModels } from './support.ts';

const sdl = `type Task @model @index(name: "byOwner", fields: ["owner"]) {
  id: ID!  owner: ID  title: String  votes: Int
}`;

const stores = [];
afterEach(() => Promise.all(stores.splice(0).map((assembled) => assembled.close())));

async function start(changes = {}) {
  stores.push(openOverMemory({ requestMs: 20_000 }));
  const { store } = stores.at(-1);
  const world = await startModels({}, { store, ...changes });
  const caller = { tenant: 'a' };
  world.schemas.push('a', sdl);
  const { settings, indexes } = keyspaceFor(pushedSchema(sdl).compiled.models[0]);
  await store.createKeyspace(caller, 'Task', settings);
  await store.createIndex(caller, 'Task', indexes[0]);
  for (const [key, owner] of ['ada', 'ada', 'bob'].entries())
    await store.put(
      caller,
      { keyspace: 'Task', key: `${key}`, value: JSON.stringify({ owner }) },
      {},
    );
  return world;
}

const count = (where) => `{ tasks(where: ${where}) { totalCount } }`;

test('an ADMIN who asks for the plan sees the index and the examined records', async () => {
  const { edge, connect } = await start();
  const planOf = async (as, query, extensions = { plan: true }) => {
    const { text } = await sendBody(edge, JSON.stringify({ query, extensions }), bearer(as));
    const { plan, planError } = JSON.parse(text).extensions ?? {};
    return plan ?? planError;
  };
  const indexed = count('{ owner: { eq: "ada" } }');
  const plan = [
    {
      model: 'Task',
      index: 'byOwner',
      isFullScan: false,
      examined: 2,
      replicas: expect.any(Number),
      advice: null,
    },
  ];
  expect(await planOf('a', indexed)).toEqual(plan);
  const [{ replicas }] = await planOf('a', indexed);
  expect([2, 3]).toContain(replicas);
  expect(await planOf('a', count('{ title: { eq: "x" } }'))).toMatchObject([
    { index: null, isFullScan: true, examined: 3, advice: expect.stringContaining('@index') },
  ]);
  expect(await planOf('a:WRITER', indexed)).toMatch(/requires the ADMIN role.*has WRITER/);
  expect(await planOf('a', indexed, {})).toBeUndefined();
  const { payload } = await (await connect('a')).ask(indexed, { extensions: { plan: true } });
  expect(payload.extensions.plan).toEqual(plan);
});

test('a negative size or offset is refused even if only a count is selected', async () => {
  const { ask } = await start();
  for (const field of ['first', 'last', 'offset']) {
    const { errors } = await ask('a', `{ tasks(${field}: -1) { totalCount } }`);
    expect(errors).toMatchObject([{ extensions: { code: 'BAD_USER_INPUT', field } }]);
    expect((await ask('a', `{ tasks(${field}: 0) { totalCount } }`)).data.tasks.totalCount).toBe(3);
  }
});

test('a range on an index of one field is pointed to `where`, which uses the index', async () => {
  const { ask, edge } = await start();
  const { errors } = await ask('a', '{ tasksByOwner(owner: { from: "b" }) { nodes { id } } }');
  expect(errors).toMatchObject([
    {
      message: expect.stringContaining(
        'takes one ID value. For a range, a prefix or several values, use where: { owner:',
      ),
      extensions: { code: 'BAD_USER_INPUT' },
    },
  ]);
  for (const condition of ['gte: "b", lt: "c"', 'startsWith: "bo"']) {
    const query = `{ tasksByOwner(where: { owner: { ${condition} } }) { nodes { id } } }`;
    const body = JSON.stringify({ query, extensions: { plan: true } });
    expect(JSON.parse((await sendBody(edge, body, bearer('a'))).text)).toMatchObject({
      data: { tasksByOwner: { nodes: [{ id: '2' }] } },
      extensions: { plan: [{ index: 'byOwner', examined: 1 }] },
    });
  }
});

test.each([
  ['dev', 2],
  ['serve', 0],
])('in %s mode, scans of two shapes log %i warnings', async (mode, expected) => {
  const warnings = [];
  const log = Object.create(silentLog, { warn: { value: (_, text) => warnings.push(text) } });
  const { ask } = await start({ mode, log });
  for (const where of [
    'title: { eq: "x" }',
    'title: { eq: "y" }',
    'owner: { eq: "x" }',
    'votes: { gt: 1 }',
  ])
    expect((await ask('a', count(`{ ${where} }`))).errors).toBeUndefined();
  expect(warnings).toEqual(Array(expected).fill(expect.stringMatching(/scans all Task.*@index/)));
});
