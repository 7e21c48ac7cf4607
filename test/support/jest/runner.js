/**
 * A Jest `testRunner` that runs jest-circus on Node's own module loader. Jest's sandbox loads and compiles every module
 * again for each test file, which takes as long as the tests do. Here, the files of one worker share their globals and
 * most modules (see modules.js).
 */
import { createRequire, enableCompileCache, flushCompileCache } from 'node:module';
import process from 'node:process';
import { setImmediate } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { compileCache } from './compile-cache.js';
import { startFile } from './modules.js';
import { sharedServerUrls } from './shared-servers.js';

const require = createRequire(import.meta.url);
const runCircus = require('jest-circus/runner').default;
const { ModernFakeTimers } = require('@jest/fake-timers');

enableCompileCache(compileCache);

export default async function run(globalConfig, config, { moduleMocker }, _runtime, path, send) {
  const jest = createJestObject(moduleMocker, config);
  const runtime = {
    requireInternalModule: loadCircus,
    requireModule: require,
    setGlobalsForRuntime: (globals) => startFile(pathToFileURL(path).href, { ...globals, jest }),
    unstable_shouldLoadAsEsm: () => true,
    unstable_importModule: (file) => import(pathToFileURL(file).href),
    enterTestCode: () => undefined,
    leaveTestCode: () => undefined,
  };
  const restoreGlobals = saveGlobals();
  Object.assign(globalThis, { sharedServerUrls, isThroughYoga: config.globals.isThroughYoga });
  try {
    return await runCircus(globalConfig, config, { global: globalThis }, runtime, path, send);
  } finally {
    jest.useRealTimers();
    jest.restoreAllMocks();
    // React may have scheduled a last task, which reads `window`.
    await setImmediate();
    restoreGlobals();
    // Other workers and child processes can then reuse what this file compiled.
    flushCompileCache();
  }
}

/** Adds fake timers to the mock functions. */
function createJestObject(jest, config) {
  // Given the real global object, the library would also replace the timers that Node itself uses.
  const global = new Proxy(globalThis, { get: (_, name) => globalThis[name], set: setGlobal });
  const timers = new ModernFakeTimers({ global, config });
  for (const name of Object.getOwnPropertyNames(ModernFakeTimers.prototype))
    if (name !== 'constructor') jest[name] = timers[name].bind(timers);
  // Node's streams, and so the worker's own output, depend on `nextTick`.
  jest.useFakeTimers = ({ doNotFake = [], ...options } = {}) =>
    timers.useFakeTimers({ ...options, doNotFake: [...doNotFake, 'nextTick'] });
  return jest;
}

const setGlobal = (_, name, value) => Reflect.set(globalThis, name, value);

/** Returns a function that undoes what tests commonly change. */
function saveGlobals() {
  const [env, { random }, { fetch, WebSocket }] = [{ ...process.env }, Math, globalThis];
  return () => {
    Math.random = random;
    Object.assign(globalThis, { fetch, WebSocket });
    for (const name of ['window', 'document']) Reflect.deleteProperty(globalThis, name);
    for (const name of Object.keys(process.env))
      if (!(name in env)) Reflect.deleteProperty(process.env, name);
    Object.assign(process.env, env);
  };
}

/** Circus keeps a file's tests and event handlers in globals, which loading it again resets. */
function loadCircus(file) {
  Reflect.deleteProperty(require.cache, file);
  globalThis[Symbol.for('EVENT_HANDLERS')] = undefined;
  return require(file);
}
