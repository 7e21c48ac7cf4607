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
  ['a field starts to ignore case', push({ 'tag: String!': '$& @caseInsensitive' }), 'sorted offset filtered'],
  ['an indexed field is renamed', push({ '"rank"': '"place"', 'rank: Int!': 'place: Int! @renamed(from: "rank")' }), 'byBoard nested record'],
  ['the children are renamed', push({ 'type Task': 'type Todo @renamed(from: "Task")', TaskConnection: 'TodoConnection' }), 'sorted nested'],
  ['the parent is renamed', push({ 'type Board': 'type Wall @renamed(from: "Board")', ': Board': ': Wall', "'Board'": "'Wall'" }), 'nested record'],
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
      const expected = textOf([
        errors ? browser.status.state : 'live',
        errors?.[0].message ?? data,
      ]);
      if (actual !== expected) driver.report(`${name} shows ${actual} instead of ${expected}`);
    },
  };
}

test.each(changes)("a user's open pages equal fresh queries after %s", async (_, change, names) => {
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
      await world.sleep(5_000);
    };
    for (const fields of [push(), records]) await mutate(fields);
    const open = names.split(' ').map((name) => openPage(world, driver, name));
    await world.sleep(5_000);
    await mutate(change);
    // A quiet page learns of a push with its next bookmark.
    await world.sleep(30_000);
    for (const page of open) await page.check();
    for (const fields of [laterWrites, create('z', 9)]) {
      await mutate(fields);
      for (const page of open) await page.check();
    }
    for (const page of open) page.close();
  }
  const scenario = { ...livePages, vary: undefined, setup, check: () => [] };
  const { violations } = await runScenario(scenario, { seed: 1, script: async () => undefined });
  expect(violations).toEqual([]);
});
