import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { build, type BuildOptions } from 'esbuild';
import type { Browser } from 'playwright-core';
import { browserTest, launchBrowser, openPage } from '../support/browser.ts';
import { send } from '../support/edge.ts';
import { startRealEdge, type RealEdge } from '../support/real-edge.ts';
import { eventually } from '../support/store.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const directory = mkdtempSync(join(tmpdir(), 'quorate-client-guides-'));
let edge: RealEdge;
let browser: Browser | undefined;

beforeAll(async () => void (edge = await startRealEdge({}, { shared: true })));
afterAll(async () => {
  await browser?.close();
  await edge.close();
  rmSync(directory, { recursive: true });
});

/** Saves a guide's `<!-- test: file NAME -->` blocks, pointed at the test gateway, and returns the guide's text. */
function extractFiles(guide: string, { origin } = edge): string {
  const markdown = readFileSync(join(root, 'docs/guides', guide), 'utf8');
  for (const [, name, code] of markdown.matchAll(/<!-- test: file (\S+) -->\s+```\w+\n(.*?)```/gs))
    writeFileSync(join(directory, name!), code!.replaceAll('http://127.0.0.1:4000', origin));
  return markdown;
}

const readExtracted = (name: string): string => readFileSync(join(directory, name), 'utf8');

/** Bundles a module that may import the extracted files. `quorate-client` resolves to its sources. */
async function bundle(contents: string, options: BuildOptions = {}): Promise<string> {
  const source = (name: string): string => join(root, 'packages/client/src', `${name}.ts`);
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: directory, loader: 'tsx' },
    bundle: true,
    format: 'esm',
    jsx: 'automatic',
    nodePaths: [join(root, 'node_modules')],
    alias: {
      'quorate-client': source('quorate-link'),
      'quorate-client/connect': source('connect'),
      'quorate-client/react': source('react'),
    },
    ...options,
    write: false,
  });
  return outputFiles[0]!.text;
}

/** Runs a module in Node and returns its output. Fails if the process does not exit by itself. */
async function runInNode(contents: string): Promise<string> {
  const file = join(directory, 'bundle.mjs');
  writeFileSync(file, await bundle(contents, { platform: 'node' }));
  return (await promisify(execFile)(process.execPath, [file], { timeout: 20_000 })).stdout;
}

async function openInBrowser(script: string) {
  const opened = await openPage((browser ??= await launchBrowser()), edge);
  // Chromium treats an intercepted page as public, so its WebSocket to localhost needs a permission.
  await opened.page.context().grantPermissions(['local-network-access']);
  const html = '<div id="root"></div><script type="module" src="/guide.js"></script>';
  await opened.page.route('**/guide', (route) =>
    route.fulfill({ contentType: 'text/html', body: html }),
  );
  await opened.page.route('**/guide.js', (route) =>
    route.fulfill({ contentType: 'text/javascript', body: script }),
  );
  await opened.page.goto(`${edge.origin}/guide`);
  return opened;
}

/** Bundles a page that renders `element` with a client from `connect(…)`. */
function bundlePage(imports: string, connectArguments: string, element: string): Promise<string> {
  return bundle(`
    import { ApolloProvider } from '@apollo/client/react';
    import { connect } from 'quorate-client/connect';
    import { createRoot } from 'react-dom/client';
    ${imports}
    createRoot(document.getElementById('root')).render(
      <ApolloProvider client={connect(${connectArguments})}>${element}</ApolloProvider>,
    );`);
}

async function storedValues(key: string): Promise<unknown[]> {
  const query = `{ get(keyspace: "demo", key: "${key}") { entry { current { siblings { value } } } } }`;
  const { data } = await send(edge, query);
  return data.get.entry.current.siblings.map(({ value }) => value);
}

test('the Apollo guide’s examples print the documented output', async () => {
  // Another guide pushes a different schema to the shared gateway.
  const own = await startRealEdge({}, { shared: true });
  try {
    const guide = extractFiles('apollo.md', own);
    const sdl = JSON.stringify(readExtracted('schema.graphql'));
    await send(own, `mutation { pushSchema(sdl: ${sdl}) { version } }`);
    const printed = [
      await runInNode("import './todos.mjs';"),
      await runInNode("import './main.mjs';"),
    ];
    expect(printed).toEqual([...guide.matchAll(/```text\n(.*?)```/gs)].map(([, text]) => text));
  } finally {
    await own.close();
  }
});

test('the Apollo guide’s custom client reaches the gateway', async () => {
  extractFiles('apollo.md');
  const output = await runInNode(`
    import { gql } from '@apollo/client';
    import { client } from './client.mjs';
    console.log((await client.query({ query: gql('{ caller { tenant } }') })).data.caller.tenant);`);
  expect(output).toBe('demo\n');
});

