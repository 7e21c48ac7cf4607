import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, expect } from '@jest/globals';
import pg from 'pg';
import { updateConsole } from '../../console/build.js';
import {
  axeViolations,
  browserTest,
  hasBrowser,
  launchBrowser,
  openPage,
  overflowPixels,
} from '../support/browser.ts';
import { send } from '../support/edge.ts';
import { startRealEdge } from '../support/real-edge.ts';
import { eventually } from '../support/store.ts';

// The tests run in order, on one keyspace. The first creates the index, and the last drops it.

const markup = '<img src=x onerror="document.title=1">';
const big = '9007199254740993';
const taskKeys = Array.from({ length: 30 }, (_, n) => `task-${n}`);

let edge;
let otherGateway;
let browser;
let opened = [];
beforeAll(async () => {
  await updateConsole();
  edge = await startRealEdge();
  otherGateway = await edge.another();
  if (hasBrowser()) browser = await launchBrowser();
  await run(`mutation { createKeyspace(input: { name: "tasks", conflicts: LAST_WRITE_WINS,
    rules: [{ keys: "**", allow: [READ], when: "value.owner == auth.sub" }] }) { id } }`);
  await Promise.all([
    ...taskKeys.map((key, n) => put(key, `{"owner": "ada", "due": ${n}}`)),
    put('number', '{"owner": 5}'),
    put('string', '{"owner": "5"}'),
    put('big', `{"owner": ${big}}`),
    put('rounded', '{"owner": 9007199254740992}'),
    put('nobody', '{"due": "2027-02-01"}'),
    put('markup', JSON.stringify({ owner: markup })),
    put(markup, '{"owner": {"name": "ada"}}'),
    put('shared', '{"owner": ["ada", "bob"]}'),
  ]);
});
afterEach(async () => {
  const pages = opened;
  opened = [];
  for (const { page } of pages) await page.close();
  expect(pages.flatMap(({ blocked, problems }) => [...blocked, ...problems])).toEqual([]);
});
afterAll(async () => {
  await browser?.close();
  await edge.close();
});

/** Sends an operation through a gateway that the browser does not use. */
async function run(query, variables = {}) {
  const { data, errors } = await send(otherGateway, query, { variables });
  expect(errors).toBeUndefined();
  return data;
}

const put = (key, json, level = 'ALL') =>
  run(
    `mutation($k: String!, $v: JSON!) {
      put(keyspace: "tasks", key: $k, value: $v, consistency: ${level}) { writeId } }`,
    `{"k": ${JSON.stringify(key)}, "v": ${json}}`,
  );

async function open(path, role = 'ADMIN') {
  const one = await openPage(browser, edge);
  opened.push(one);
  const { createApiKey } = await run(
    `mutation { createApiKey(tenant: "demo", role: ${role}) { secret } }`,
  );
  await one.page.addInitScript((secret) => {
    sessionStorage.setItem('quorate.credential', secret);
    // Disable the fallback poll, so that only a subscription can update a list.
    globalThis.setInterval = () => 0;
  }, createApiKey.secret);
  await one.page.goto(`${edge.origin}/console#/${path}`);
  return one.page;
}

const button = (scope, name) => scope.getByRole('button', { name, exact: true });
const click = (scope, name) => button(scope, name).click();
const see = (scope, text) => scope.getByText(text).first().waitFor();
const input = (page, label) => page.getByLabel(label, { exact: true });
const hasFocus = (locator) => locator.evaluate((element) => element === document.activeElement);
const isFind = (request) => request.postData()?.includes('query Find(') === true;

async function submit(page, label, text) {
  await input(page, label).fill(text);
  await page.keyboard.press('Enter');
}

async function expectRows(page, keys) {
  const rows = () => page.locator('.rows:not(.stale) .key').allInnerTexts();
  await eventually(async () => expect(await rows()).toEqual(keys));
}

