import { afterEach, expect, jest, test } from '@jest/globals';
import { parse } from 'graphql';
import { SyncData } from '../../packages/client/src/sync/sync-data.ts';
import { View } from '../../src/security/access/feed/view.ts';
import { server } from './checkers/application/history.ts';
import { runScenario } from './run.ts';
import { SimulatedDriver, tenant } from './workloads/application/simulated-driver.ts';
import { livePages } from './workloads/live-pages/scenario.ts';
import { Browser } from './world/browser/browser.ts';

const sdl = `
  type Board @model { id: ID!  members: [ID!]! }
  type Tag @model @allow(to: [READ]) { id: ID!  name: String  tasks: TaskConnection! @hasMany(index: "byTag") }
  type Task @model @index(name: "byTag", fields: ["tagId"]) @index(name: "byBoard", fields: ["boardId"])
    @allow(to: [READ], when: "auth.sub in get('Board', value.boardId).members") {
    id: ID!  boardId: ID!  tagId: ID!  tag: Tag @belongsTo(field: "tagId")
  }`;
const create = (id: string, board: string) =>
  `${id}: createTask(input: { id: "${id}", boardId: "${board}", tagId: "${board}" }) { id }`;
const records = ['old', 'new'].map(
  (id) => `${id}: createBoard(input: { id: "${id}", members: ["ada"] }) { id }
    ${id}Tag: createTag(input: { id: "${id}" }) { id }`,
);

afterEach(() => jest.restoreAllMocks());

/** Ada belongs to two boards, of which only the old one has tasks. */
async function withPage(field: string, body) {
  async function setup(world) {
    const driver = new SimulatedDriver(world);
    const send = async (user, document) => {
      const { data, errors } = await driver.send({ user, gateway: 0, document, variables: {} });
      if (errors) throw new Error(errors[0].message);
      return data;
    };
    const mutate = (fields) => send(server, `mutation { ${fields} }`);
    await mutate(`pushSchema(sdl: ${JSON.stringify(sdl)}) { version }`);
    await mutate(`${records} ${['b', 'c', 'd'].map((id) => create(id, 'old'))}`);
    await world.sleep(20_000);
    const browser = new Browser(world, { tenant, user: 'ada', apiOf: (one) => driver.apiOf(one) });
    const requests = jest.spyOn(browser, 'fetch').mock.calls;
    const query = browser.client.watchQuery({ query: parse(`{ ${field} }`) });
    const textOf = (data) => JSON.stringify(data, (key, one) => (key[0] === '_' ? undefined : one));
    const isCurrent = async () =>
      textOf(query.getCurrentResult().data) === textOf(await send('ada', `{ ${field} }`));
    const ticks = jest.spyOn(SyncData.prototype, 'tick').mock;
    const digests = () => [...new Set(ticks.contexts)].flatMap((data) => [...data.digests.keys()]);
    await body({ world, mutate, query, requests, isCurrent, digests });
    browser.client.stop();
  }
  const scenario = { ...livePages, vary: undefined, setup, check: () => [] };
  const { violations } = await runScenario(scenario, { seed: 1, script: async () => undefined });
  expect(violations).toEqual([]);
}

const pages = [
  'tasks { totalCount }',
  'tasks(first: 2) { totalCount nodes { id } }',
  'tasks(first: 2, offset: 1) { nodes { id } }',
  'tags { nodes { tasks { totalCount } } }',
  'tags(where: { tasks: { some: { id: { lt: "x" } } } }) { nodes { id } }',
];

/** Each makes the page read the new board's first task. */
const reads = {
  async 'a refetch'({ world, mutate, query }) {
    await world.sleep(5_000);
    await mutate(create('a', 'new'));
    await query.refetch();
  },
  'the start of its feed'({ mutate }) {
    const { scan } = View.prototype;
    let creating;
    jest.spyOn(View.prototype, 'scan').mockImplementation(async function (...args) {
      const lastKey = await scan.apply(this, args);
      await (creating ??= mutate(create('a', 'new')));
      return lastKey;
    });
  },
  // The count stays the same, and so does not show that it needs another read.
  async 'a deletion'({ world, mutate }) {
    await world.sleep(5_000);
    await mutate(`deleteTask(id: "d") { id } ${create('a', 'new')}`);
  },
};

