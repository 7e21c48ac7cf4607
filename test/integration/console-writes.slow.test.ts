import { afterAll, afterEach, beforeAll, expect } from '@jest/globals';
import { updateConsole } from '../../console/build.js';
import { browserTest, hasBrowser, launchBrowser, openPage } from '../support/browser.ts';
import { send } from '../support/edge.ts';
import { startRealEdge } from '../support/real-edge.ts';

let edge;
let browser;
let opened = [];
let keyspaces = 0;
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

/** Creates a keyspace, and returns API helpers for its key "k". */
async function newKeyspace(settings = {}) {
  const name = `space-${++keyspaces}`;
  const create = (input) =>
    run('mutation($input: CreateKeyspaceInput!) { createKeyspace(input: $input) { id } }', {
      input: { name, ...input },
    });
  await create(settings);
  const at = `keyspace: "${name}", key: "k"`;
  const read = async () =>
    (await run(`{ get(${at}) { entry { current { expiresAt siblings { value expiresAt } } } } }`))
      .get.entry.current;
  return {
    name,
    create,
    read,
    drop: () => run(`mutation { dropKeyspace(name: "${name}") }`),
    put: (value, more = '') => run(`mutation { put(${at}, value: ${value} ${more}) { writeId } }`),
    values: async () => (await read()).siblings.map(({ value }) => value).sort(),
  };
}

async function open(path) {
  const one = await openPage(browser, edge);
  opened.push(one);
  await one.page.goto(`${edge.origin}/console#/${path}`);
  return one.page;
}

const click = (page, name) => page.getByRole('button', { name, exact: true }).click();
const written = (page) => page.getByText(/acknowledged in/).waitFor();
const rejected = (page) => page.getByText(/^Nothing was changed/).waitFor();

/** Routes the requests whose query contains `text` to `handle`. */
const intercept = (page, text, handle) =>
  page.route('**/graphql', (route) =>
    route.request().postDataJSON().query.includes(text) ? handle(route) : route.fallback(),
  );

async function twoEditors({ name }) {
  const pages = [await open(`keys/${name}/k`), await open(`keys/${name}/k`)];
  for (const [at, page] of pages.entries()) {
    await click(page, 'Edit');
    await page.locator('textarea').fill(`${at + 2}`);
  }
  await click(pages[0], 'Save changes');
  await written(pages[0]);
  await pages[1].getByText(/^The key changed while you were editing/).waitFor();
  return pages[1];
}

browserTest.each([
  { replication: 'LEADER' },
  { replication: 'LEADER', conflicts: 'MERGE', strictContext: true },
  { conflicts: 'MERGE' },
  { conflicts: 'LAST_WRITE_WINS' },
])(
  'the second editor must accept the first one’s value, and the expiry stays: %j',
  async (kind) => {
    const keyspace = await newKeyspace(kind);
    await keyspace.put(1, 'ttlSeconds: 3600');
    const { expiresAt } = await keyspace.read();
    const page = await twoEditors(keyspace);
    expect(await page.locator('.caution').count()).toBe(kind.replication ? 0 : 1);
    await click(page, 'Save changes');
    await rejected(page);
    expect(await keyspace.values()).toEqual([2]);
    expect(await page.locator('.newer pre').innerText()).toBe('2');
    await click(page, 'Continue from this version');
    await click(page, 'Save changes');
    await written(page);
    expect(await keyspace.read()).toEqual({ expiresAt, siblings: [{ value: 3, expiresAt }] });
  },
);

browserTest('with siblings both edits stay, and the kept one keeps its expiry', async () => {
  const keyspace = await newKeyspace();
  await keyspace.put(1, 'ttlSeconds: 3600');
  const { expiresAt } = await keyspace.read();
  const page = await twoEditors(keyspace);
  await page.getByText(/kept alongside the current version/).waitFor();
  await click(page, 'Save changes');
  await written(page);
  expect(await keyspace.values()).toEqual([2, 3]);
  await page.getByRole('button', { name: 'Keep this version' }).last().click();
  await page.getByText(/^One value/).waitFor();
  expect(await keyspace.read()).toEqual({ expiresAt, siblings: [{ value: 2, expiresAt }] });
  await click(page, 'Edit');
  await page.getByLabel('Remove expiry').check();
  await click(page, 'Save changes');
  await page.locator('textarea').waitFor({ state: 'detached' });
  expect((await keyspace.read()).expiresAt).toBeNull();
});

