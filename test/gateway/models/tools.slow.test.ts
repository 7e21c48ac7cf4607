import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { browserTest, launchBrowser, openPage } from '../../support/browser.ts';
import { send } from '../../support/edge.ts';
import { runText, waitForResult } from '../../support/graphiql.ts';
import { startRealEdge } from '../../support/real-edge.ts';

const top = fileURLToPath(new URL('../../../', import.meta.url));
const sdl = 'type Task @model { id: ID! title: String! status: Status } enum Status { OPEN DONE }';
const note = ' type Note @model { id: ID! text: String }';

let edge;
async function push(text) {
  const query = 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }';
  expect((await send(edge, query, { variables: { sdl: text } })).errors).toBeUndefined();
}
beforeAll(async () => {
  edge = await startRealEdge({}, { shared: true });
  await push(sdl);
});
afterAll(() => edge.close());

browserTest("GraphiQL documents the tenant's types and subscribes to them", async () => {
  const browser = await launchBrowser();
  try {
    const { page, blocked, problems } = await openPage(browser, edge);
    await page.goto(edge.url);
    await runText(
      page,
      'subscription { tasksChanged { __typename ... on TaskChanged { task { title } } } }',
    );
    await waitForResult(page, '"__typename": "FeedBookmark"');
    await send(edge, 'mutation { createTask(input: { title: "seen live" }) { id } }');
    await waitForResult(page, '"title": "seen live"');

    await page.getByRole('button', { name: 'Show Documentation Explorer' }).click();
    const explorer = page.locator('.graphiql-doc-explorer');
    await explorer.getByRole('link', { name: 'Task', exact: true }).click();
    await explorer.getByRole('link', { name: 'status', exact: true }).waitFor();
    expect({ blocked, problems }).toEqual({ blocked: [], problems: [] });
  } finally {
    await browser.close();
  }
});

browserTest(
  "GraphiQL at /app/graphql opens the models' tabs, and /graphql keeps its own",
  async () => {
    const browser = await launchBrowser();
    try {
      const { page, blocked, problems } = await openPage(browser, edge);
      const tab = (name) => page.getByRole('tab', { name });
      await page.goto(`${edge.origin}/app/graphql`);
      await tab('Tasks').waitFor();
      await runText(
        page,
        'mutation Mine { createTask(input: { title: "mine" }) { task { title } } }',
      );
      await waitForResult(page, '"title": "mine"');
      await page.waitForFunction(() => localStorage['app:graphiql:tabState']?.includes('Mine'));
      await push(sdl + note);
      await page.goto(`${edge.origin}/app/graphql`);
      for (const name of ['Tasks', 'Notes', 'Mine']) await tab(name).waitFor();
      await page.goto(edge.url);
      await tab('PutThenGet').waitFor();
      expect({ blocked, problems }).toEqual({ blocked: [], problems: [] });
    } finally {
      await browser.close();
    }
  },
);

test.each(['/graphql', '/app/graphql'])('graphql-codegen generates types from %s', async (path) => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-codegen-'));
  const [config, documents, output] = ['codegen.json', 'tasks.graphql', 'types.ts'].map((name) =>
    join(folder, name),
  );
  const generate = (fields) => {
    writeFileSync(documents, `query Tasks { tasks { nodes { ${fields} } } }`);
    const cli = join(top, 'node_modules/.bin/graphql-codegen');
    return promisify(execFile)(process.execPath, [cli, '--config', config], { cwd: top });
  };
  try {
    const generates = { [output]: { plugins: ['typescript-operations'] } };
    writeFileSync(config, JSON.stringify({ schema: edge.origin + path, documents, generates }));
    await generate('title status');
    const types = readFileSync(output, 'utf8');
    expect(types).toContain('export type TasksQuery');
    expect(types).toContain('title: string, status: Status | null');
    await expect(generate('owner')).rejects.toMatchObject({ code: 1 });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});

test('another gateway serves a new field immediately after the push', async () => {
  const other = await edge.another();
  const query = '{ task(id: "none") { note } }';
  expect((await send(other, query)).code).toBe('GRAPHQL_VALIDATION_FAILED');
  await push(sdl.replace('title', 'note: String title') + note);
  expect((await send(other, query)).data).toEqual({ task: null });
});