async function expectRefusal(page, label, text) {
  await page.getByRole('alert').filter({ hasText: text }).waitFor();
  expect(await input(page, label).getAttribute('aria-invalid')).toBe('true');
  expect(await hasFocus(input(page, label))).toBe(true);
}

/** Checks the page with axe, and for overflow, on a narrow dark screen and a wide light one. */
async function expectAccessible(page, name) {
  for (const [width, colorScheme] of [
    [390, 'dark'],
    [1400, 'light'],
  ]) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
    const folder = process.env['SCREENSHOTS'];
    if (folder) await page.screenshot({ path: `${folder}/${name}-${width}.png`, fullPage: true });
    expect([width, await axeViolations(page), await overflowPixels(page)]).toEqual([width, [], 0]);
  }
}

/** Stalls a build on two replicas by locking a row that it must update. Returns a function that ends the stall. */
async function stallBuild() {
  const clients = ['replica-1', 'replica-2'].map((id) => new pg.Client(edge.cluster.url(id)));
  for (const client of clients) {
    await client.connect();
    await client.query("begin; select from cells where key = 'task-0' for update");
  }
  return () => Promise.all(clients.map((client) => client.end()));
}

browserTest('creates an index, and shows refusals and the progress of the build', async () => {
  const page = await open('indexes/tasks');
  const query = await open('keys/tasks');
  await see(page, 'This keyspace has no indexes');
  await button(page, 'New index').press('Enter');
  await page.locator('datalist option[value="/owner"]').waitFor({ state: 'attached' });
  await page.keyboard.type('by owner');
  await input(page, 'Field 1').fill('due');
  await click(page, 'Add field');
  await submit(page, 'Field 2', '/owner');
  await expectRefusal(page, 'Name', 'Invalid index name');
  await submit(page, 'Name', 'byOwner');
  await expectRefusal(page, 'Field 1', 'starts with "/"');
  await expectAccessible(page, 'create');
  await input(page, 'Field 1').fill('/due');
  await click(page, 'Move up field 2');
  const resume = await stallBuild();
  try {
    await click(page, 'Create index');
    await see(page, /^Building, [1-9]\d%$/);
    await query.reload();
    await query.getByRole('combobox', { name: 'Index' }).selectOption('byOwner');
    await see(query, 'This index is still being built');
  } finally {
    await resume();
  }
  await see(page, /^Ready$/);
  expect(await page.locator('td ol li').allInnerTexts()).toEqual(['/owner', '/due']);
  await see(page, '1 key: A field holds an object');
  await query.getByText('nobody', { exact: true }).waitFor();
  await click(page, 'New index');
  await input(page, 'Name').fill('byOwner');
  await submit(page, 'Field 1', '/other');
  await expectRefusal(page, 'Name', 'already');
});

browserTest('a READER sees the list without controls, and an OPERATOR sets the quota', async () => {
  const page = await open('indexes/tasks', 'READER');
  await see(page, '1 key: A field holds an object');
  expect(await page.locator('main').locator('a, button').allInnerTexts()).toEqual(['Query']);
  const operator = await openPage(browser, edge);
  opened.push(operator);
  await operator.page.goto(`${edge.origin}/console#/tenants/demo`);
  await click(operator.page, 'Edit limits');
  await submit(operator.page, 'Indexes', '7');
  await see(operator.page.locator('.meters div', { hasText: 'Indexes' }), 'of 7');
  // An OPERATOR has the longest menu.
  for (const width of [320, 768]) {
    await operator.page.setViewportSize({ width, height: 900 });
    expect([width, await overflowPixels(operator.page)]).toEqual([width, 0]);
  }
});

