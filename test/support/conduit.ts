/** Drives examples/conduit in Chromium. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from '@jest/globals';
import { launchBrowser } from './browser.ts';
import { runProgram } from './process.ts';
import { eventually } from './store.ts';

const waitMs = 45_000;

export const inProject = (name) => fileURLToPath(new URL(`../../${name}`, import.meta.url));
export const conduit = inProject('examples/conduit');
export const until = (check) => eventually(check, waitMs);

/** Builds the example, and opens a page for each gateway. `received` has everything that each page was sent. */
export async function openConduit(directory, gateways, tokenIssuer) {
  const args = ['conduit', join(directory, 'conduit'), ...gateways];
  const server = runProgram('test/support/serve-example.ts', args, { QUORATE_URL: tokenIssuer });
  const browser = await launchBrowser();
  const [, origins] = await server.waitForOutput(/serving (.+) \n/, 120_000);
  const site = { pages: [], received: [], problems: [] };
  for (const origin of origins.split(' ')) {
    const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
    const received = [];
    page.setDefaultTimeout(waitMs);
    page.on('pageerror', (error) => site.problems.push(error.message));
    page.on('websocket', (socket) =>
      socket.on('framereceived', ({ payload }) => received.push(payload)),
    );
    page.on('response', async (response) => {
      if (response.url().endsWith('/graphql')) received.push(await response.text().catch(() => ''));
    });
    await page.goto(origin);
    site.pages.push(page);
    site.received.push(received);
  }
  const close = async () => {
    await browser.close();
    server.child.kill();
  };
  return { ...site, close };
}

/** Clicks the first link or button with this name. */
export function click(page, name) {
  const withRole = (role) => page.getByRole(role, { name, exact: true });
  return withRole('link').or(withRole('button')).first().click();
}

/** Fills inputs by their labels, and submits their form. */
export async function fill(page, values, button) {
  for (const [label, text] of Object.entries(values))
    await page.getByLabel(label, { exact: true }).fill(text);
  await page.getByRole('button', { name: button, exact: true }).click();
}

export const texts = async (page, selector) =>
  (await page.locator(selector).allTextContents()).map((text) => text.trim());

/** Waits until the elements that match a CSS selector have these texts. */
export const shows = (page, selector, expected) =>
  until(async () => expect(await texts(page, selector)).toEqual(expected));
