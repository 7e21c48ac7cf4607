import { afterAll, beforeAll, expect } from '@jest/globals';
import type { Browser, Page } from 'playwright-core';
import { browserTest, hasBrowser, launchBrowser } from '../support/browser.ts';
import { send, startMemoryEdge, type MemoryEdge } from '../support/edge.ts';
import { altair, openExplorer, playground } from '../support/explorers.ts';
import { until } from '../support/socket.ts';
import { waitTimeoutMs } from '../support/timeouts.ts';

let edge: MemoryEdge;
let browser: Browser | undefined;
beforeAll(async () => {
  edge = await startMemoryEdge();
  if (hasBrowser()) browser = await launchBrowser();
});
afterAll(async () => {
  await browser?.close();
  await edge.close();
});

/** Each GraphQL IDE is served from localhost, as a developer would run it. */
const explorers = [
  {
    name: 'GraphQL Playground',
    files: playground,
    editor: '.CodeMirror',
    documented: 'compareAndSet',
  },
  // Altair's first editor is the URL field.
  { name: 'Altair', files: altair, editor: '.cm-content >> nth=1', documented: '@consistency' },
];

browserTest.each(explorers)(
  '$name, with default settings, can query, show docs and subscribe',
  async ({ name, files, editor, documented }) => {
    const { page, close } = await openExplorer(browser!, edge, files(edge));
    const run = async (text: string): Promise<void> => {
      await page.locator(editor).first().click();
      await page.keyboard.press('Control+A');
      await page.keyboard.insertText(text);
      await page.keyboard.press('Control+Enter');
    };
    const shot = process.env['SCREENSHOTS'];
    const show = async (step: string): Promise<void> => {
      if (shot) await page.screenshot({ path: `${shot}/${name}-${step}.png` });
    };

    await run('{ keyspaces { name conflicts } }');
    await shows(page, 'SIBLINGS').finally(() => show('query'));
    const docs = page.getByText('Docs', { exact: true }).first();
    await docs.click();
    await shows(page, documented).finally(() => show('docs'));
    await docs.click();
    const before = edge.memory.listeners();
    await run(
      'subscription { changes(keyspace: "demo") { ... on EntryChanged { entry { key current { value } } } } }',
    );
    await until(() => edge.memory.listeners() > before).finally(() => show('subscribing'));
    const key = `seen by ${name}`;
    const put = 'mutation($k: String!) { put(keyspace: "demo", key: $k, value: 42) { writeId } }';
    await send(edge, put, { variables: { k: key } });
    await shows(page, key, '42').finally(() => show('live'));
    await close();
    await until(() => edge.memory.listeners() === before);
    expect(edge.memory.listeners()).toBe(before);
  },
  180_000,
);

/** Waits until the page contains all of `texts`. */
async function shows(page: Page, ...texts: readonly string[]): Promise<void> {
  let shown = '';
  for (let tries = 0; tries < waitTimeoutMs / 100; tries++) {
    shown = (await page.locator('body').innerText()).replaceAll('\u00a0', ' ');
    if (texts.every((text) => shown.includes(text))) return;
    await page.waitForTimeout(100);
  }
  throw new Error(`the page does not show ${texts.join(', ')}, but ${shown}`);
}
