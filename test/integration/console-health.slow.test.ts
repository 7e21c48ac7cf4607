import { afterAll, beforeAll, expect } from '@jest/globals';
import type { Browser, Page } from 'playwright-core';
import { updateConsole } from '../../console/build.js';
import { pauseWrites } from '../../src/replication/replica/postgres/pause.ts';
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
import { eventually } from '../support/store.ts';

let edge: RealEdge;
let browser: Browser | undefined;
beforeAll(async () => {
  if (!hasBrowser()) return;
  await updateConsole();
  [edge, browser] = await Promise.all([startRealEdge(), launchBrowser()]);
});
afterAll(async () => {
  await browser?.close();
  await edge?.close();
});

const get = (level: string) =>
  send(edge, `{ get(keyspace: "demo", key: "k", consistency: ${level}) { session } }`);
const put = (level: string) =>
  send(
    edge,
    `mutation { put(keyspace: "demo", key: "k", value: 1, consistency: ${level}) { writeId } }`,
  );

async function open(path: string) {
  const { page, blocked, problems } = await openPage(browser!, edge);
  await page.goto(`${edge.origin}/console#/${path}`);
  const close = async (): Promise<void> => {
    expect([blocked, problems]).toEqual([[], []]);
    await page.close();
  };
  return { page, close };
}

/** Checks accessibility and overflow on a wide light screen and a narrow dark one. Set SCREENSHOTS to a folder to save both. */
async function checkLayout(page: Page, name: string): Promise<void> {
  const folder = process.env['SCREENSHOTS'];
  for (const [width, colorScheme] of [
    [390, 'dark'],
    [1400, 'light'],
  ] as const) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
    if (folder) await page.screenshot({ path: `${folder}/${name}-${width}.png`, fullPage: true });
    expect([name, width, await axeViolations(page), await overflowPixels(page)]).toEqual([
      name,
      width,
      [],
      0,
    ]);
  }
}

const heading = (page: Page, name: string) => page.getByRole('heading', { name }).waitFor();
const levelRow = (page: Page, name: string) =>
  page.getByRole('row', { name, exact: true }).waitFor();

browserTest(
  "an idle gateway shows no charts, and the console's polling does not fill them",
  async () => {
    const { page, close } = await open('cluster');
    await heading(page, 'All 3 replicas are responding');
    await page.getByText('If any replica stopped, reads and writes at ALL would fail.').waitFor();
    await page.getByText(/has received no reads or writes/).waitFor();
    expect(await page.locator('.plot').count()).toBe(0);
    await checkLayout(page, 'idle');
    for (const level of ['ONE', 'QUORUM', 'ALL', 'LINEARIZABLE'])
      await put(level).then(() => get(level));
    await page.getByText(/received 8 data requests/).waitFor();
    await page.getByRole('img', { name: /^Latency in the last \d+ minutes/ }).waitFor();
    await page.getByText('No errors').waitFor();
    await close();
  },
);

browserTest('the Levels page lists the levels that were used', async () => {
  const { page, close } = await open('levels/demo');
  await page.getByRole('row', { name: /^LINEARIZABLE Write 1 / }).waitFor();
  await checkLayout(page, 'levels');
  await page.goto(`${edge.origin}/console#/levels/profiles`);
  await heading(page, 'No recent requests');
  await checkLayout(page, 'levels-empty');
  await close();
});

