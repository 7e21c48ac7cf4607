/**
 * Decides which modules a test file gets its own copy of. All others load once per worker, so they are compiled and
 * optimized once. A copy is the module's URL with the number of the test file as its query.
 */
import { existsSync, readFileSync } from 'node:fs';
import { registerHooks, stripTypeScriptTypes } from 'node:module';
import { URL } from 'node:url';

const top = new URL('../../../', import.meta.url).href;
const seededFastCheck = new URL('seeded-fast-check.ts', import.meta.url).href;
const isIn = (url, ...folders) =>
  url.endsWith('.ts') && folders.some((folder) => url.startsWith(`${top}${folder}/`));

let file = { number: 0, ownsClient: false };

/** Starts a new set of copies, in which `@jest/globals` exports `globals`. */
export function startFile(testFile, globals) {
  // The client remembers the latest time that it has seen, so a fake time would outlive the file.
  const ownsClient = mentions(testFile, /\bjest\.useFakeTimers\b|from 'happy-dom'/);
  file = { number: file.number + 1, ownsClient };
  globalThis.jestGlobals = globals;
}

function isCopied(url) {
  if (isIn(url, 'packages/client/src', 'console/src')) return file.ownsClient;
  if (!isIn(url, 'test')) return false;
  if (file.ownsClient || !isIn(url, 'test/support', 'test/simulation')) return true;
  return mentions(url, /from '@jest\/globals'/);
}

/** Checks whether a test module, or a test module that it imports, matches a pattern. */
function mentions(start, pattern) {
  const urls = new Set([start]);
  for (const url of urls) {
    const { text, imports } = readModule(url);
    if (pattern.test(text)) return true;
    for (const imported of imports) urls.add(imported);
  }
  return false;
}

const readModule = memoize((url) => {
  const text = readFileSync(new URL(url), 'utf8');
  const imports = (text.match(/(?<=(?:from|import) ')\.[^']*(?=';$)/gm) ?? [])
    .map((specifier) => new URL(specifier, url).href)
    .filter((imported) => isIn(imported, 'test') && existsSync(new URL(imported)));
  return { text, imports };
});

/** Node's own cache would miss, because each copy has another URL. */
const withoutTypes = memoize((url) => stripTypeScriptTypes(readModule(url).text));

function memoize(compute) {
  const results = new Map();
  return (key) => results.get(key) ?? results.set(key, compute(key)).get(key);
}

registerHooks({
  resolve(specifier, context, next) {
    if (specifier === '@jest/globals') {
      const names = Object.keys(globalThis.jestGlobals).join();
      const source = `export const { ${names} } = globalThis.jestGlobals; // ${file.number}`;
      return { url: `data:text/javascript,${source}`, shortCircuit: true };
    }
    const found = next(specifier === 'fast-check' ? seededFastCheck : specifier, context);
    return isCopied(found.url) ? { ...found, url: `${found.url}?${file.number}` } : found;
  },
  load(url, context, next) {
    const [original] = /^file:.*\.ts(?=\?\d+$)/.exec(url) ?? [];
    if (original === undefined) return next(url, context);
    return { format: 'module', source: withoutTypes(original), shortCircuit: true };
  },
});
