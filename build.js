// Builds dist/. npm runs this as `prepare`, before packing and when installing from a git URL.
// `quorate init` passes an empty directory to build into, so that it does not disturb dist/.
import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, existsSync, readdirSync, rmSync, statSync } from 'node:fs';
import process from 'node:process';
import { URL, fileURLToPath, pathToFileURL } from 'node:url';
import { isOutdated } from './scripts/is-outdated.js';

const compiler = fileURLToPath(new URL('node_modules/@typescript/native/bin/tsc', import.meta.url));
const bundler = new URL('node_modules/esbuild', import.meta.url);
const { npm_command: command, npm_lifecycle_event: event } = process.env;
// `npx quorate` links the checkout into npm's cache, and start.js then runs its source.
if (event === 'prepare' && command === 'exec') process.exit(0);
// A checkout runs from source, except for the console, and may lack the compiler.
const [target] = process.argv.slice(2);
const isOnlyInstalled = event === 'prepare' && (command === 'ci' || !existsSync(compiler));
if (isOnlyInstalled && command !== 'pack' && command !== 'publish') {
  if (existsSync(bundler)) await buildConsole();
  process.exit(0);
}
if (!existsSync(compiler) || !existsSync(bundler)) {
  process.stderr.write(
    'quorate: TypeScript or esbuild is not installed: run "npm ci" without --omit=dev.\n',
  );
  process.exit(1);
}
const dist = target ? pathToFileURL(`${target}/`) : new URL('dist/', import.meta.url);
const main = new URL('main.js', dist);
// An install from a git URL runs `prepare` twice: after installing dependencies, and before packing.
if (event === 'prepare' && command === 'install' && isUpToDate()) process.exit(0);
// Keep dist/console, which a running gateway may be serving. Its build replaces files one by one.
for (const name of !target && existsSync(dist) ? readdirSync(dist) : [])
  if (name !== 'console') rmSync(new URL(name, dist), { recursive: true });
// CI has already type-checked committed code, so installs skip that step.
const unchecked = event === 'prepare' || target ? ['--noCheck'] : [];
// dist/apollo is a copy of the client. It is `quorate/apollo`, and `quorate init` packs it as `quorate-client`.
const status =
  compile('tsconfig.build.json', '.') || compile('packages/client/tsconfig.build.json', 'apollo');
if (status !== 0) process.exit(status);
cpSync(
  new URL('packages/client/package.json', import.meta.url),
  new URL('client-package.json', dist),
);
const builtConsole = new URL('dist/console', import.meta.url);
if (!target || !existsSync(builtConsole)) await buildConsole();
if (target) cpSync(builtConsole, new URL('console', dist), { recursive: true });
// Programs may run this file directly.
chmodSync(main, 0o755);
process.exit(0);

/** Returns the compiler's exit code. */
function compile(/** @type {string} */ project, /** @type {string} */ folder) {
  const outDir = fileURLToPath(new URL(folder, dist));
  const options = ['--project', project, '--outDir', outDir, ...unchecked];
  const { status } = spawnSync(process.execPath, [compiler, ...options], {
    cwd: fileURLToPath(new URL('.', import.meta.url)),
    stdio: 'inherit',
  });
  return status ?? 1;
}

/** Checks that the last build finished (its final step is the chmod) and no source file is newer. */
function isUpToDate() {
  const built = statSync(main, { throwIfNoEntry: false });
  return built !== undefined && (built.mode & 0o100) !== 0 && !isOutdated(main);
}

/** Imports the bundler lazily, because it may not be installed. */
async function buildConsole() {
  const console = await import('./console/build.js');
  await console.buildConsole();
}
