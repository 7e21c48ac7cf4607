import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { build } from 'esbuild';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { send } from '../support/edge.ts';
import { startRealEdge } from '../support/real-edge.ts';
import { eventually } from '../support/store.ts';

(hasBrowser() ? describe : describe.skip)('the hooks in Chromium', () => {
  let edge, browser, script, context, users, problems;
  let serial = 0;

  async function run(query, variables = {}, credential?) {
    const headers = credential ? { authorization: `Bearer ${credential}` } : {};
    const { data, errors } = await send(edge, query, { variables, headers });
    expect(errors).toBeUndefined();
    return data;
  }

  async function createUser() {
    const name = `user${++serial}`;
    await run('mutation ($name: String!) { createTenant(input: { name: $name }) { name } }', {
      name,
    });
    const { createApiKey } = await run(
      'mutation ($name: String!) { createApiKey(tenant: $name, role: ADMIN) { secret } }',
      { name },
    );
    const create = `mutation { notes: createKeyspace(input: { name: "notes" }) { name }
      counts: createKeyspace(input: { name: "counts", conflicts: MERGE }) { name } }`;
    await run(create, {}, createApiKey.secret);
    return createApiKey.secret;
  }

  const put = (key, value, user = users.ann) =>
    run(
      'mutation ($key: String!, $value: JSON!) { put(keyspace: "notes", key: $key, value: $value, overwrite: true) { writeId } }',
      { key, value },
      user,
    );

  async function stored(keyspace, key, user = users.ann) {
    const query =
      'query ($keyspace: String!, $key: String!) { get(keyspace: $keyspace, key: $key) { entry { current { siblings { value } } } } }';
    const { get } = await run(query, { keyspace, key }, user);
    return get.entry.current.siblings.map(({ value }) => value).toSorted();
  }

  const signIn = (page, user) =>
    page.evaluate((credential) => localStorage.setItem('credential', credential), user);
  const shows = (page, expected) =>
    eventually(
      async () => expect(JSON.parse(await page.innerText('output'))).toMatchObject(expected),
      30_000,
    );

  async function openTab() {
    const page = await context.newPage();
    page.on('pageerror', (error) => problems.push(error.message));
    page.on(
      'dialog',
      (dialog) => (problems.push('the browser asked before closing'), dialog.accept()),
    );
    page.on('console', (message) => {
      if (message.type() === 'error' && !/Failed to load|WebSocket/.test(message.text()))
        problems.push(message.text());
    });
    await page.goto(`${edge.origin}/page`);
    return page;
  }

  /** Waits until IndexedDB holds this many writes. */
  const persisted = (page, count) =>
    eventually(async () => {
      const found = await page.evaluate(async () => {
        const result = (request) =>
          new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
        const database = await result(indexedDB.open('quorate-outbox'));
        return result(database.transaction('writes').objectStore('writes').count());
      });
      expect(found).toBe(count);
    }, 30_000);

  async function bundle(file) {
    const entryPoints = [fileURLToPath(new URL(file, import.meta.url))];
    return (await build({ entryPoints, bundle: true, write: false, jsx: 'automatic' }))
      .outputFiles[0].text;
  }

  const serve = (body) =>
    context.route('**/page.js', (route) =>
      route.fulfill({ contentType: 'text/javascript; charset=utf-8', body }),
    );

  beforeAll(async () => {
    [edge, browser, script] = await Promise.all([
      startRealEdge({}, { shared: true }),
      launchBrowser(),
      bundle('browser-page.tsx'),
    ]);
    await eventually(() => run('{ keyspaces { name } }'), 60_000);
  }, 120_000);
  afterAll(async () => {
    await browser?.close();
    await edge?.close();
  }, 30_000);

  beforeEach(async () => {
    users = { ann: await createUser(), bob: await createUser() };
    problems = [];
    const origins = [
      { origin: edge.origin, localStorage: [{ name: 'credential', value: users.ann }] },
    ];
    context = await browser.newContext({
      storageState: { cookies: [], origins },
      permissions: ['local-network-access'],
    });
    // As a service worker would, this serves the page while the browser is offline.
    await context.route('**/page', (route) =>
      route.fulfill({
        contentType: 'text/html',
        body: '<main></main><script src="/page.js"></script>',
      }),
    );
    await serve(script);
  }, 60_000);
  afterEach(async () => {
    await context.close();
    expect(problems).toEqual([]);
  });

  test('on a slow network, typing keeps its caret and a draft survives a remote write', async () => {
    await put('title', 'hello world');
    await put('body', 'first');
    const page = await openTab();
    await shows(page, { title: 'hello world', body: 'first' });
    const devtools = await context.newCDPSession(page);
    await devtools.send('Network.emulateNetworkConditions', {
      offline: false,
      latency: 400,
      downloadThroughput: -1,
      uploadThroughput: -1,
    });
    await page.focus('#title');
    await page.$eval('#title', (input) => input.setSelectionRange(6, 6));
    await page.keyboard.type('big, wide ', { delay: 100 });
    await shows(page, { title: 'hello big, wide world', waiting: 0 });
    expect(await stored('notes', 'title')).toEqual(['hello big, wide world']);

    await page.fill('#body', 'a long draft');
    await put('body', 'theirs');
    await shows(page, { body: 'theirs' });
    expect(await page.inputValue('#body')).toBe('a long draft');
    await page.focus('#title');
    await eventually(
      async () => expect(await stored('notes', 'body')).toEqual(['a long draft', 'theirs']),
      30_000,
    );
  }, 90_000);

  test('offline writes survive a reload, and wait while another user is signed in', async () => {
    await put('title', 'old');
    await put('title', 'of Bob', users.bob);
    const page = await openTab();
    await shows(page, { title: 'old', isLoading: false });
    await context.setOffline(true);
    await page.fill('#title', 'of Ann');
    await page.click('button');
    await page.click('button');
    await persisted(page, 3);
    await page.reload();
    await shows(page, { title: 'of Ann', likes: 2, waiting: 3 });
    await page.fill('#title', 'of Ann, again');
    await persisted(page, 4);

    await signIn(page, users.bob);
    await context.setOffline(false);
    await shows(page, { title: 'of Bob', likes: 0, waiting: 0 });
    await page.reload();
    await shows(page, { title: 'of Bob', likes: 0, waiting: 0 });
    await signIn(page, users.ann);
    await shows(page, { title: 'of Ann, again', likes: 2, waiting: 0 });
    await persisted(page, 0);
    expect([await stored('notes', 'title'), await stored('counts', 'likes')]).toEqual([
      ['of Ann, again'],
      [2],
    ]);
    expect([
      await stored('notes', 'title', users.bob),
      await stored('counts', 'likes', users.bob),
    ]).toEqual([['of Bob'], []]);
  }, 90_000);

  test("Apollo's hooks show batches and upserts offline, and a reload sends them", async () => {
    const sdl = `
      type Post @model { id: ID! @generated  title: String! @check(maxLength: 1)  likes: LikeConnection! @hasMany(index: "byPost") }
      type Like @model @index(name: "byPost", fields: ["postId"]) {
        id: ID! @generated(from: ["postId"])  postId: ID! @immutable  post: Post @belongsTo(field: "postId", mustExist: true)
      }`;
    await run('mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }', { sdl }, users.ann);
    await eventually(() => run('{ likesByPost { totalCount } }', {}, users.ann), 30_000);
    await serve(await bundle('likes-page.tsx'));
    const page = await openTab();
    await shows(page, { list: '' });
    await context.setOffline(true);
    for (const [button, list] of [
      ['add', 'a0 b0 long0'],
      ['a', 'a1 b0 long0'],
      ['a', 'a0 b0 long0'],
      ['a', 'a1 b0 long0'],
    ]) {
      await page.click(`#${button}`);
      await shows(page, { list });
    }
    await page.click('#clear');
    await shows(page, { waiting: 4, refusal: expect.stringContaining('has written nothing') });
    await persisted(page, 4);
    await page.reload();
    await shows(page, { waiting: 4 });
    await context.setOffline(false);
    await shows(page, { list: 'a1 b0', waiting: 0, error: expect.stringContaining('"title"') });
    await page.click('#clear');
    await shows(page, { list: '', waiting: 0 });
  }, 90_000);

  test('two tabs send the writes of a closed tab once, also one whose response was lost', async () => {
    const [closing, ...others] = [await openTab(), await openTab(), await openTab()];
    await shows(closing, { isLoading: false });
    await closing.route('**/graphql', async (route) => {
      if (!route.request().postData().includes('mutation')) return route.continue();
      await route.fetch().catch(() => undefined);
      await route.abort().catch(() => undefined);
    });
    for (let click = 0; click < 3; click++) await closing.click('button');
    await persisted(closing, 3);
    for (const page of others) await shows(page, { likes: 1, waiting: 0 });
    await closing.close();
    await persisted(others[0], 0);
    for (const page of others) await shows(page, { likes: 3, waiting: 0 });
    expect(await stored('counts', 'likes')).toEqual([3]);
  }, 90_000);
});
