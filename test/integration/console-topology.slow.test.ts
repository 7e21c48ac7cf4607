import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, expect } from '@jest/globals';
import pg from 'pg';
import { updateConsole } from '../../console/build.js';
import { startGateway } from '../../src/app/assembly/gateway.ts';
import { checkConfig } from '../../src/base/config/config.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import {
  axeViolations,
  browserTest,
  hasBrowser,
  launchBrowser,
  openPage,
  overflowPixels,
} from '../support/browser.ts';
import { startTestCluster } from '../support/cluster.ts';
import { addresses, send } from '../support/edge.ts';
import { compileCache } from '../support/jest/compile-cache.js';
import { eventually } from '../support/store.ts';
import { generousTimeouts } from '../support/timeouts.ts';

// The tests run in order, on five databases of which three start as members.

const root = new URL('../../', import.meta.url);
const markup = '<img src=x onerror="document.title=1">';
const firstMembers = ['replica-1', 'replica-2', 'replica-3'];

let cluster;
let gateway;
let edge;
let browser;
let opened = [];
beforeAll(async () => {
  await updateConsole();
  cluster = await startTestCluster({ replicas: 5 });
  const input = {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['a signing key for tests, long enough'],
    listen: { port: 0, host: '127.0.0.1' },
    timeouts: generousTimeouts,
    auth: { anonymousTenant: 'demo' },
    keyspaces: [{ tenant: 'demo', name: 'demo' }],
    topology: { share: 1 },
  };
  const config = checkConfig(input, 'test');
  gateway = await startGateway({
    config,
    log: silentLog,
    mode: 'dev',
    initialMembers: firstMembers,
  });
  edge = addresses(gateway.port);
  if (hasBrowser()) browser = await launchBrowser();
  const puts = Array.from(
    { length: 20 },
    (_, n) => `p${n}: put(keyspace: "demo", key: "key-${n}", value: ${n}) { writeId }`,
  );
  await run(`mutation { ${puts.join(' ')} }`);
}, 120_000);
afterEach(async () => {
  const pages = opened;
  opened = [];
  for (const { page } of pages) await page.close();
  expect(pages.flatMap(({ blocked, problems }) => [...blocked, ...problems])).toEqual([]);
});
afterAll(async () => {
  await browser?.close();
  await gateway.drain();
  await cluster.stop();
});

async function run(query, secret) {
  const headers = secret ? { authorization: `Bearer ${secret}` } : {};
  const { data, errors } = await send(edge, query, { headers });
  expect(errors).toBeUndefined();
  return data;
}

async function open(path, secret) {
  const one = await openPage(browser, edge);
  opened.push(one);
  await one.page.addInitScript((credential) => {
    if (credential) sessionStorage.setItem('quorate.credential', credential);
  }, secret);
  await one.page.goto(`${edge.origin}/console#/${path}`);
  return one.page;
}

const click = (scope, name) => scope.getByRole('button', { name, exact: true }).click();
const see = (scope, text) => scope.getByText(text).first().waitFor();
const select = (page, name, label) =>
  page.getByRole('combobox', { name, exact: true }).selectOption({ label });
const stage = (page, id, label) => select(page, `Change for ${id}`, label);
const block = (page, label) =>
  page.locator('.copyable', { has: page.getByLabel(`Copy ${label}`) }).locator('pre');

