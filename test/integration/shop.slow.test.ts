import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { axeViolations, hasBrowser, launchBrowser } from '../support/browser.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { runProgram, type RunningProgram } from '../support/process.ts';
import { Quorate, type ServedGateway } from '../support/quorate.ts';
import { eventually } from '../support/store.ts';

const sources = new URL('../../examples/shop/src/', import.meta.url);
const code = readdirSync(sources)
  .filter((name) => name.endsWith('.tsx'))
  .map((name) => readFileSync(new URL(name, sources), 'utf8'))
  .join('\n');

/** Words that indicate manual merging, context passing, resuming or retrying. */
const glue =
  /\b(siblings|context|revision|cursor|after|idempotencyKey|gql|subscribe|refetch|cache|retry)\b/i;
const linesOfGlue = (text: string): string[] => text.split('\n').filter((line) => glue.test(line));

test('the example needs no merge, context or retry code (control: the Apollo example does)', () => {
  expect(linesOfGlue(code)).toEqual([]);
  const apolloExample = readFileSync(
    new URL('../../examples/apollo/main.ts', import.meta.url),
    'utf8',
  );
  expect(linesOfGlue(apolloExample).length).toBeGreaterThan(20);
});

const inBrowser = hasBrowser() ? describe : describe.skip;
inBrowser('examples/shop in two windows, each with its gateway', () => {
  let cluster: TestCluster;
  let quorate: Quorate;
  let gateways: ServedGateway[];
  let browser: Browser;
  let server: RunningProgram;
  /** The page's origin for each gateway. */
  let origins: string[];

  const serve = (port = 0): Promise<ServedGateway> =>
    quorate.serve(
      quorate.configure(`${port}.json`, {
        replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
        signingKeys: ['a signing key for tests, long enough'],
        listen: { port, host: '127.0.0.1' },
        auth: { anonymousTenant: 'demo' },
      }),
    );

  beforeAll(async () => {
    quorate = new Quorate();
    cluster = await startTestCluster();
    gateways = [await serve(), await serve()];
    server = runProgram(
      'test/support/serve-example.ts',
      ['shop', join(quorate.directory, 'shop'), ...gateways.map(({ origin }) => origin)],
      { VITE_GATEWAY: gateways[1]!.url },
    );
    const env = { VITE_GATEWAY: gateways[0]!.url };
    const setup = runProgram('examples/shop/setup.ts', [], env);
    expect([await setup.ended, setup.output()]).toEqual([0, '']);
    browser = await launchBrowser();
    const [, addresses = ''] = await server.waitForOutput(/serving (.+) \n/);
    origins = addresses.split(' ');
  }, 120_000);
  afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));
  afterAll(async () => {
    await browser?.close();
    server?.child.kill();
    await quorate.close();
    await cluster.stop();
  });

  /** Opens an isolated window that can only reach the page's origin, and signs a user in. */
  async function open(origin: string, name: string, options: BrowserContextOptions = {}) {
    const viewport = { width: 1400, height: 1000 };
    const context = await browser.newContext({ viewport, ...options });
    const page = await context.newPage();
    const problems: string[] = [];
    page.on('pageerror', (error) => problems.push(error.message));
    const isElsewhere = (url: URL): boolean => url.origin !== origin;
    await page.route(isElsewhere, (route) => {
      problems.push(`asked for ${route.request().url()}`);
      return route.abort();
    });
    page.on('request', (request) => {
      const { authorization = '' } = request.headers();
      const claims = Buffer.from(authorization.split('.')[1] ?? '', 'base64url').toString();
      if (request.url().endsWith('/graphql') && !claims.includes('"sub"'))
        problems.push(`sent without a user's token: ${request.postData()}`);
    });
    await page.goto(`${origin}/`);
    await press(page, `Sign in as ${name}`);
    return { page, problems };
  }

  /** Opens Ben's supper for him, and for Ada as his guest. */
  async function openAsTeam() {
    const [host, guest] = await Promise.all([open(origins[0]!, 'Ben'), open(origins[1]!, 'Ada')]);
    const toggle = host.page.getByRole('button', { name: /^(Invite|Remove) Ada/, disabled: false });
    if ((await toggle.innerText()) === 'Invite') await toggle.click();
    await press(guest.page, 'Ben’s supper');
    await host.page.getByText('Ada is here').waitFor();
    return [host, guest] as const;
  }

  test('no edit is lost while one gateway is killed and comes back, and one window is offline', async () => {
    const windows = await openAsTeam();
    const [one, two] = windows.map(({ page }) => page) as [Page, Page];
    await add(one, 'Bread', 'Cheese');
    await two.getByRole('checkbox', { name: 'Cheese' }).waitFor();

    gateways[0]!.program.child.kill('SIGKILL');
    await gateways[0]!.program.ended;
    await add(one, 'Dill');
    await one.getByRole('checkbox', { name: 'Cheese' }).check();
    await like(one, 3);
    await add(two, 'Eggs');
    await like(two, 2);
    await one.getByText(/^Offline. 5 changes are saved on this device/).waitFor();
    gateways[0] = await serve(Number(new URL(gateways[0]!.origin).port));
    expect((await settled(one, two)).likes).toContain('Lasagne 5');

    await two.context().setOffline(true);
    await two.getByRole('button', { name: 'Remove Bread' }).click();
    await add(two, 'Figs');
    await like(two, 1);
    await two.getByText(/^Offline. 3 changes are saved on this device/).waitFor();
    expect(await two.getByRole('button', { name: 'Seat 1' }).isDisabled()).toBe(true);
    await add(one, 'Grapes');
    await one
      .getByRole('listitem')
      .filter({ hasText: 'Eggs' })
      .getByLabel('Increase quantity')
      .click();
    await like(one, 1);
    await two.context().setOffline(false);
    // Each window has one like that the other lacks, so they may briefly agree on six before both show seven.
    const all = {
      items: ['Dill − 1 + ×', 'Eggs − 2 + ×', 'Figs − 1 + ×', 'Grapes − 1 + ×', 'Cheese − 1 + ×'],
      likes: ['Lasagne 7', 'Mushroom risotto 0', 'Fish tacos 0', 'Lentil dal 0'],
    };
    await eventually(async () => expect(await settled(one, two)).toEqual(all), 30_000);
    for (const { problems } of windows) expect(problems).toEqual([]);
  }, 120_000);

  test('it works by keyboard, fits a phone and has no axe violations', async () => {
    const narrow = { viewport: { width: 390, height: 844 }, colorScheme: 'dark' } as const;
    const { page, problems } = await open(origins[1]!, 'Ada', narrow);
    const enabled = page.locator(':enabled');
    const seat = page.getByRole('button', { name: /^Seat 1, free/ }).and(enabled);
    // The subscription shows the seat as taken before the write's response arrives.
    const { promise: released, resolve: release } = Promise.withResolvers();
    await page.route('**/graphql', async (route) => {
      if (!route.request().postData()?.includes('compareAndSet')) return route.fallback();
      const response = await route.fetch();
      await released;
      return route.fulfill({ response });
    });
    await seat.press('Enter');
    await page.getByRole('button', { name: 'Seat 1, yours: release it' }).and(enabled).waitFor();
    await page.keyboard.press('Enter');
    await seat.waitFor();
    release(undefined);
    await page.getByRole('button', { name: 'Show more', exact: true }).press('Enter');
    const products = page.locator('.products li');
    await products.nth(23).waitFor();
    await products.first().getByRole('button').press('Enter');
    const juice = page.getByRole('checkbox', { name: 'Apple juice' });
    await juice.press('Space');
    expect(await juice.isChecked()).toBe(true);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
    expect(await axeViolations(page)).toEqual([]);
    await page.setViewportSize({ width: 1400, height: 1000 });
    await page.emulateMedia({ colorScheme: 'light' });
    expect(await axeViolations(page)).toEqual([]);
    expect(problems).toEqual([]);
  });

  /** Removes Ada from Ben's supper and invites her again, while her page stays open. */
  async function removeAndInvite(host: Page, guest: Page, item: string) {
    await add(host, item);
    await like(host, 1);
    const before = await settled(host, guest);
    expect(before.items).toContain(`${item} − 1 + ×`);

    await press(host, 'Remove Ada');
    await guest.getByText('You are not on Ben’s guest list.').waitFor();
    await eventually(async () => {
      expect(await guest.locator('.items li, .table .avatar, header li').count()).toBe(0);
      expect((await settled(guest)).likes).toContain('Lasagne 0');
    }, 30_000);
    await add(host, `More ${item}`);
    expect((await settled(host)).items).toHaveLength(before.items.length + 1);
    expect(await guest.content()).not.toContain(item);

    await press(host, 'Invite Ada');
    expect((await settled(host, guest)).items).toHaveLength(before.items.length + 1);
    await guest.getByText('Ben is here').waitFor();
    await add(guest, `Even more ${item}`);
    await host.getByRole('checkbox', { name: `Even more ${item}` }).waitFor();
  }

  test("a guest's page empties when the host removes her, and fills when he invites her again", async () => {
    const [host, guest] = await openAsTeam();
    await press(host.page, 'Seat 1, free');
    await guest.page.getByRole('button', { name: 'Seat 1, Ben' }).waitFor();
    await guest.page.getByLabel('Private notes').fill('Bring flowers');
    await removeAndInvite(host.page, guest.page, 'Quince');
    await guest.page.getByRole('button', { name: 'Seat 1, Ben' }).waitFor();
    expect(await guest.page.getByLabel('Private notes').inputValue()).toBe('Bring flowers');
    expect(await host.page.getByLabel('Private notes').inputValue()).toBe('');
    expect([...host.problems, ...guest.problems]).toEqual([]);
  }, 120_000);

  test('an offline edit by a removed guest is reported, and leaves nothing in her browser', async () => {
    const [{ page: host }, { page: guest }] = await openAsTeam();
    await add(host, 'Saffron');
    await settled(host, guest);
    await guest.context().setOffline(true);
    await add(guest, 'Truffles');
    await eventually(async () => expect(await storedIn(guest)).toContain('Saffron'));
    // A second window of hers shows when her gateway has noticed.
    const { page: witness } = await open(origins[1]!, 'Ada');
    await press(witness, 'Ben’s supper');
    await press(host, 'Remove Ada');
    await witness.getByText('You are not on Ben’s guest list.').waitFor();
    await guest.context().setOffline(false);
    await guest.getByText('Some of your changes were not saved').waitFor();
    await eventually(async () => {
      expect((await guest.content()) + (await storedIn(guest))).not.toMatch(/Saffron|Truffles/);
    }, 30_000);
    expect(await host.content()).not.toContain('Truffles');
  }, 120_000);

  test("the next user of a window sees nothing of the previous user's", async () => {
    const { page, problems } = await open(origins[1]!, 'Ben');
    const notes = page.getByLabel('Private notes').and(page.locator(':enabled'));
    await notes.fill('A surprise for Ada');
    await eventually(async () => expect(await storedIn(page)).not.toContain('surprise'));
    await press(page, 'Sign out Ben');
    expect(await axeViolations(page)).toEqual([]);
    await press(page, 'Sign in as Ada');
    expect(await notes.inputValue()).not.toContain('surprise');
    await press(page, 'Sign out Ada');
    await press(page, 'Sign in as Ben');
    await eventually(async () => expect(await notes.inputValue()).toBe('A surprise for Ada'));
    expect(problems).toEqual([]);
  });

  test('the page also empties and fills over a slow network, with one replica killed', async () => {
    const [host, guest] = await openAsTeam();
    const devTools = await guest.page.context().newCDPSession(guest.page);
    await devTools.send('Network.enable');
    const slow = { latency: 400, downloadThroughput: 100_000, uploadThroughput: 100_000 };
    await devTools.send('Network.emulateNetworkConditions', { offline: false, ...slow });
    await cluster.kill(cluster.replicas[0]!.id);
    await removeAndInvite(host.page, guest.page, 'Rhubarb');
    expect([...host.problems, ...guest.problems]).toEqual([]);
  }, 120_000);
});

