import { afterAll, beforeAll, expect } from '@jest/globals';
import type { Browser, Page } from 'playwright-core';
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
import { startRealEdge, type RealEdge } from '../support/real-edge.ts';

let edge: RealEdge;
let browser: Browser | undefined;
beforeAll(async () => {
  await updateConsole();
  edge = await startRealEdge();
  if (hasBrowser()) browser = await launchBrowser();
});
afterAll(async () => {
  await browser?.close();
  await edge.close();
});

const put = (key: string, value: string, keyspace = 'demo') =>
  send(
    edge,
    'mutation($s: String!, $k: String!, $v: JSON!) { put(keyspace: $s, key: $k, value: $v) { writeId } }',
    { variables: `{"s":"${keyspace}","k":${JSON.stringify(key)},"v":${value}}` },
  );

/** Waits until the page has sent no request for half a second. */
async function waitUntilIdle(page: Page): Promise<void> {
  let last = Date.now();
  page.on('request', () => (last = Date.now()));
  while (Date.now() - last < 500) await page.waitForTimeout(100);
}

/** Opens a console page. `close` asserts that it had no errors, CSP violations or requests to other origins. */
async function open(path: string): Promise<{ page: Page; close: () => Promise<void> }> {
  const { page, blocked, problems } = await openPage(browser!, edge);
  await page.goto(`${edge.origin}/console#/${path}`);
  const close = async (): Promise<void> => {
    expect([blocked, problems]).toEqual([[], []]);
    await page.close();
  };
  return { page, close };
}

browserTest(
  'a written key appears in the list, and user text is not interpreted as HTML',
  async () => {
    const { page, close } = await open('keys/demo');
    await page.getByText('No keys yet').waitFor();
    const key = '<img src=x onerror="document.title=1">\u202e';
    await put(key, '"<script>document.title=2</script>"');
    await page.getByRole('link', { name: key.slice(0, -1) }).click();
    await page.getByRole('heading', { name: `${key.slice(0, -1)}\\u202e` }).waitFor();
    await page.getByText('"<script>document.title=2</script>"').first().waitFor();
    expect(await page.locator('img, #root script').count()).toBe(0);
    await page.getByLabel('Filter by prefix').pressSequentially('<img');
    expect(await page.getByLabel('Filter by prefix').inputValue()).toBe('<img');
    await page.getByRole('link', { name: 'Keys', exact: true }).click();
    await page.waitForFunction(
      () => document.querySelector<HTMLInputElement>('[type=search]')?.value === '',
    );
    expect(await page.title()).toContain('Keys');
    await close();
  },
);

browserTest('a key is written at a level, and its receipt shows every replica', async () => {
  const { page, close } = await open('write/demo');
  await page.getByLabel('Key', { exact: true }).fill('receipt');
  await page.getByLabel(/^Value/).fill('9007199254740993');
  await page.getByLabel('Level').selectOption('ALL');
  await page.getByRole('button', { name: 'Write' }).click();
  await page.getByText(/^ALL: 3 replicas acknowledged/).waitFor();
  for (const { id } of edge.cluster.replicas)
    expect(await page.locator('.receipt li', { hasText: id }).innerText()).toMatch(/responded/);
  for (const width of [1024, 390]) {
    await page.setViewportSize({ width, height: 900 });
    expect([width, await overflowPixels(page)]).toEqual([width, 0]);
  }
  await page.getByRole('link', { name: 'receipt' }).click();
  await page.getByText('9007199254740993').filter({ visible: true }).first().waitFor();
  const copies = page.getByRole('region', { name: 'Replica copies' });
  await copies.getByText('stored').nth(2).waitFor();
  await close();
});

browserTest('the cluster page shows leader shares and drained replicas', async () => {
  await send(
    edge,
    'mutation { createKeyspace(input: { name: "led", replication: LEADER }) { id } }',
  );
  await send(edge, 'mutation { moveLeaders(from: "replica-2") { term } }');
  const { page, close } = await open('cluster');
  await page.getByRole('row', { name: /replica-2.*drained/ }).waitFor();
  expect(await page.getByRole('cell', { name: '50%' }).count()).toBe(2);
  await close();
});

browserTest("the outcome check uses the submitted key, not the form's current key", async () => {
  const { page, close } = await open('write/demo');
  await page.route('**/graphql', async (route) => {
    const { query } = route.request().postDataJSON() as { query: string };
    if (!query.includes('put(')) return route.fallback();
    const extensions = { code: 'WRITE_UNCERTAIN', writeId: 'w1' };
    await route.fulfill({ json: { errors: [{ message: 'It may be written', extensions }] } });
  });
  await page.getByLabel('Key', { exact: true }).fill('sent');
  await page.getByLabel(/^Value/).fill('1');
  await page.getByRole('button', { name: 'Write' }).click();
  const find = page.getByRole('button', { name: 'Check outcome' });
  await find.waitFor();
  await page.getByLabel('Key', { exact: true }).fill('typed');
  const resolveRequest = page.waitForRequest(
    (one) => one.postData()?.includes('resolveWrite') === true,
  );
  await find.click();
  expect((await resolveRequest).postDataJSON()).toMatchObject({
    variables: { key: 'sent', writeId: 'w1' },
  });
  await close();
});