async function confirm(page, label, confirmLabel) {
  await click(page, label);
  await click(page, confirmLabel);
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

/** Waits until no change is in progress and the members are `ids`. */
const expectMembers = (ids) =>
  eventually(async () => {
    const state = await run('{ topologyChange { plan } cluster { replicas { id isMember } } }');
    const members = state.cluster.replicas.filter(({ isMember }) => isMember).map(({ id }) => id);
    expect([state.topologyChange, members]).toEqual([null, ids]);
  }, 120_000);

/** Runs a snippet as a user would, with the CLI and the client from their sources. Returns its output. */
async function runSnippet(code, secret) {
  const source = (path) => new URL(path, root);
  const script = code.replace(
    'quorate-client/connect',
    source('packages/client/src/connect.ts').href,
  );
  const [program, ...args] = code.startsWith('import')
    ? [process.execPath, '--input-type=module', '--eval', script]
    : ['sh', '-ec', `npx() { shift; "$NODE" src/main.ts "$@"; }\n${code}`];
  const env = {
    PATH: process.env.PATH,
    NODE: process.execPath,
    NODE_COMPILE_CACHE: compileCache,
    QUORATE_API_KEY: secret,
  };
  return (await promisify(execFile)(program, args, { cwd: fileURLToPath(root), env })).stdout;
}

async function runExample(page, title, secret) {
  await click(page, title);
  return runSnippet(await block(page, `the ${title} example`).textContent(), secret);
}

let shopKey;

browserTest(
  'an empty tenant gets a named key that expires, and copies it over plain HTTP',
  async () => {
    await run('mutation { createTenant(input: { name: "shop" }) { name } }');
    const page = await open('tenants/shop');
    await see(page, 'Connect to this tenant');
    await page.getByLabel('Name (optional)').fill(markup);
    await select(page, 'Role', 'admin');
    await select(page, 'Expires', 'In 7 days');
    await click(page, 'Create API key');
    await see(page.getByRole('row', { name: markup }), 'Soon');
    shopKey = await block(page, 'the API key').textContent();
    const [key] = (await run('{ tenant { apiKeys { name createdAt expiresAt } } }', shopKey)).tenant
      .apiKeys;
    expect(key.name).toBe(markup);
    expect(Math.round((Date.parse(key.expiresAt) - Date.parse(key.createdAt)) / 86_400_000)).toBe(
      7,
    );
    await expectAccessible(page, 'empty-tenant');

    // Browsers offer the Clipboard API only to secure pages, which include 127.0.0.1.
    await page.evaluate(() => delete Navigator.prototype.clipboard);
    await click(page, 'Copy the API key');
    await see(page, 'Copied.');
    await page.getByLabel('Name (optional)').press('ControlOrMeta+V');
    expect(await page.getByLabel('Name (optional)').inputValue()).toBe(shopKey);
    await page.getByLabel('Name (optional)').clear();
    await click(page, 'I have saved it');
    await block(page, 'the API key').waitFor({ state: 'detached' });
  },
);

browserTest('the snippets of the Connect page run, from an empty tenant to a model', async () => {
  const page = await open('connect', shopKey);
  await page.getByRole('link', { name: 'Keyspaces page' }).waitFor();
  await runSnippet(await block(page, 'the command that creates a keyspace').textContent(), shopKey);
  await see(page, 'Choose a keyspace');
  for (const title of ['curl', 'CLI', 'Apollo Client']) {
    expect([title, await runExample(page, title, shopKey)]).toEqual([
      title,
      expect.stringContaining('Hello'),
    ]);
    await run(
      'mutation { put(keyspace: "notes", key: "quorate-example", value: 0, overwrite: true) { writeId } }',
      shopKey,
    );
  }
  expect(await page.content()).not.toContain(shopKey);
  await expectAccessible(page, 'connect');

  await run(
    'mutation { pushSchema(sdl: "type Task @model { id: ID! title: String! }") { version } }',
    shopKey,
  );
  await eventually(() =>
    run('mutation { createTask(input: { id: "a", title: "Ship" }) { id } }', shopKey),
  );
  for (const title of ['Typed API', 'curl', 'CLI', 'Apollo Client'])
    expect([title, await runExample(page, title, shopKey)]).toEqual([
      title,
      expect.stringContaining('Ship'),
    ]);
});

browserTest(
  'a plan is refused, discarded by an edit, committed, or rejected as stale',
  async () => {
    const [page, rival] = [await open('topology'), await open('topology')];
    await stage(rival, 'replica-5', 'Add');
    await click(rival, 'Plan');
    await see(rival, 'Plan: add replica-5');

    await stage(page, 'replica-1', 'Remove');
    await click(page, 'Plan');
    await see(page.getByRole('alert'), 'Only 2 replicas would remain');
    await stage(page, 'replica-4', 'Add');
    await click(page, 'Plan');
    await see(page, 'Plan: add replica-4 and remove replica-1');
    await stage(page, 'replica-1', 'Keep');
    await page.locator('.plan').waitFor({ state: 'detached' });
    await click(page, 'Plan');
    await see(page.getByRole('table', { name: 'Before and after' }), 'replica-4');
    await click(page, 'Commit');
    await expectAccessible(page, 'plan');
    expect(await page.content()).not.toMatch(/postgres(ql)?:\/\//);
    await expectMembers(firstMembers);
    await click(page, 'Confirm commit');
    await see(page, 'No change is in progress. The data is on 4 replicas.');

    await confirm(rival, 'Commit', 'Confirm commit');
    await see(rival.getByRole('alert'), 'The replicas have changed since plan');
    await expectMembers([...firstMembers, 'replica-4']);
    const { range } = await run(
      '{ range(keyspace: "demo", first: 50, consistency: ALL) { nodes { key } } }',
    );
    expect(range.nodes).toHaveLength(20);
  },
);

browserTest('ranges, leaders and copies can be changed', async () => {
  await run(`mutation {
    a: createKeyspace(input: { name: "log", partitioner: RANGE }) { id }
    b: createKeyspace(input: { name: "locks", replication: LEADER }) { id } }`);
  const page = await open('topology');
  const rangeRows = page.getByRole('table', { name: 'Ranges' }).getByRole('row');
  await page.getByLabel('Start key of the new range').fill(markup);
  await confirm(page, 'Change range', 'Confirm split');
  await see(rangeRows, markup);
  const leader = page
    .getByRole('table', { name: 'Leaders' })
    .getByRole('row', { name: 'replica-1' });
  await click(leader, 'Move leadership off');
  await click(leader, 'Return leadership');
  await select(page, 'Action', 'Move a range');
  await page.getByRole('checkbox', { name: 'replica-4' }).check();
  await expectAccessible(page, 'topology');
  await select(page, 'Action', 'Merge a range into the previous one');
  await confirm(page, 'Change range', 'Confirm merge');
  await rangeRows.getByText(markup).waitFor({ state: 'detached' });
  await expectMembers([...firstMembers, 'replica-4']);

  await select(page, 'Copies on any replicas', '4');
  await confirm(page, 'Change copies', 'Confirm change');
  await see(page, 'Each key of demo has 4 copies');
  await expectMembers([...firstMembers, 'replica-4']);
});

browserTest(
  'storage shows the size of each replica, and where a tenant and its models are',
  async () => {
    for (let nth = 0; nth < 11; nth += 1) {
      const { createApiKey } =
        await run(`mutation { createTenant(input: { name: "team-${nth}" }) { name }
      createApiKey(tenant: "team-${nth}", role: ADMIN) { secret } }`);
      const create = 'createKeyspace(input: { name: "notes", partitioner: RANGE }) { id }';
      await run(`mutation { ${create} }`, createApiKey.secret);
    }
    const page = await open('topology');
    const rowsOf = (name) => page.getByRole('table', { name, exact: true }).locator('tbody tr');
    await see(page, 'These are the 10 largest of 13 tenants.');
    await see(rowsOf('Replica sizes').filter({ hasText: 'replica-4' }), /KiB/);
    await see(rowsOf('Data of demo').filter({ hasText: 'demo' }), 'Hashed');
    await expectAccessible(page, 'storage');
    await click(rowsOf('Tenants'), 'shop');
    await see(rowsOf('Data of shop').filter({ hasText: 'Task' }), '1 range');
    await page.getByLabel('Find a tenant').fill('m-9');
    const { cluster: found } = await run(
      '{ cluster { ranges(tenant: "team-9", keyspace: "notes") { replicas } } }',
    );
    for (const id of found.ranges[0].replicas) await see(rowsOf('Data of team-9'), id);
    expect(await rowsOf('Tenants').count()).toBe(1);
  },
);

browserTest('a change shows its progress, and can be paused and rolled back', async () => {
  const page = await open('topology');
  await stage(page, 'replica-4', 'Replace with replica-5');
  await click(page, 'Plan');
  await click(page, 'Commit');
  // The lock keeps the change from finishing before the test cancels it.
  const client = new pg.Client(cluster.url('replica-5'));
  await client.connect();
  await client.query('begin; lock table cells in exclusive mode');
  try {
    await click(page, 'Confirm commit');
    await see(page, 'replica-5 is joining, replica-4 is leaving');
    await click(page, 'Pause');
    await page.getByRole('button', { name: 'Resume' }).waitFor();
    expect(await page.getByLabel('Change for replica-1').isDisabled()).toBe(true);
  } finally {
    await client.end();
  }
  await expectAccessible(page, 'progress');
  await confirm(page, 'Cancel and roll back', 'Confirm rollback');
  await see(page, 'No change is in progress');
  await expectMembers([...firstMembers, 'replica-4']);
});

browserTest('a dead replica is replaced only after its loss is accepted', async () => {
  await cluster.kill('replica-4');
  const page = await open('topology');
  await stage(page, 'replica-4', 'Replace with replica-5');
  await click(page, 'Plan');
  await see(page.getByRole('alert'), 'Bring it back first');
  await page.getByLabel('Accept the permanent loss of replica-4').check();
  await click(page, 'Plan');
  await click(page, 'Commit');
  await see(page, 'Data that is stored only on replica-4 will be lost permanently.');
  await expectAccessible(page, 'loss');
});