browserTest(
  'the hooks guide’s useEntry example syncs two windows and resolves a conflict',
  async () => {
    extractFiles('react-keys.md');
    const script = await bundle("import './main.tsx';");
    const [first, second] = [await openInBrowser(script), await openInBrowser(script)];
    await first.page.getByLabel('Title').fill('Hello');
    await eventually(async () =>
      expect(await second.page.getByLabel('Title').inputValue()).toBe('Hello'),
    );
    await send(edge, 'mutation { put(keyspace: "demo", key: "title", value: "Hi") { writeId } }');
    await second.page.getByRole('button', { name: 'Keep "Hi"' }).click();
    await eventually(async () => expect(await storedValues('title')).toEqual(['Hi']));
    expect(await first.page.getByLabel('Title').inputValue()).toBe('Hi');
    for (const { blocked, problems } of [first, second])
      expect([blocked, problems]).toEqual([[], []]);
  },
);

browserTest('the hooks guide’s form saves its draft on blur', async () => {
  extractFiles('react-keys.md');
  const imports = "import { Summary } from './summary.tsx';";
  const script = await bundlePage(imports, "'/graphql'", '<Summary />');
  const { page, problems } = await openInBrowser(script);
  await page.getByRole('textbox').fill('A draft');
  expect(await storedValues('summary')).toEqual([]);
  await page.getByRole('textbox').blur();
  await eventually(async () => expect(await storedValues('summary')).toEqual(['A draft']));
  expect(problems).toEqual([]);
});

browserTest('the hooks guide’s list drops a task that is finished', async () => {
  extractFiles('react-keys.md');
  const { errors } = await send(
    edge,
    `mutation {
      createKeyspace(input: { name: "tasks", conflicts: MERGE }) { name }
      createIndex(keyspace: "tasks", input: { name: "byAssignee", fields: ["/assignee", "/status"] }) { name }
      put(keyspace: "tasks", key: "t1", value: { title: "Pack", assignee: "ada", status: "open" }) { writeId }
    }`,
  );
  expect(errors).toBeUndefined();
  const imports = "import { MyTasks } from './tasks.tsx';";
  const script = await bundlePage(imports, "'/graphql'", '<MyTasks me="ada" />');
  const { page, problems } = await openInBrowser(script);
  await page.getByRole('button', { name: 'Pack' }).click();
  await page.getByRole('button', { name: 'Pack' }).waitFor({ state: 'detached' });
  expect(problems).toEqual([]);
});

test('the React quick start shows the schema that "quorate init" creates', () => {
  extractFiles('react-quick-start.md');
  const starter = readFileSync(join(root, 'examples/starter/schema.graphql'), 'utf8');
  expect(starter).toContain(readExtracted('schema.graphql'));
});

browserTest('the React quick start’s lists and counts follow another window', async () => {
  extractFiles('react-quick-start.md');
  const { data } = await send(
    edge,
    `mutation {
      pushSchema(sdl: ${JSON.stringify(readExtracted('schema.graphql'))}) { __typename }
      createUserToken(claims: { sub: "ada" }) { token }
    }`,
  );
  const token = JSON.stringify(data.createUserToken.token);
  // Stands in for the output of graphql-codegen.
  writeFileSync(
    join(directory, 'api.generated.ts'),
    `import { gql } from '@apollo/client';
    export const UpNextDocument = gql(${JSON.stringify(readExtracted('up-next.graphql'))});`,
  );
  const define = { 'import.meta.env.VITE_DEV_TOKEN': token };
  const list = await openInBrowser(await bundle("import './main.tsx';", { define }));
  const upNext = await openInBrowser(
    await bundlePage(
      "import { UpNext } from './up-next.tsx';",
      `'/app/graphql', { credential: ${token} }`,
      '<UpNext ownerId="ada" />',
    ),
  );
  const add = async (title: string) => {
    await list.page.getByLabel('New item').fill(title);
    await list.page.getByRole('button', { name: 'Add' }).click();
  };

  await upNext.page.getByText('Up next (0)').waitFor();
  await add('Water the plants');
  await list.page.getByText('1 open').waitFor();
  await upNext.page.getByText('Water the plants').waitFor();
  await upNext.page.getByText('Up next (1)').waitFor();
  await list.page.getByRole('button', { name: 'Finish' }).click();
  await upNext.page.getByText('Up next (0)').waitFor();
  await list.page.getByRole('button', { name: 'Show done items' }).click();
  await list.page.getByText('1 done').waitFor();
  await add('');
  await list.page.getByText('Enter 1 to 200 characters.').waitFor();
  expect([list.problems, upNext.problems]).toEqual([[], []]);
});