browserTest('matches each type exactly, and refuses bad input at its field', async () => {
  const page = await open('keys/tasks?index=byOwner', 'READER');
  for (const [text, key] of [
    ['5', 'number'],
    ['"5"', 'string'],
    ['null', 'nobody'],
    [markup, 'markup'],
    [big, 'big'],
  ]) {
    await submit(page, '/owner equals', text);
    await expectRows(page, [key]);
    expect(await page.locator('img').count()).toBe(0);
  }
  await see(page.locator('.rows'), `/owner ${big} /due missing`);
  // The subscription must carry the exact number too. Each write waits for the previous one to show.
  await put('big-2', `{"owner": ${big}, "due": 1}`);
  await expectRows(page, ['big', 'big-2']);
  await put('big-3', `{"owner": ${big}, "due": 2}`);
  await expectRows(page, ['big', 'big-2', 'big-3']);
  await submit(page, '/owner equals', '"open');
  await expectRefusal(page, '/owner equals', 'must end with a double quote');
  await input(page, '/owner equals').fill('');
  await submit(page, '/due equals', '1');
  await expectRefusal(page, '/owner equals', 'Enter a value here to match /due');
  await input(page, '/due equals').fill('');
  await submit(page, 'Starts with', '5');
  await expectRows(page, ['string']);
  await input(page, 'Starts with').fill('');
  await input(page, 'From').fill('9');
  await submit(page, 'Before', '1');
  await see(page, 'sorts after');
});

browserTest('pages in both directions, and keeps the query in the URL', async () => {
  const page = await open('keys/tasks?index=byOwner&eq1=ada');
  await expectRows(page, taskKeys.slice(0, 25));
  await button(page, 'Next').press('Enter');
  await expectRows(page, taskKeys.slice(25));
  expect(await hasFocus(button(page, 'Next'))).toBe(true);
  await page.getByRole('combobox', { name: /^Order/ }).selectOption('Descending');
  await expectRows(page, taskKeys.slice(5).toReversed());
  await click(page, 'Next');
  await expectRows(page, taskKeys.slice(0, 5).toReversed());
  await click(page, 'Previous');
  await expectRows(page, taskKeys.slice(5).toReversed());
  await page.getByLabel('Consistency level').selectOption('ALL');
  await input(page, 'From').fill('9');
  await submit(page, 'Before', '12');
  await expectRows(page, ['task-11', 'task-10', 'task-9']);
  await expectAccessible(page, 'query');
  await page.getByRole('link', { name: 'task-10' }).click();
  await page.getByRole('heading', { name: 'task-10' }).waitFor();
  await page.reload();
  await expectRows(page, ['task-11', 'task-10', 'task-9']);
  await see(page.getByRole('region', { name: 'Keys' }), /^ALL: 3 replicas/);
  expect(await input(page, 'Before').inputValue()).toBe('12');
});

browserTest(
  'pages through keys, and never shows the rows of another page with an error',
  async () => {
    const keys = Array.from({ length: 52 }, (_, n) => `key-${10 + n}`);
    const puts = keys.map(
      (key, n) => `p${n}: put(keyspace: "demo", key: "${key}", value: ${n}) { writeId }`,
    );
    for (let at = 0; at < puts.length; at += 13)
      await run(`mutation { ${puts.slice(at, at + 13).join(' ')} }`);
    const page = await open('keys/demo');
    await expectRows(page, keys.slice(0, 50));
    await click(page, 'Next');
    await expectRows(page, keys.slice(50));
    await page.getByRole('link', { name: 'key-61' }).click();
    await page.getByRole('heading', { name: 'key-61' }).waitFor();
    await expectRows(page, keys.slice(50));
    await expectAccessible(page, 'keys');
    await input(page, 'Filter by prefix').fill('key-1');
    await expectRows(page, keys.slice(0, 10));
    const errors = [{ message: 'Too slow', extensions: { code: 'READ_TIMEOUT' } }];
    await page.route('**/graphql', (route) =>
      route.request().postData().includes('"key-2"')
        ? route.fulfill({ json: { errors } })
        : route.fallback(),
    );
    await input(page, 'Filter by prefix').fill('key-2');
    await see(page, 'Too slow');
    expect(await page.locator('.rows li').count()).toBe(0);
  },
);

