/** Starts Chromium. Unlike browser.ts, this also loads outside Jest. */
import { existsSync } from 'node:fs';
import { chromium, type Browser } from 'playwright-core';

const named = process.env['CHROMIUM'];
// The headless shell comes first: a full browser also draws its own toolbars and menus for every page.
const programs = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome'];
const places = named ? [named] : programs.map((program) => `/usr/bin/${program}`);

export const chromiumPath = places.find((place) => existsSync(place));

const args = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-software-rasterizer',
  // A test's page closes before optimized code or parallel collections would repay their cost.
  '--js-flags=--no-maglev --no-turbofan --single-threaded-gc --min-semi-space-size=16',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--no-first-run',
];

export function launchBrowser(): Promise<Browser> {
  return chromium.launch({ ...(chromiumPath && { executablePath: chromiumPath }), args });
}