test.each([
  ...pages.flatMap((page) => [
    [page, 'a refetch'],
    [page, 'the start of its feed'],
  ]),
  [pages[0], 'a deletion'],
])('%s drops a task that was read after %s, but hidden before its event', (page, cause) =>
  withPage(page, async (tools) => {
    const { world, mutate, query, isCurrent } = tools;
    const { verify } = View.prototype;
    const removal = Promise.withResolvers();
    jest.spyOn(View.prototype, 'verify').mockImplementation(async function (...args) {
      if (args[1].key === 'a') await removal.promise;
      return verify.apply(this, args);
    });
    query.subscribe(() => undefined);
    await reads[cause](tools);
    await world.sleep(4_000);
    await mutate('updateBoard(id: "new", input: { members: [] }) { id }');
    await world.sleep(1_500);
    removal.resolve();
    await world.sleep(1_000);
    const wasCurrent = await isCurrent();
    await world.sleep(6_000);
    expect([wasCurrent, await isCurrent()]).toEqual([false, true]);
  }),
);

test.each(pages.flatMap((page) => ['created', 'moved'].map((how) => [page, how])))(
  '%s is not confirmed by a task that was %s in another instant of access',
  (page, how) =>
    withPage(page, async ({ world, mutate, query, isCurrent }) => {
      const { verify } = View.prototype;
      let removal = Promise.withResolvers();
      jest.spyOn(View.prototype, 'verify').mockImplementation(async function (...args) {
        await removal.promise;
        return verify.apply(this, args);
      });
      const leave = async (board) => {
        await mutate(`updateBoard(id: "${board}", input: { members: [] }) { id }`);
        await world.sleep(1_500);
        removal.resolve();
        await world.sleep(1_000);
        removal = Promise.withResolvers();
      };
      await mutate('createBoard(input: { id: "next", members: ["ada"] }) { id }');
      query.subscribe(() => undefined);
      await reads['a refetch']({ world, mutate, query });
      await world.sleep(4_000);
      await leave('new');
      await mutate(
        how === 'moved'
          ? 'updateTask(id: "a", input: { boardId: "next" }) { id }'
          : 'createTask(input: { id: "aa", boardId: "next", tagId: "new" }) { id }',
      );
      await world.sleep(6_000);
      await leave('next');
      const wasCurrent = await isCurrent();
      await world.sleep(10_000);
      expect([wasCurrent, await isCurrent()]).toEqual([false, true]);
    }),
);

test.each(pages)('the digests of %s change with visible tasks alone', (page) =>
  withPage(page, async ({ mutate, query, digests }) => {
    const digestsAfter = async (fields) => {
      await mutate(fields);
      await query.refetch();
      return digests();
    };
    const before = await digestsAfter('updateBoard(id: "new", input: { members: [] }) { id }');
    expect(await digestsAfter(create('a', 'new'))).toEqual(before);
    expect(await digestsAfter(create('aa', 'old'))).not.toEqual(before);
  }),
);

test.each([
  [pages[1], 1],
  [pages[3], 1],
  ['tasks(first: 1, offset: 1) { nodes { id } pageInfo { hasNextPage } }', 1],
  [pages[4], 1],
  ['tasks(first: 2) { nodes { id } }', 0],
  ['tasksByBoard(boardId: "new", first: 2) { totalCount nodes { id } }', 0],
])('%s makes no later request after opening, and %i after a change', (page, repeats) =>
  withPage(page, async ({ world, mutate, query, requests }) => {
    const laterRequests = async () => {
      await world.sleep(6_000);
      const { length } = requests;
      await world.sleep(60_000);
      return requests.length - length;
    };
    query.subscribe(() => undefined);
    expect(await laterRequests()).toBe(0);
    await mutate(create('a', 'new'));
    expect(await laterRequests()).toBe(repeats);
  }),
);