browserTest('the page works with a gateway that has no verdict and no history', async () => {
  const { page, close } = await open('levels');
  // Renaming the fields makes this gateway reject them as an older one would.
  await page.route('**/graphql', (route) =>
    route.continue({
      postData: route
        .request()
        .postData()!
        .replace(/\b(health|activity) \{/, '$1Missing {'),
    }),
  );
  await page.goto(`${edge.origin}/console#/cluster`);
  await page.getByText(/^Upgrade this gateway to see which/).waitFor();
  await page.getByText(/^Upgrade this gateway to see its/).waitFor();
  await heading(page, 'All 3 replicas are responding');
  await page.getByRole('row', { name: /^replica-3 Up/ }).waitFor();
  await close();
});

/** Needs one replica to be down. */
async function expectFailedWriteWithoutReceipt(): Promise<void> {
  const { page, close } = await open('write/demo/other');
  await page.getByLabel('Value (JSON)').fill('1');
  await page.getByRole('button', { name: 'Write' }).click();
  await heading(page, 'Saved other');
  await page.getByLabel('Consistency level').selectOption('ALL');
  await page.getByRole('button', { name: 'Write' }).click();
  await page.getByRole('alert').getByText('Nothing was written.').waitFor();
  expect(await page.getByRole('heading', { name: 'Saved other' }).count()).toBe(0);
  await close();
}

browserTest('a link to an unknown keyspace does not open another one', async () => {
  for (const name of ['write', 'keys', 'conflicts']) {
    const { page, close } = await open(`${name}/missing/k`);
    await page.getByText('This keyspace does not exist.').waitFor();
    expect(await page.locator('main button').count()).toBe(0);
    await close();
  }
});

browserTest(
  'the verdict, the errors and a receipt follow replicas that are killed and restarted',
  async () => {
    const { page, close } = await open('cluster');
    await levelRow(page, 'ALL All keys All keys');
    await edge.cluster.kill('replica-2');
    await heading(page, 'replica-2 is not responding');
    await levelRow(page, 'ALL No keys No keys');
    await levelRow(page, 'QUORUM All keys All keys');
    await page
      .getByText('quorate topology plan --replace replica-2=NEW_ID --accept-loss')
      .waitFor();
    expect([(await get('ALL')).code, (await get('QUORUM')).code]).toEqual([
      'QUORUM_UNAVAILABLE',
      undefined,
    ]);

    const key = await open('keys/demo/k');
    const outcome = key.page.locator('.receipt li', { hasText: 'replica-2' });
    await outcome.getByText('unreachable').waitFor({ state: 'attached' });
    await key.close();
    const errors = page.getByRole('img', { name: /^Errors / });
    await eventually(async () =>
      expect(await errors.getAttribute('aria-label')).toContain(' Server: at most 0.2.'),
    );
    await checkLayout(page, 'degraded');
    await expectFailedWriteWithoutReceipt();

    await edge.cluster.kill('replica-3');
    await page.reload();
    await heading(page, 'replica-2 and replica-3 are not responding');
    await levelRow(page, 'QUORUM No keys No keys');
    await levelRow(page, 'ONE All keys All keys');
    await checkLayout(page, 'unavailable');
    const data = await open('data/demo');
    await data.page.getByText(/^The other keyspaces cannot be listed/).waitFor();
    await data.page.getByLabel('Consistency level').selectOption('ONE');
    await data.page.getByRole('link', { name: 'k', exact: true }).waitFor();
    await checkLayout(data.page, 'data-without-majority');

    await Promise.all(['replica-2', 'replica-3'].map((id) => edge.cluster.restart(id)));
    await heading(page, 'All 3 replicas are responding');
    await levelRow(page, 'ALL All keys All keys');
    await data.page.getByText(/^The other keyspaces/).waitFor({ state: 'detached' });
    await data.close();
    await close();
  },
  120_000,
);

browserTest('the verdict shows a pause before any write has failed', async () => {
  await eventually(async () => expect((await put('ALL')).code).toBeUndefined());
  for (const { url } of edge.cluster.replicas) await pauseWrites(url, 30_000);
  const { page, close } = await open('cluster');
  await heading(page, 'All 3 replicas are paused');
  await levelRow(page, 'ONE All keys No keys');
  await page.getByText('quorate resume --config FILE').waitFor();
  expect([(await get('QUORUM')).code, (await put('ONE')).code]).toEqual([
    undefined,
    'QUORUM_UNAVAILABLE',
  ]);
  await close();
});
