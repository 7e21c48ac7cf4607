/** Opens the console in tenants of its own for the tests of one file. */
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect } from '@jest/globals';
import { updateConsole } from '../../console/build.js';
import { axeViolations, hasBrowser, launchBrowser, openPage, overflowPixels } from './browser.ts';
import { runAt } from './command.ts';
import { send } from './edge.ts';
import { startRealEdge } from './real-edge.ts';

/** Starts a gateway and a browser. A page that reports an error, or asks another host, fails its test. */
export function setUpConsole({ shared = true } = {}) {
  let edge;
  let browser;
  let opened = [];
  let tenants = 0;
  beforeAll(async () => {
    await updateConsole();
    edge = await startRealEdge({}, { shared });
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

  async function run(query, options = {}) {
    const { data, errors } = await send(edge, query, options);
    expect(errors).toBeUndefined();
    return Object.values(data)[0];
  }

  async function open(path, secret) {
    const one = await openPage(browser, edge);
    opened.push(one);
    await one.page.setViewportSize({ width: 1400, height: 900 });
    if (secret)
      await one.page.addInitScript(
        (key) => sessionStorage.setItem('quorate.credential', key),
        secret,
      );
    await one.page.goto(`${edge.origin}/console#/${path}`);
    return one.page;
  }

  /** Creates an empty tenant, and returns helpers that act in it. */
  async function newTenant() {
    const name = `tenant-${++tenants}`;
    await run(`mutation { createTenant(input: { name: "${name}" }) { name } }`);
    const createKey = async (role) =>
      (await run(`mutation { createApiKey(tenant: "${name}", role: ${role}) { secret } }`)).secret;
    const secret = await createKey('ADMIN');
    const headers = { authorization: `Bearer ${secret}` };
    const runHere = (query, variables = {}) => run(query, { headers, variables });
    return {
      name,
      run: runHere,
      command: (args) => runAt(edge, args, { env: { QUORATE_API_KEY: secret } }),
      open: async (path, role = 'ADMIN') => open(path, await createKey(role)),
      create: (input) => runHere(`mutation { createKeyspace(input: { ${input} }) { id } }`),
      push: (sdl, force = false) =>
        runHere(`mutation ($sdl: String!) { pushSchema(sdl: $sdl, force: ${force}) { version } }`, {
          sdl,
        }),
    };
  }

  return { run, open, newTenant, cluster: () => edge.cluster };
}

export const button = (scope, name) => scope.getByRole('button', { name, exact: true });
export const click = (scope, name) => button(scope, name).click();
export const link = (scope, name) => scope.getByRole('link', { name, exact: true });
export const see = (scope, text) => scope.getByText(text).first().waitFor();
export const field = (page, label) => page.getByLabel(label, { exact: true });
export const hasFocus = (locator) =>
  locator.evaluate((element) => element === document.activeElement);

/** Checks a narrow dark and a wide light screen. Set SCREENSHOTS to a folder to save both. */
export async function expectAccessible(page, name) {
  const folder = process.env.SCREENSHOTS;
  for (const [width, colorScheme, rules] of [
    [390, 'dark', ['color-contrast']],
    [1400, 'light'],
  ]) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme });
    if (folder)
      await page.screenshot({ path: join(folder, `${name}-${width}.png`), fullPage: true });
    const found = [await axeViolations(page, rules), await overflowPixels(page)];
    expect([name, width, ...found]).toEqual([name, width, [], 0]);
  }
}