function press(page: Page, name: string): Promise<void> {
  return page.getByRole('button', { name }).click();
}

/** Returns everything in the page's Web Storage and IndexedDB. */
async function storedIn(page: Page): Promise<string> {
  const session = await page.evaluate(() => JSON.stringify(sessionStorage));
  return session + JSON.stringify(await page.context().storageState({ indexedDB: true }));
}

async function add(page: Page, ...names: string[]): Promise<void> {
  for (const name of names) {
    await page.getByLabel('New item').fill(name);
    await page.keyboard.press('Enter');
    await page.getByRole('checkbox', { name, exact: true }).waitFor();
  }
}

async function like(page: Page, times: number): Promise<void> {
  for (let nth = 0; nth < times; nth++)
    await page.getByRole('button', { name: 'Like Lasagne' }).click();
}

/** Returns the windows' contents once they match and no writes are pending. */
async function settled(...pages: Page[]): Promise<Record<'items' | 'likes', string[]>> {
  const rows = async (page: Page, list: string): Promise<string[]> =>
    (await page.locator(`${list} li`).allInnerTexts()).map((text) => text.replace(/\s+/g, ' '));
  const shown = async (page: Page) => ({
    waiting: await page.locator('.connection').innerText(),
    items: await rows(page, '.items'),
    likes: await rows(page, '.dishes'),
  });
  let all: Awaited<ReturnType<typeof shown>>[] = [];
  await eventually(async () => {
    all = await Promise.all(pages.map(shown));
    for (const one of all) expect(one).toEqual({ ...all[0]!, waiting: '' });
  }, 30_000);
  const { items, likes } = all[0]!;
  return { items, likes };
}
