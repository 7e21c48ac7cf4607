/**
 * A Jest `testRunner` that runs jest-circus on Node's own module loader. Jest's sandbox loads and compiles every module
 * again for each test file, which takes as long as the tests do. Here, the product and its packages load once per
 * worker, and only modules under test/ are evaluated again for each file.
 */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire, enableCompileCache, flushCompileCache, registerHooks } from 'node:module';
import process from 'node:process';
import { URL, pathToFileURL } from 'node:url';
import { compileCache } from './compile-cache.js';
import { sharedServerUrls } from './shared-servers.js';

const require = createRequire(import.meta.url);
const runCircus = require('jest-circus/runner').default;
const { ModuleMocker } = require('jest-mock');

const testFolder = new URL('../../', import.meta.url).href;
const seededFastCheck = `${testFolder}support/jest/seeded-fast-check.ts`;
const isTestModule = (url) => url.startsWith(testFolder) && url.endsWith('.ts');
let fileNumber = 0;

enableCompileCache(compileCache);
registerHooks({
  resolve(specifier, context, next) {
    if (specifier === '@jest/globals') {
      const names = Object.keys(globalThis.jestGlobals).join();
      const source = `export const { ${names} } = globalThis.jestGlobals; // ${fileNumber}`;
      return { url: `data:text/javascript,${source}`, shortCircuit: true };
    }
    const found = next(specifier === 'fast-check' ? seededFastCheck : specifier, context);
    return isTestModule(found.url) ? { ...found, url: `${found.url}?${fileNumber}` } : found;
  },
});

export default async function run(globalConfig, config, environment, runtime, path, send) {
  if (needsSandbox(pathToFileURL(path).href))
    return runCircus(globalConfig, config, environment, runtime, path, send);
  fileNumber += 1;
  const mocker = new ModuleMocker(globalThis);
  const nativeRuntime = {
    requireInternalModule: loadCircus,
    requireModule: require,
    setGlobalsForRuntime: (globals) => (globalThis.jestGlobals = { ...globals, jest: mocker }),
    unstable_shouldLoadAsEsm: () => true,
    unstable_importModule: (file) => import(pathToFileURL(file).href),
    enterTestCode: () => undefined,
    leaveTestCode: () => undefined,
  };
  const [env, { random }] = [{ ...process.env }, Math];
  Object.assign(globalThis, { sharedServerUrls, isThroughYoga: config.globals.isThroughYoga });
  try {
    return await runCircus(globalConfig, config, { global: globalThis }, nativeRuntime, path, send);
  } finally {
    mocker.restoreAllMocks();
    Math.random = random;
    for (const name of Object.keys(process.env))
      if (!(name in env)) Reflect.deleteProperty(process.env, name);
    Object.assign(process.env, env);
    // Other workers and child processes can then reuse what this file compiled.
    flushCompileCache();
  }
}

/** Fake timers, a DOM and second copies of a module would outlive the file that made them. */
const sandboxFeatures = /\bjest\.(useFakeTimers|isolateModules)\b|from 'happy-dom'/;
const relativeImports = /(?<=(?:from|import) ')\.[^']*(?=';$)/gm;

/** Checks whether a test file, or a test module that it imports, uses a feature of Jest's sandbox. */
function needsSandbox(testFile) {
  const modules = new Set([testFile]);
  for (const url of modules) {
    const text = readFileSync(new URL(url), 'utf8');
    if (sandboxFeatures.test(text)) return true;
    for (const specifier of text.match(relativeImports) ?? []) {
      const imported = new URL(specifier, url).href;
      if (isTestModule(imported) && existsSync(new URL(imported))) modules.add(imported);
    }
  }
  return false;
}

/** Circus keeps a file's tests and event handlers in globals, which loading it again resets. */
function loadCircus(file) {
  Reflect.deleteProperty(require.cache, file);
  globalThis[Symbol.for('EVENT_HANDLERS')] = undefined;
  return require(file);
}
