import { addTypenameToDocument, canonicalStringify, print } from '@apollo/client/utilities';
import { expect, test } from '@jest/globals';
import { parse } from 'graphql';
import { server } from './checkers/application/history.ts';
import { runScenario } from './run.ts';
import { SimulatedDriver, tenant } from './workloads/application/simulated-driver.ts';
import { livePages } from './workloads/live-pages/scenario.ts';
import { Browser } from './world/browser/browser.ts';

const byTitle = '@index(name: "byTitle", fields: ["title"])';
const relation = 'tasks: TaskConnection! @hasMany(index: "byBoard")';
const sdl = `
  type Board @model @allow(to: [READ], when: "auth.sub in value.members") {
    id: ID!  name: String  members: [ID!]!  ${relation}
  }
  type Task @model @index(name: "byBoard", fields: ["boardId", "rank"]) ${byTitle}
    @allow(to: [READ], when: "!value.isSecret && auth.sub in get('Board', value.boardId).members") {
    id: ID!  boardId: ID!  title: String!  tag: String!  rank: Int!  isSecret: Boolean!
    board: Board @belongsTo(field: "boardId")
  }`;

/** Returns a mutation that pushes the schema with some of its text replaced. */
function push(edits: Record<string, string> = {}) {
  const text = Object.entries(edits).reduce((last, edit) => last.replace(...edit), sdl);
  return `pushSchema(sdl: ${JSON.stringify(text)}, force: true) { version }`;
}

const renameParent = push({
  'type Board': 'type Wall @renamed(from: "Board")',
  ': Board': ': Wall',
  "'Board'": "'Wall'",
});
const ignoreCase = push({ 'tag: String!': '$& @caseInsensitive' });

const create = (id: string, rank: number, more = '') => `${id}: createTask(${more} input: {
  id: "${id}", boardId: "red", title: "${id}", tag: "${id}", rank: ${rank}, isSecret: ${id.endsWith('Secret')}
}) { id }`;
const records = `createBoard(input: { id: "red", members: ["ada"] }) { id }
  ${['a', 'aSecret', 'B', 'c', 'D', 'e'].map((id, at) => create(id, at))}`;
const laterWrites = `${create('Aa', -1)} ${create('bSecret', -2)}
  updateBoard(id: "red", input: { name: "Red" }) { id }`;

const rows = '{ nodes { id tag rank } }';
const pages = {
  sorted: `tasks(orderBy: [{ tag: ASC }], first: 3) ${rows}`,
  offset: `tasks(orderBy: [{ tag: ASC }], first: 2, offset: 1) { totalCount nodes { id } }`,
  filtered: `tasks(where: { tag: { lt: "c" } }, last: 3) ${rows}`,
  planned: `tasks(where: { title: { gte: "c" } }) ${rows}`,
  byTitle: `tasksByTitle(first: 3) ${rows}`,
  byBoard: `tasksByBoard(boardId: "red", last: 2) ${rows}`,
  nested: 'boards { nodes { tasks(first: 2) { totalCount nodes { id rank } } } }',
  record: 'task(id: "c") { rank board { name } }',
};

/** Each change, and the pages that it concerns. */
// prettier-ignore
const changes = [
  ['a field starts to ignore case', ignoreCase, 'sorted offset filtered'],
  ['an indexed field is renamed', push({ '"rank"': '"place"', 'rank: Int!': 'place: Int! @renamed(from: "rank")' }), 'byBoard nested record'],
  ['the children are renamed', push({ 'type Task': 'type Todo @renamed(from: "Task")', TaskConnection: 'TodoConnection' }), 'sorted nested'],
  ['the parent is renamed', renameParent, 'nested record'],
  ['an index replaces another', push({ [byTitle]: '@index(name: "byTag", fields: ["tag"])' }), 'filtered planned byTitle'],
  ['a relation is removed', push({ [relation]: '' }), 'nested'],
  ['a range is deleted', 'deleteRange(keyspace: "Task", to: "a") { deleted }', 'offset filtered nested'],
  ['a record expires', create('b', 7, 'ttlSeconds: 3'), 'offset byBoard nested'],
];

const textOf = (value) => canonicalStringify(JSON.parse(JSON.stringify(value)));