browserTest('a delete covers only what was shown at the first click', async () => {
  const keyspace = await newKeyspace({ replication: 'LEADER' });
  await keyspace.put(1);
  const page = await open(`keys/${keyspace.name}/k`);
  await click(page, 'Delete');
  await keyspace.put(77);
  await page.locator('.details > .value').getByText('77').waitFor();
  await click(page, 'Confirm delete');
  await rejected(page);
  expect(await keyspace.values()).toEqual([77]);
  await click(page, 'Delete');
  await click(page, 'Confirm delete');
  await written(page);
  expect(await keyspace.values()).toEqual([]);
});

browserTest(
  'resolving a conflict at LINEARIZABLE spares a version that arrives first',
  async () => {
    const keyspace = await newKeyspace({ defaultWriteLevel: 'LINEARIZABLE' });
    for (const value of [1, 2]) await keyspace.put(value, 'consistency: QUORUM');
    const page = await open(`conflicts/${keyspace.name}`);
    await intercept(page, 'mutation', async (route) => {
      await keyspace.put(3, 'consistency: QUORUM');
      await route.continue();
    });
    await page.getByRole('button', { name: 'Keep this version' }).first().click();
    await rejected(page);
    expect(await keyspace.values()).toEqual([1, 2, 3]);
  },
);

browserTest('the write page shows an existing value before it replaces it', async () => {
  const keyspace = await newKeyspace({ conflicts: 'LAST_WRITE_WINS', defaultTtlSeconds: 900 });
  await keyspace.put(1);
  const page = await open(`write/${keyspace.name}/k`);
  await page.getByText('If empty: 900 seconds').waitFor();
  await page.locator('textarea').fill('2');
  await click(page, 'Write');
  await page.getByText(/^The key already exists/).waitFor();
  expect(await keyspace.values()).toEqual([1]);
  await click(page, 'Continue from this version');
  await click(page, 'Write');
  await written(page);
  expect(await keyspace.values()).toEqual([2]);
});

browserTest('an uncertain write can be sent again after resolveWrite fails', async () => {
  const keyspace = await newKeyspace({ conflicts: 'MERGE' });
  const page = await open(`write/${keyspace.name}/k`);
  const keys = [];
  await intercept(page, 'put(', async (route) => {
    const response = await route.fetch();
    if (keys.push(route.request().postDataJSON().variables.idempotencyKey) > 3)
      return route.fulfill({ response });
    const extensions = { code: 'WRITE_UNCERTAIN', writeId: 'not one that resolveWrite accepts' };
    return route.fulfill({ json: { errors: [{ message: 'Too few responded', extensions }] } });
  });
  await page.locator('textarea').fill('1');
  await click(page, 'Write');
  await click(page, 'Check outcome');
  await page.getByText(/is still unknown/).waitFor();
  await page.getByText(/it is applied only once/).waitFor();
  await click(page, 'Write');
  await written(page);
  expect(keys).toEqual(Array(4).fill(keys[0]));
  expect(keys[0]).toEqual(expect.any(String));
});

browserTest(
  'open pages follow a keyspace that is created again, and report one that is gone',
  async () => {
    const keyspace = await newKeyspace();
    await keyspace.put(1);
    const page = await open(`conflicts/${keyspace.name}`);
    await page.getByText('No open conflicts').waitFor();
    await keyspace.drop();
    await keyspace.create({});
    for (const value of [2, 3]) await keyspace.put(value);
    await page.getByText('1 conflict', { exact: true }).waitFor();
    await keyspace.drop();
    await page.getByText('KEYSPACE_NOT_FOUND').first().waitFor();
  },
);

