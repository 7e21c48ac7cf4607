import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { test } from '@jest/globals';
import type { run } from 'axe-core';
import type { Browser, Locator, Page } from 'playwright-core';
import { chromiumPath, launchBrowser } from './chromium.ts';
import type { Edge } from './edge.ts';

export { launchBrowser };

/** Whether browser tests can run. Use it to choose `describe.skip`, never to return early from a test. */
export function hasBrowser(): boolean {
  if (chromiumPath !== undefined) return true;
  process.stderr.write(
    'Chromium was not found, so browser tests are skipped. Install it or set CHROMIUM.\n',
  );
  return false;
}

/** `test` for a test that needs Chromium. Without Chromium, Jest reports the test as skipped. */
export const browserTest = hasBrowser() ? test : test.skip;

/**
 * Opens a page that can reach only the gateway; `blocked` lists other requests. The viewport is tall, because editors
 * render only visible lines. `ownScripts` bypasses the gateway's CSP to simulate a third-party page.
 */
export async function openPage(
  browser: Browser,
  edge: Edge,
  { ownScripts = false } = {},
): Promise<{ page: Page; blocked: string[]; problems: string[] }> {
  const page = await browser.newPage({
    viewport: { width: 1400, height: 1600 },
    bypassCSP: ownScripts,
  });
  const blocked: string[] = [];
  const problems: string[] = [];
  page.on('pageerror', (error) => problems.push(error.message));
  // Collect CSP violations.
  page.on('console', (message) => {
    if (message.text().includes('Content Security Policy')) problems.push(message.text());
  });
  // With a pattern instead of a function, the allowed requests do not wait for a handler.
  const elsewhere = new RegExp(`^(?!${edge.origin.replaceAll('.', '\\.')}/|data:|blob:)`);
  await page.route(elsewhere, (route) => {
    blocked.push(route.request().url());
    return route.abort();
  });
  return { page, blocked, problems };
}

/** Opens the console's menu if a narrow screen hides it, and returns the main navigation. */
export async function openMenu(page: Page): Promise<Locator> {
  await page.getByRole('link', { name: 'Quorate home' }).waitFor();
  const button = page.getByRole('button', { name: 'Menu', exact: true, expanded: false });
  if (await button.isVisible()) await button.click();
  return page.getByRole('navigation', { name: 'Main' });
}

/** Returns the page's horizontal overflow in pixels. */
export const overflowPixels = (page: Page): Promise<number> =>
  page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth);

/** Returns one line per axe violation, optionally checking only `rules`. */
export async function axeViolations(page: Page, rules?: readonly string[]): Promise<string[]> {
  const script = createRequire(import.meta.url).resolve('axe-core/axe.min.js');
  if (!(await page.evaluate(() => 'axe' in globalThis)))
    await page.evaluate(readFileSync(script, 'utf8'));
  return page.evaluate(async (runOnly) => {
    const { axe: checker } = globalThis as never as { axe: { run: typeof run } };
    // Every rule still runs on every element. This only keeps axe from describing the elements that pass.
    const { violations } = await checker.run(document, {
      resultTypes: ['violations'],
      selectors: false,
      ...(runOnly && { runOnly: [...runOnly] }),
    });
    return violations.flatMap(({ id, nodes }) =>
      nodes.map(({ html }) => `${id}: ${html.slice(0, 200)}`),
    );
  }, rules);
}
