import { once } from 'node:events';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { compileFunction } from 'node:vm';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { build } from 'esbuild';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { createHttpServer } from '../support/http-server.ts';
import { startRealEdge } from '../support/real-edge.ts';
import { eventually } from '../support/store.ts';
import { mustSend, userToken } from '../support/user-requests.ts';

const sdl = `type Note @model @index(name: "byOwner", fields: ["owner"])
  @allow(to: [READ], when: "value.owner == auth.sub")
  @allow(to: [CREATE], when: "newValue.owner == auth.sub") { id: ID!  owner: ID!  text: String! }`;

const entries = {
  browser: `
    import { hydrateRoot } from 'react-dom/client';
    hydrateRoot(document, <Page url={globalThis.url} credential={() => globalThis.token} />);`,
  node: `
    import { createInjectionTransformStream, pipeReaderToResponse } from '@apollo/client-react-streaming/stream-utils';
    import { renderToReadableStream } from 'react-dom/server';
    export async function render(props, response) {
      const { injectIntoStream, transformStream } = createInjectionTransformStream();
      const options = { bootstrapScripts: ['/page.js'], onError: () => undefined };
      const html = await renderToReadableStream(<Page {...props} inject={injectIntoStream} />, options);
      await pipeReaderToResponse(html.pipeThrough(transformStream).getReader(), response);
    }`,
};

/** Apollo's package has different code for each platform. */
async function bundle(platform) {
  const contents = `import { Page } from './streamed-page.tsx'; ${entries[platform]}`;
  const stdin = {
    contents,
    loader: 'tsx',
    resolveDir: fileURLToPath(new URL('.', import.meta.url)),
  };
  const built = await build({ stdin, platform, bundle: true, write: false, jsx: 'automatic' });
  return built.outputFiles[0].text;
}

(hasBrowser() ? describe : describe.skip)('a streamed page in Chromium', () => {
  let edge, browser, server, props, page, problems;
  const create = (owner, text) =>
    mustSend(edge.url, 'mutation ($input: CreateNoteInput!) { createNote(input: $input) { id } }', {
      input: { id: text, owner, text },
    });
  const shown = () => page.evaluate(() => globalThis.shown);
  const hasShown = (lists) => eventually(async () => expect(await shown()).toEqual(lists), 30_000);

  beforeAll(async () => {
    const [script, module] = [await bundle('browser'), {}];
    compileFunction(await bundle('node'), ['module', 'require', 'setTimeout'])(
      module,
      createRequire(import.meta.url),
      // Apollo keeps each suspended query for 30 seconds, which would delay Jest's exit.
      (task, ms) => (ms === 30_000 ? setTimeout(task, ms).unref() : setTimeout(task, ms)),
    );
    server = createHttpServer((request, response) => {
      const isPage = request.url === '/';
      response.setHeader('content-type', `text/${isPage ? 'html' : 'javascript'}; charset=utf-8`);
      if (isPage) void module.exports.render(props, response);
      else response.end(script);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    [edge, browser] = await Promise.all([startRealEdge(), launchBrowser()]);
    await mustSend(edge.url, 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }', {
      sdl,
    });
    for (const owner of ['ann', 'bob', 'cy'])
      await eventually(() => create(owner, owner[0]), 60_000);
  }, 120_000);
  afterEach(() => page?.close());
  afterAll(async () => {
    await browser?.close();
    server?.closeAllConnections();
    server?.close();
    await edge?.close();
  }, 30_000);

  /** Returns a function that lets the server send the rest of the page. */
  async function open(sub, serverProps?) {
    const { url } = edge;
    const [token, gate] = [await userToken(url, { sub }), Promise.withResolvers()];
    props = { url, credential: token, gate: gate.promise, ...serverProps };
    [page, problems] = [await browser.newPage(), []];
    page.on('pageerror', (error) => problems.push(error.message));
    await page.addInitScript((given) => Object.assign(globalThis, given), {
      url,
      token,
      shown: {},
    });
    await page.goto(`http://127.0.0.1:${server.address().port}/`, { waitUntil: 'commit' });
    return gate.resolve;
  }

  test('hydrates each part as it arrives, and then follows all writes', async () => {
    const sendRest = await open('ann');
    await hasShown({ early: ['a'] });
    await create('ann', '1');
    await hasShown({ early: ['a', '1'] });

    // The second part must hydrate although the browser's requests get no response.
    const responses = Promise.withResolvers();
    await page.route(edge.url, (route) => responses.promise.then(() => route.continue()));
    sendRest();
    await hasShown({ early: ['a', '1'], late: ['1a2'] });
    await create('ann', 'z');
    responses.resolve();
    await hasShown({ early: ['a', '1'], late: ['1a2', '1az3'] });
    await page.getByRole('button', { name: 'live' }).click();
    await hasShown({ early: ['a', '1', 'x'], late: ['1a2', '1az3', 'x1az4'] });
    expect(problems).toEqual([]);
  }, 120_000);

  test('replaces a part that arrives after the user has changed', async () => {
    const sendRest = await open('bob');
    await hasShown({ early: ['b'] });
    await page.evaluate(
      (token) => (globalThis.token = token),
      await userToken(edge.url, { sub: 'cy' }),
    );
    await hasShown({ early: ['b', 'c'] });
    sendRest();
    await eventually(async () => expect((await shown()).late?.at(-1)).toBe('c1'), 30_000);
  }, 120_000);

  test('sends the queries that have failed on the server', async () => {
    (await open('bob', { credential: 'expired' }))();
    await hasShown({ early: ['b'], late: ['b1'] });
    await create('bob', 'y');
    await eventually(async () => expect(await page.innerText('#late')).toBe('by2'), 30_000);
  }, 120_000);
});