browserTest('lists skipped keys, and verifies with cancel and resume', async () => {
  const damage = "update cells set terms = null where key = 'task-29'";
  await edge.cluster.query('replica-3', damage);
  const page = await open('indexes/tasks');
  await page.getByRole('link', { name: 'Inspect byOwner' }).click();
  const { promise: released, resolve: release } = Promise.withResolvers();
  await page.route('**/graphql', async (route) => {
    if (route.request().postData().includes('verifyIndex(')) await released;
    await route.fallback();
  });
  await click(page, 'Verify index');
  await page.getByRole('progressbar').waitFor();
  await click(page, 'Cancel');
  release();
  await see(page, 'Stopped before the end');
  await click(page, 'Resume');
  await see(page, /^Finished: 1 difference in/);
  await see(page.getByRole('row', { name: /task-29 replica-3/ }), 'lacks an entry');
  await page.getByRole('link', { name: 'shared' }).waitFor();
  await expectAccessible(page, 'inspect');
  await page.getByLabel('Reason').selectOption('OBJECT');
  await page.getByRole('link', { name: 'shared' }).waitFor({ state: 'detached' });
  await page.getByRole('link', { name: markup }).click();
  await page.getByRole('heading', { name: markup }).waitFor();
});

browserTest('a user’s view has only the matches that the rules allow', async () => {
  await put('bob-1', '{"owner": "bob", "due": 1}');
  const page = await open('keys/tasks?index=byOwner&from=ada&order=desc');
  await expectRows(page, ['bob-1', ...taskKeys.slice(6).toReversed()]);
  await click(page, 'View as user');
  await submit(page, 'User ID (sub)', 'bob');
  await expectRows(page, ['bob-1']);
  await put('bob-2', '{"owner": "bob", "due": 2}');
  await expectRows(page, ['bob-2', 'bob-1']);
  await put('bob-1', '{"owner": "eve", "due": 1}');
  await expectRows(page, ['bob-2']);
});

browserTest('stays live with a replica killed and a slow network, until a drop', async () => {
  const page = await open('keys/tasks?index=byOwner&eq1=ada&to=3&level=QUORUM');
  const admin = await open('indexes/tasks');
  await expectRows(page, ['task-0', 'task-1', 'task-2']);
  await edge.cluster.kill('replica-2');
  // The response to the first query arrives after the response to the second.
  const { promise: released, resolve: release } = Promise.withResolvers();
  await page.route('**/graphql', async (route) => {
    const isHeld = isFind(route.request()) && route.request().postData().includes('"toJson":1,');
    await (isHeld ? released : sleep(300));
    await route.fallback();
  });
  const held = page.waitForRequest((request) => request.postData()?.includes('"toJson":1,'));
  await submit(page, 'Before', '1');
  await held;
  await submit(page, 'Before', '2');
  await expectRows(page, ['task-0', 'task-1']);
  release();
  await (await held).response();
  await expectRows(page, ['task-0', 'task-1']);
  await put('task-9', '{"owner": "ada", "due": 0.5}', 'QUORUM');
  await expectRows(page, ['task-0', 'task-9', 'task-1']);
  await put('task-0', '{"owner": "bob", "due": 0}', 'QUORUM');
  await expectRows(page, ['task-9', 'task-1']);
  await page.getByLabel('Consistency level').selectOption('ALL');
  await see(page, /QUORUM_UNAVAILABLE|READ_TIMEOUT/);
  await page.goBack();
  await expectRows(page, ['task-9', 'task-1']);
  await click(admin, 'Drop');
  await expectAccessible(admin, 'list');
  await click(admin, 'Confirm drop');
  await see(admin, 'This keyspace has no indexes');
  await see(page, 'It may have been dropped');
  await page.getByRole('link', { name: 'Browse by key' }).click();
  await page.getByText('shared', { exact: true }).waitFor();
});
