import { afterAll, afterEach, beforeAll, expect } from '@jest/globals';
import { updateConsole } from '../../console/build.js';
import {
  axeViolations,
  browserTest,
  hasBrowser,
  launchBrowser,
  openPage,
} from '../support/browser.ts';
import { send } from '../support/edge.ts';
import { startRealEdge } from '../support/real-edge.ts';
import { eventually } from '../support/store.ts';

const schema = `
  enum Size { BIG SMALL }
  type Room @model { id: ID!  size: Size  code: Int  seats: Int! @counter(max: 5) }
  type Note @model(conflicts: LAST_WRITE_WINS) { id: ID!  text: String }
  type Like @model {
    id: ID! @generated(from: ["userId", "postId"])  userId: ID! @immutable  postId: ID! @immutable  text: String
  }`;
let edge;
let browser;
let opened;

beforeAll(async () => {
  await updateConsole();
  edge = await startRealEdge({}, { shared: true });
  if (hasBrowser()) browser = await launchBrowser();
  const push = (sdl) =>
    run('mutation($sdl: String!) { pushSchema(sdl: $sdl, force: true) { version } }', { sdl });
  await push(schema);
  await run(`mutation {
    createRooms(inputs: [{ id: "a", size: BIG, code: 7 }, { id: "b", seats: 4 }, { id: "c" }, { id: "d" }]) { count }
    createNotes(inputs: [{ id: "a" }, { id: "b" }]) { count } }`);
  await push(
    schema.replace('BIG', 'LARGE @renamed(from: "BIG")').replace('code: Int', 'code: BigInt'),
  );
});
afterEach(async () => {
  await opened?.page.close();
  expect(opened?.problems ?? []).toEqual([]);
});
afterAll(async () => {
  await browser?.close();
  await edge.close();
});

async function run(query, variables = {}) {
  const { data, errors } = await send(edge, query, { variables });
  expect(errors).toBeUndefined();
  return data;
}

async function open(model) {
  opened = await openPage(browser, edge);
  await opened.page.goto(`${edge.origin}/console#/data/${model}`);
  return opened.page;
}

const valuesOf = async (list, name) =>
  (await run(`{ ${list} { nodes { ${name} } } }`))[list].nodes.map((node) => node[name]);
const click = (name) => opened.page.getByRole('button', { name, exact: true }).click();
const see = (text) => opened.page.getByText(text).first().waitFor();
const field = (name) => opened.page.getByRole('dialog').getByLabel(new RegExp(`^${name}`));
const box = (name) => opened.page.getByRole('checkbox', { name: `Select ${name}`, exact: true });

async function change(keys, label) {
  for (const key of keys) await box(key).press('Space');
  await click('Change selected');
  await field('Field').selectOption(label);
}

browserTest('a change shows the error of each row, and then goes only to those rows', async () => {
  const page = await open('Room');
  await change(['a', 'b', 'c'], 'seats: increment');
  await field('Value').fill('2');
  await click('Change 3 rows');
  await see('Changed 2 of 3 rows.');
  expect(await page.getByRole('alert').getByRole('listitem').allInnerTexts()).toEqual([
    expect.stringMatching(/^b: .*seats.*5/),
  ]);
  expect(await axeViolations(page)).toEqual([]);
  await field('Value').fill('1');
  await click('Change 1 row');
  await see('Changed 3 rows.');
  expect(await valuesOf('rooms', 'seats')).toEqual([2, 5, 2, 0]);
});

browserTest('a change whose response is lost is applied once', async () => {
  const page = await open('Room');
  await change(['d'], 'seats: increment');
  await field('Value').fill('1');
  let attempts = 0;
  await page.route('**/graphql', async (route) => {
    if (!route.request().postData()?.includes('updateRooms') || ++attempts > 1)
      return route.fallback();
    await route.fetch();
    return route.fulfill({ body: '' });
  });
  await click('Change 1 row');
  await see('The outcome is unknown');
  await click('Try again');
  await see('Changed 1 row.');
  expect([attempts, (await valuesOf('rooms', 'seats'))[3]]).toEqual([2, 1]);
});

browserTest(
  'a renamed enum value has its current name, and a deletion spares other rows',
  async () => {
    const page = await open('Room');
    await see('LARGE');
    await change(['b'], 'size');
    await field('Value').selectOption('LARGE');
    await click('Change 1 row');
    await see('Changed 1 row.');
    await box('all rows on this page').check();
    await box('b').uncheck();
    await run('mutation { deleteRoom(id: "d") { id } }');
    await see('2 rows selected.');
    expect(await axeViolations(page)).toEqual([]);
    await click('Delete selected');
    await click('Delete 2 rows');
    await see('Deleted 2 rows.');
    expect(await valuesOf('rooms', 'size')).toEqual(['LARGE']);
  },
);

browserTest('last-write-wins rows can only be deleted together', async () => {
  const page = await open('Note');
  await box('a').check();
  expect(await page.getByText('Change selected').count()).toBe(0);
  await click('Delete selected');
  await click('Delete 1 row');
  await eventually(async () => expect(await valuesOf('notes', 'id')).toEqual(['b']));
});

browserTest('a row with a derived ID is added once, edited, deleted and added again', async () => {
  await open('Like');
  const add = async () => {
    await click('Add row');
    for (const name of ['userId', 'postId']) await field(name).fill('1');
    await click('Save');
  };
  await add();
  await see(/^Added/);
  const [id] = await valuesOf('likes', 'id');
  await add();
  await see(`Row "${id}" already has this combination`);
  await click('Cancel');
  await click(`Edit ${id}`);
  await field('text').fill('nice');
  await click('Save');
  await see(/^Saved/);
  expect(await valuesOf('likes', 'text')).toEqual(['nice']);
  await click(`Delete ${id}`);
  await click('Delete row');
  await add();
  await see(/^Added/);
  expect(await valuesOf('likes', 'text')).toEqual([null]);
});
