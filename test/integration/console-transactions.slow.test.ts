import { afterAll, afterEach, beforeAll, expect } from '@jest/globals';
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
import { hold } from '../support/intents.ts';
import { startRealEdge } from '../support/real-edge.ts';
import { openStore, waitUntilHealthy } from '../support/store.ts';

let edge;
let browser;
let opened = [];
beforeAll(async () => {
  await updateConsole();
  edge = await startRealEdge({}, { shared: true });
  if (hasBrowser()) browser = await launchBrowser();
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

async function run(query, variables = {}) {
  const { data, errors } = await send(edge, query, { variables });
  expect(errors).toBeUndefined();
  return data;
}

/** Creates a keyspace and fills it in one transaction, whose ID it returns. */
async function createKeyspace(keyspace, values) {
  await run(
    `mutation { createKeyspace(input: { name: "${keyspace}", minimumWriteLevel: LINEARIZABLE }) { id } }`,
  );
  const writes = Object.entries(values).map(([key, value]) => ({ put: { keyspace, key, value } }));
  const query =
    'mutation($writes: [TransactionWrite!]!) { transact(writes: $writes) { transactionId } }';
  return (await run(query, { writes })).transact.transactionId;
}

async function open(path) {
  const one = await openPage(browser, edge);
  opened.push(one);
  one.page.setDefaultTimeout(30_000);
  await one.page.goto(`${edge.origin}/console#/${path}`);
  return one.page;
}

const click = (page, name) => page.getByRole('button', { name, exact: true }).click();
const see = (scope, text) => scope.getByText(text).first().waitFor();

async function createUniqueIndex(page) {
  await click(page, 'New index');
  await page.getByLabel('Name', { exact: true }).fill('byName');
  await page.getByLabel('Field 1', { exact: true }).fill('/name');
  await page.getByLabel('Unique', { exact: true }).check();
  await expectAccessible(page, 'unique-form');
  await click(page, 'Create index');
}

async function expectAccessible(page, name) {
  for (const width of [390, 1400]) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ reducedMotion: 'reduce' });
    const folder = process.env['SCREENSHOTS'];
    if (folder) await page.screenshot({ path: `${folder}/${name}-${width}.png`, fullPage: true });
    expect([width, await axeViolations(page), await overflowPixels(page)]).toEqual([width, [], 0]);
  }
}

browserTest('shows no prepared value, and names the transaction in the history', async () => {
  const id = await createKeyspace('accounts', { ada: 'before', bob: 'before' });
  const gateway = openStore(edge.cluster.replicas);
  try {
    await waitUntilHealthy(gateway);
    const keyspace = await gateway.store.keyspace({ tenant: 'demo' }, 'accounts');
    // The transaction's response does not wait for its writes to reach the logs.
    await gateway.store.range(
      { tenant: 'demo' },
      { keyspace: 'accounts', finishesIntents: true },
      { level: 'ALL' },
    );
    const page = await open('keys/accounts/ada');
    await page.locator('.history summary').click();
    await see(page, `Written by transaction ${id}`);
    await expectAccessible(page, 'history');
    const transaction = await hold(gateway, keyspace, 'aborted', {
      ada: 'uncommitted',
      cy: 'uncommitted',
    });
    await page.reload();
    await page.locator('.history summary').waitFor();
    await see(page.locator('.copies'), 'stored');
    await page.locator('.rows .key').getByText('bob').waitFor();
    expect(await page.locator('.rows .key').allInnerTexts()).toEqual(['ada', 'bob']);
    expect(await page.locator('.history li').count()).toBe(1);
    expect(await page.locator('main').textContent()).not.toContain('uncommitted');
    await transaction.finish();
  } finally {
    await gateway.close();
  }
});

browserTest('lists the duplicates that keep a unique index from being built', async () => {
  await createKeyspace('twins', {
    first: { name: 'ada' },
    second: { name: 'ada' },
    third: { name: 'bob' },
  });
  const page = await open('indexes/twins');
  await createUniqueIndex(page);
  await see(page, /^Failed$/);
  await see(page, 'Has the same values as');
  const links = page.getByLabel('Violations of byName').getByRole('link');
  expect((await links.allInnerTexts()).toSorted()).toEqual(['first', 'second']);
  expect(await page.getByRole('link', { name: 'Query byName' }).count()).toBe(0);
  await expectAccessible(page, 'failed');
  await page.goto(`${edge.origin}/console#/keys/twins?index=byName`);
  await see(page, 'because its build failed');
});

browserTest('refuses to save a duplicate, and links to the key that has the value', async () => {
  await createKeyspace('users', { first: { name: 'ada' }, second: { name: 'bob' } });
  const page = await open('indexes/users');
  await createUniqueIndex(page);
  await see(page, /^Ready$/);
  await see(page, '(unique)');
  await page.goto(`${edge.origin}/console#/keys/users/second`);
  await click(page, 'Edit');
  await page.locator('textarea').fill('{"name": "ada"}');
  await click(page, 'Save changes');
  const alert = page.getByRole('alert').filter({ hasText: 'UNIQUE_VIOLATION' });
  await see(alert, 'The other key is');
  expect(await alert.getByRole('link').innerText()).toBe('first');
  await expectAccessible(page, 'violation');
  await page.locator('textarea').fill('{"name": "cy"}');
  await click(page, 'Save changes');
  await see(page, /acknowledged in/);
});
