import { expect, test } from '@jest/globals';
import { LookupMemory } from '../../src/security/access/lookups/lookup-memory.ts';
import { createModelSchema } from '../../src/api/graphql/models/model-schema.ts';
import { Admission } from '../../src/security/quotas/admission.ts';
import { defaultBudgetLimits, GatewayBudget } from '../../src/security/quotas/gateway-budget.ts';
import { simulated } from '../feed/simulated.ts';
import { connect } from '../graphql/models/push/support.ts';
import {
  admin,
  baseSchema,
  clientOf,
  compile,
  servicesOf,
  user,
} from '../graphql/models/support.ts';

const pageBytes = 10_000;
const ids = Array.from({ length: 20 }, (_, n) => `n${n + 10}`);

const schemaOf = ({ settings = '', when = 'true' }, removed = '') => `
  type Board @model @allow(to: [READ]) { id: ID! name: String notes: NoteConnection! @hasMany(index: "byBoard") }
  type Note @model(minimumWriteLevel: LINEARIZABLE ${settings})
    @index(name: "byBoard", fields: ["boardId"])
    @allow(to: [READ, DELETE], when: "${when}") {
    id: ID! boardId: ID! text: String ${removed}
  }`;

const page = `{ edges { node { key current { value } } } pageInfo { hasNextPage hasPreviousPage } }`;
const list = '{ nodes { id text } pageInfo { hasNextPage hasPreviousPage } }';
const keysOf = (count) => JSON.stringify(ids.slice(0, count));
const refsOf = (count) => ids.slice(0, count).map((id) => `{ keyspace: "Note", key: "${id}" }`);
const requests = [
  ...['first: 4', 'first: 9', 'first: 20', 'last: 4', 'last: 20'].flatMap((size) => [
    `{ range(keyspace: "Note", ${size}) ${page} }`,
    `{ range(keyspace: "Note", from: "n25", ${size}) ${page} }`,
    `{ find(keyspace: "Note", index: "byBoard", ${size}) ${page} }`,
    `{ notes(${size}) ${list} }`,
    `{ notes(orderBy: [{ text: DESC }], ${size}) ${list} }`,
    `{ notesByBoard(boardId: "b", ${size}) ${list} }`,
    `{ boards(first: 2) { nodes { notes(${size}) ${list} } } }`,
  ]),
  ...[14, 15].flatMap((count) => [
    `{ getMany(keyspace: "Note", keys: ${keysOf(count)}) { entries { current { value } } } }`,
    `{ snapshot(keys: [${refsOf(count)}]) { entries { current { value } } } }`,
    `{ ${ids.slice(0, count).map((id) => `${id}: note(id: "${id}") { text }`)} }`,
  ]),
  'mutation { deleteRange(keyspace: "Note", prefix: "n") { deleted hasNextPage } }',
];

/** Returns the replies to a caller, if each record has a removed field of this size. */
async function repliesTo(
  as,
  model,
  hiddenChars,
  asked = requests,
  bytes = defaultBudgetLimits.bytes,
) {
  const replies = {};
  const body = async (world) => {
    const here = connect(world.gateways[0].assembled);
    await here.push(schemaOf(model, 'secret: String'));
    for (const id of ['b', 'empty']) await here.put('Board', id, {});
    for (const id of ids) {
      const secret = hiddenChars > 0 ? 's'.repeat(hiddenChars) : undefined;
      await here.put('Note', id, { boardId: 'b', text: id.padEnd(1_000, '.'), secret });
    }
    const sdl = schemaOf(model, model.kept);
    await here.push(sdl, { force: true });
    await world.sleep(3_000);
    const pushed = { version: 2, sdl, compiled: compile(sdl) };
    const budget = new GatewayBudget({ ...defaultBudgetLimits, bytes, answerBytes: 15_000 });
    const admission = new Admission({
      ...{ clock: here.assembled.deps.clock, budget, quotaOf: () => ({}) },
      queryLimits: { scannedRecords: 50_000, pageBytes },
    });
    const changes = {
      admission,
      schemas: { getFresh: () => pushed, cachedVersion: () => undefined },
    };
    const { services } = servicesOf(world.gateways[0], changes);
    const { run } = clientOf(createModelSchema(baseSchema, pushed.compiled), services);
    for (const request of asked) {
      // Which of several fields is refused depends on the order of the replicas' responses.
      const { data, errors } = await run(request, { as });
      replies[request] = errors?.[0].message ?? data;
    }
    expect(budget.bytes).toBe(0);
  };
  await simulated(body, { pageBytes });
  return replies;
}

test.each([
  ['an open model', {}],
  ['a rule on the value', { when: "value.boardId == 'b'" }],
  ['siblings', { settings: 'conflicts: SIBLINGS' }],
  ['a private field', { kept: 'secret: String @allow(to: [READ], when: "id == auth.sub")' }],
])("with %s, a hidden field changes none of a user's pages and limits", async (_title, model) => {
  const expected = await repliesTo(user('ada'), model, 0);
  const errors = Object.values(expected).filter((text) => typeof text === 'string');
  expect(errors).toEqual(Array(3).fill(expect.stringContaining('Response is too large')));
  for (const hiddenChars of [300, 30_000])
    expect(await repliesTo(user('ada'), model, hiddenChars)).toEqual(expected);
});

test('a private field counts for a user who reads it', async () => {
  const kept = 'secret: String @allow(to: [READ], when: "has(auth.sub)")';
  const request = `{ getMany(keyspace: "Note", keys: ${keysOf(4)}) { entries { current { value } } } }`;
  const pages = ['first', 'last'].map((end) => `{ notes(${end}: 9) ${list} }`);
  const replies = await repliesTo(user('ada'), { kept }, 4_000, [request, ...pages]);
  expect(replies[request]).toContain('Response is too large');
  expect(pages.map((one) => replies[one].notes)).toMatchObject([
    { nodes: [{ id: 'n10' }, { id: 'n11' }], pageInfo: { hasNextPage: true } },
    { nodes: [{ id: 'n28' }, { id: 'n29' }], pageInfo: { hasPreviousPage: true } },
  ]);
});

test('it counts for an API key, which reads it, and toward the memory of every request', async () => {
  const request = `{ range(keyspace: "Note", first: 9) ${page} }`;
  const rowsOf = async (as, bytes) => {
    const replies = await repliesTo(as, {}, 30_000, [request], bytes);
    return replies[request].range?.edges.length ?? replies[request];
  };
  expect([await rowsOf(admin), await rowsOf(user('ada'))]).toEqual([1, 9]);
  expect(await rowsOf(user('ada'), 100_000)).toContain('Response is too large');
});

test("a page's removed fields take at most half of a workspace, until the request ends", () => {
  const budget = new GatewayBudget({ ...defaultBudgetLimits, bytes: 100_000 });
  const memory = new LookupMemory(() => budget.openWorkspace(), { caller: user('ada') });
  expect(ids.filter(() => memory.holdHidden(40_000))).toHaveLength(3);
  expect(budget.bytes).toBe(15_000);
  memory.release();
  expect(budget.bytes).toBe(0);
});