/** Each page has its own client, so that no other page's requests reveal a push. */
function openPage(world, driver, name: string) {
  const browser = new Browser(world, {
    ...{ tenant, user: 'ada', apiOf: (gateway) => driver.apiOf(gateway) },
    onText: (text) => /"[ab]Secret/.test(text) && driver.report(`${name} received ${text}`),
  });
  const query = addTypenameToDocument(parse(`{ ${pages[name]} }`));
  let shown;
  browser.client.watchQuery({ query }).subscribe((result) => {
    const isBlank = !result.error && (!result.data || textOf(result.data).includes('[]'));
    if (isBlank && shown?.data) driver.report(`${name} went blank`);
    shown = result;
  });
  return {
    browser,
    close: () => browser.client.stop(),
    /** A query that has become invalid must show the gateway's error. */
    async check() {
      const { data, errors } = await driver.send({
        user: 'ada',
        gateway: 0,
        document: print(query),
        variables: {},
      });
      const actual = textOf([browser.status.state, shown.error?.message ?? shown.data]);
      const expected = textOf([errors ? 'interrupted' : 'live', errors?.[0].message ?? data]);
      if (actual !== expected) driver.report(`${name} shows ${actual} instead of ${expected}`);
    },
  };
}

/** `mutate` waits for as long as a page may take to notice a push, and to read again. */
async function simulate(body) {
  async function setup(world) {
    const driver = new SimulatedDriver(world);
    const mutate = async (fields: string) => {
      const { errors } = await driver.send({
        user: server,
        gateway: 0,
        document: `mutation { ${fields} }`,
        variables: {},
      });
      if (errors) throw new Error(errors[0].message);
      await world.sleep(2_500);
    };
    for (const fields of [push(), records]) await mutate(fields);
    await body({ world, driver, mutate });
  }
  const scenario = { ...livePages, vary: undefined, setup, check: () => [] };
  const { violations } = await runScenario(scenario, { seed: 1, script: async () => undefined });
  expect(violations).toEqual([]);
}

test.each(changes)("a user's open pages equal fresh queries after %s", (_, change, names) =>
  simulate(async ({ world, driver, mutate }) => {
    const open = names.split(' ').map((name) => openPage(world, driver, name));
    await world.sleep(5_000);
    for (const fields of [change, laterWrites, create('z', 9)]) {
      await mutate(fields);
      if (fields.includes('ttlSeconds')) await world.sleep(5_000);
      for (const page of open) await page.check();
    }
    for (const page of open) page.close();
  }),
);

test.each(['USER', 'ADMIN'])('a quiet filter of the role %s has a gap after a push', (role) =>
  simulate(async ({ world, driver, mutate }) => {
    const principal = { tenant, role, claims: { sub: 'ada' } };
    const document = 'subscription { tasksChanged(where: { tag: { lt: "c" } }) { __typename } }';
    const gaps = world.gateways.map(() => 0);
    for (const [at, gateway] of world.gateways.entries())
      driver.apiOf(gateway).subscribe({ principal, document, variables: {} }, ({ data }) => {
        if (data.tasksChanged.__typename === 'FeedGap') gaps[at]++;
      });
    await world.sleep(5_000);
    await mutate(push({ 'type Board': 'type Other @model { id: ID!  name: String } $&' }));
    if (gaps.some(Boolean)) driver.report(`an unrelated push caused the gaps ${gaps}`);
    await mutate(ignoreCase);
    if (gaps.includes(0)) driver.report(`the gateways sent the gaps ${gaps}`);
  }),
);

test.each([
  ['byTitle', byTitle],
  ['nested', relation],
])('the page %s recovers when the push that made it invalid is undone', (name, removed) =>
  simulate(async ({ world, driver, mutate }) => {
    const page = openPage(world, driver, name);
    await world.sleep(5_000);
    for (const fields of [push({ [removed]: '' }), laterWrites, push(), create('A', -3)]) {
      await mutate(fields);
      // A page without a subscription polls the schema.
      await world.sleep(15_000);
      await page.check();
    }
    page.close();
  }),
);

test('a page is interrupted until it can load the models of a push', () =>
  simulate(async ({ world, driver, mutate }) => {
    const { browser, check, close } = openPage(world, driver, 'record');
    await world.sleep(5_000);
    const { fetch } = browser;
    browser.fetch = (path, init) =>
      init.body.includes('QuorateModels')
        ? Promise.reject(new TypeError('fetch failed'))
        : fetch.call(browser, path, init);
    await mutate(renameParent);
    if (browser.status.state === 'live') driver.report('the outdated page is live');
    await world.sleep(8_000);
    if (browser.status.state !== 'interrupted') driver.report('the page reports no error');
    browser.fetch = fetch;
    await world.sleep(10_000);
    await check();
    close();
  }));
