#!/usr/bin/env node
// The `quorate` command. A checkout runs its source, and an installed package, which has none, runs dist/.
// This file is plain JavaScript, so that an older Node.js can print a clear error.
import { existsSync } from 'node:fs';
import module from 'node:module';
import process from 'node:process';
import { URL } from 'node:url';

const has = (/** @type {string} */ path) => existsSync(new URL(path, import.meta.url));

if (!has('src/main.ts')) await import('./dist/main.js');
else if (process.features.typescript) {
  // Without a cache, every command would strip the types of every module again.
  module.enableCompileCache();
  if (['dev', 'serve'].includes(process.argv[2] ?? '')) await updateConsole();
  await import('./src/main.ts');
} else {
  process.stderr.write(
    `quorate: Node.js 22.22 or newer is required; found ${process.versions.node}. Run "npm ci" without --omit=dev to install a supported version.\n`,
  );
  process.exitCode = 1;
}

/** Rebuilds the console if it is outdated. It is the only part that cannot run from source. */
async function updateConsole() {
  if (!has('node_modules/esbuild')) return;
  try {
    await (await import('./console/build.js')).updateConsole();
  } catch (error) {
    process.stderr.write(`quorate: Cannot rebuild the console, so it may be outdated. ${error}\n`);
  }
}