browserTest(
  'the API key form refuses "all", and an empty field allows every keyspace',
  async () => {
    await run('mutation { createTenant(input: { name: "keys" }) { name } }');
    const page = await open('tenants/keys');
    await page.getByLabel('Keyspaces', { exact: true }).fill('all');
    await click(page, 'Create API key');
    await page.getByText(/For a keyspace named all/).waitFor();
    await page.getByLabel('Keyspaces', { exact: true }).fill('');
    await click(page, 'Create API key');
    await page.getByRole('cell', { name: 'every keyspace' }).waitFor();
    const { tenants } = await run('{ tenants { name apiKeys { keyspaces } } }');
    expect(tenants.find(({ name }) => name === 'keys').apiKeys).toEqual([{ keyspaces: null }]);
  },
);

browserTest(
  'a limit that another operator has changed is shown before it is replaced',
  async () => {
    await run('mutation { createTenant(input: { name: "limited" }) { name } }');
    const limit = async () =>
      (await run('{ tenants { name quota { keys } } }')).tenants.find(
        ({ name }) => name === 'limited',
      ).quota.keys;
    const page = await open('tenants/limited');
    await click(page, 'Edit limits');
    await page.getByLabel('Keys', { exact: true }).fill('5');
    await run('mutation { updateTenant(name: "limited", input: { quota: { keys: 9 } }) { name } }');
    await click(page, 'Save limits');
    await page.getByText(/Could not save the limits\. Another operator set “Keys” to 9/).waitFor();
    expect(await limit()).toBe(9);
    await click(page, 'Save limits');
    await page.getByRole('button', { name: 'Edit limits' }).waitFor();
    expect(await limit()).toBe(5);
  },
);

browserTest(
  'the cluster page shows clock skew, and names the clocks that are far off',
  async () => {
    const page = await open('cluster');
    await page.getByRole('columnheader', { name: 'Clock skew' }).waitFor();
    expect(await page.locator('.caution').count()).toBe(0);
    await intercept(page, 'query Cluster', async (route) => {
      const json = await (await route.fetch()).json();
      const { cluster } = json.data;
      cluster.clockSkewMs = 30_000;
      cluster.replicas.forEach((replica, at) => (replica.clockSkewMs = [12, -700, null][at]));
      await route.fulfill({ json });
    });
    expect(await page.locator('.caution').innerText()).toMatch(
      /^The clock of this gateway is 30 s ahead of [^.]*\. The clock of replica-2 is 700 ms behind [^.]*\. The tolerance/,
    );
    await page.getByRole('row', { name: /replica-1.*\+12 ms/ }).waitFor();
    await page.unrouteAll({ behavior: 'ignoreErrors' });
  },
);

/** Each row has an action, its page, the label and text of an input, and its buttons. The last one submits. */
const failingActions = [
  ['save the value', 'write/NAME/k', ['Value (JSON)', '2'], ['Write']],
  ['delete the key', 'keys/NAME/k', [], ['Delete', 'Confirm delete']],
  ['create the keyspace', 'keyspaces?create=true', ['Name', 'new'], ['Create keyspace']],
  ['push the schema', 'models', [], ['Start from an example', 'Preview changes', 'Push schema']],
  ['create the API key', 'tenants/demo', [], ['Create API key']],
];

browserTest.each(failingActions)(
  'a failure to %s says so',
  async (action, path, input, buttons) => {
    const space = await newKeyspace();
    await space.put(1);
    const page = await open(path.replace('NAME', space.name));
    let extensions;
    await intercept(page, 'mutation', (route) => {
      if (route.request().postDataJSON().variables.dryRun) return route.fallback();
      const error = { message: 'Too few replicas.', extensions };
      return route.fulfill({ json: { errors: [error] } });
    });
    if (input.length > 0) await page.getByLabel(input[0], { exact: true }).fill(input[1]);
    const submit = async (names, title) => {
      for (const name of names) await click(page, name);
      const alert = page.getByRole('alert').filter({ hasText: `${title} Too few replicas.` });
      return alert.innerText();
    };
    extensions = { code: 'QUORUM_UNAVAILABLE', outcome: 'NONE' };
    expect(await submit(buttons, `Could not ${action}.`)).not.toMatch(/may have/);
    extensions = { code: 'CONTENDED', outcome: 'UNKNOWN' };
    const again = buttons.filter((name) => name !== 'Start from an example');
    const text = await submit(again, `The attempt to ${action} may or may not have succeeded.`);
    expect(text).not.toMatch(/Could not|Nothing was|not applied/);
  },
);