browserTest(
  'a page that is opened in the background loads, and catches up when it is seen',
  async () => {
    const { page, blocked, problems } = await openPage(browser!, edge);
    const setHidden = (hidden: boolean): Promise<void> =>
      page.evaluate((isHidden) => {
        Object.defineProperty(document, 'hidden', { value: isHidden, configurable: true });
        document.dispatchEvent(new Event('visibilitychange'));
      }, hidden);
    await page.addInitScript(
      "Object.defineProperty(document, 'hidden', { value: true, configurable: true })",
    );
    await put('background', '"\u202eseen"', 'profiles');
    await page.goto(`${edge.origin}/console#/keys/profiles/background`);
    await page
      .getByText(String.raw`"\u202eseen"`)
      .first()
      .waitFor();
    await waitUntilIdle(page);
    await put('background', '"later"', 'profiles');
    // The page receives the event, but does not refetch while hidden.
    await page.waitForTimeout(1_500);
    expect(await page.getByText('"later"').count()).toBe(0);
    await setHidden(false);
    await page.getByText('"later"').first().waitFor();
    expect([blocked, problems]).toEqual([[], []]);
    await page.close();
  },
);

browserTest('a value that was written twice is not a conflict and is listed once', async () => {
  for (const value of ['"twin"', '"twin"']) await put('written twice', value);
  const { page, close } = await open('keys/demo/written%20twice');
  await page.getByText(/^One value, /).waitFor();
  await page.getByRole('link', { name: /^written twice [^"]*"twin"$/ }).waitFor();
  await close();
});

browserTest('a conflict is merged with one click, and numbers keep their precision', async () => {
  await put('cart', '{"items":["apples"],"total":9007199254740993}');
  await put('cart', '{"items":["pears"],"note":1.0}');
  const { page, close } = await open('conflicts/demo');
  await page.getByText('1 conflict', { exact: true }).waitFor();
  await page.getByRole('button', { name: 'Save merged value' }).click();
  await page.getByText(/acknowledged in/).waitFor();
  const { text } = await send(
    edge,
    '{ get(keyspace: "demo", key: "cart") { entry { current { value } } } }',
  );
  expect(text).toContain('{"items":["pears","apples"],"note":1.0,"total":9007199254740993}');
  await page.getByRole('link', { name: 'cart' }).click();
  const past = page.locator('.history li');
  await past.nth(2).waitFor();
  expect((await past.allInnerTexts()).map((line) => /current|replaced/.exec(line)?.[0])).toEqual([
    'current',
    'replaced',
    'replaced',
  ]);
  await close();
});

browserTest('conflicts come and go while the page is open', async () => {
  const { page, close } = await open('conflicts/demo');
  await page.getByText('0 conflicts', { exact: true }).waitFor();
  for (const value of ['"here"', '"there"']) await put('comes', value);
  await page.getByText('1 conflict', { exact: true }).waitFor();
  await page.getByText('"there"').waitFor();
  await put('comes', '"third"');
  await page.getByText('"third"').waitFor();
  const read = 'get(keyspace: "demo", key: "comes") { entry { current { context } } }';
  const { data } = await send(edge, `{ ${read} }`);
  const { context } = (data as never as { get: { entry: { current: { context: string } } } }).get
    .entry.current;
  await send(
    edge,
    `mutation { put(keyspace: "demo", key: "comes", value: 1, context: "${context}") { writeId } }`,
  );
  await page.getByText('This conflict has been resolved.').waitFor();
  await page.getByText('0 conflicts', { exact: true }).waitFor();
  await close();
});

browserTest('the conflicts page falls back to one scan without WebSockets', async () => {
  for (const value of ['1', '2']) await put('without socket', value);
  const { page, close } = await open('');
  await page.routeWebSocket('**/graphql', (socket) => socket.close());
  await page.goto(`${edge.origin}/console#/conflicts/demo`);
  await page.reload();
  await page.getByText('1 conflict', { exact: true }).waitFor();
  await page.getByRole('button', { name: 'Keep this version' }).first().click();
  await page.getByText(/acknowledged in/).waitFor();
  await close();
});

browserTest("editing one limit keeps another operator's concurrent change", async () => {
  await send(
    edge,
    'mutation { createTenant(input: { name: "shop", quota: { keys: 10, valueBytes: 500 } }) { name } }',
  );
  const { page, close } = await open('tenants/shop');
  await page.getByRole('button', { name: 'Edit limits' }).click();
  await page.getByLabel('Keys', { exact: true }).fill('');
  await page.getByLabel('Requests per second').fill('250');
  await page.getByLabel('LINEARIZABLE').uncheck();
  await send(
    edge,
    'mutation { updateTenant(name: "shop", input: { quota: { keys: 10, valueBytes: 500, sockets: 7 } }) { name } }',
  );
  await page.getByRole('button', { name: 'Save limits' }).click();
  await page.getByText('of 250').waitFor();
  const fields = 'keys valueBytes sockets requestsPerSecond weight allowedLevels';
  const { data } = await send(edge, `{ tenants { name quota { ${fields} } } }`);
  const { tenants } = data as never as { tenants: { name: string; quota: unknown }[] };
  expect(tenants.find(({ name }) => name === 'shop')?.quota).toEqual({
    ...{ keys: null, valueBytes: 500, sockets: 7, requestsPerSecond: 250, weight: null },
    allowedLevels: [
      'ONE',
      'READ_YOUR_WRITES',
      'SESSION',
      'CAUSAL',
      'LOCAL_QUORUM',
      'QUORUM',
      'EACH_QUORUM',
      'ALL',
    ],
  });
  await close();
});

browserTest('the ring shows the ranges of a range-partitioned keyspace', async () => {
  await send(
    edge,
    'mutation { createKeyspace(input: { name: "orders", partitioner: RANGE, splitKeys: ["m"] }) { id } }',
  );
  const { page, close } = await open('cluster');
  await page.getByLabel('Data placement').selectOption('demo/orders');
  await page.getByRole('img', { name: /^2 key ranges: replica-1 holds 2, / }).waitFor();
  const rows = page.getByRole('table', { name: 'Ranges' }).getByRole('row');
  expect(await rows.nth(2).innerText()).toMatch(/^m\s.*replica-\d/s);
  await close();
});

browserTest(
  'the console asks for a credential and shows only the pages that its role allows',
  async () => {
    const created = await send(
      edge,
      'mutation { createApiKey(tenant: "demo", role: READER) { secret } }',
    );
    const { secret } = (created.data as never as { createApiKey: { secret: string } }).createApiKey;
    const { page, close } = await open('');
    // A page that is still starting would try this credential itself, and remove it before the reload.
    await page.getByRole('navigation').waitFor();
    await page.evaluate(() => sessionStorage.setItem('quorate.credential', 'qk_nothing'));
    await page.reload();
    await page.getByRole('alert').waitFor();
    await page.getByLabel('API key or token').fill(secret);
    await page.keyboard.press('Enter');
    await page.getByRole('navigation').waitFor();
    expect(await page.getByRole('navigation').getByRole('link').allInnerTexts()).toEqual([
      'Data',
      'Models',
      'Indexes',
      'Connect',
      'Keyspaces',
      'Keys',
      'Conflicts',
      'Levels',
      'Tenants',
    ]);
    await page.getByRole('button', { name: 'Sign out' }).click();
    await page.getByLabel('API key or token').waitFor();
    await close();
  },
);

browserTest(
  'axe finds no violations on wide light or narrow dark screens',
  async () => {
    const { page, close } = await open('cluster');
    const found: string[] = [];
    for (const [width, colorScheme, rules] of [
      [1400, 'light'],
      [390, 'dark', ['color-contrast']],
    ] as const) {
      await page.setViewportSize({ width, height: 900 });
      await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
      for (const path of [
        'cluster',
        'keys/demo',
        'keys/demo/cart',
        'conflicts/demo',
        'write/demo',
        'tenants/demo',
        'audit',
      ]) {
        await page.goto(`${edge.origin}/console#/${path}`);
        await page.locator('main [aria-busy=true]').first().waitFor({ state: 'detached' });
        found.push(
          ...(await axeViolations(page, rules)).map((line) => `${path}, ${width}: ${line}`),
        );
        const overflow = await overflowPixels(page);
        if (overflow > 0) found.push(`${path}, ${width}: is ${overflow} pixels too wide`);
      }
    }
    expect(found).toEqual([]);
    await page.locator('main').evaluate((main) => main.append(document.createElement('img')));
    expect((await axeViolations(page)).join()).toContain('image-alt'); // Control.
    await close();
  },
  180_000,
);

browserTest('the cluster page names a stopped replica', async () => {
  const { page, close } = await open('cluster');
  await page.getByRole('heading', { name: 'All 3 replicas are responding' }).waitFor();
  await edge.cluster.kill('replica-2');
  await page.getByRole('heading', { name: 'replica-2 is not responding' }).waitFor();
  await close();
});
