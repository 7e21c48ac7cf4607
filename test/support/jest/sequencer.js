import process from 'node:process';
import { longestFiles } from './suites.js';

/** @typedef {{ readonly path: string, readonly context?: { config: { globals: object } } }} Test */

const isSlow = (path) => path.endsWith('.slow.test.ts');
/** The other tests in test/tidy and test/docs only read the source and the manual. */
const isStatic = (path) => /\/test\/(tidy|docs)[/.]/.test(path) && !isSlow(path);

const suites = {
  fast: (test) => !suites.slow(test) && !suites.static(test),
  slow: ({ path, context }) => isSlow(path) || context?.config.globals.isThroughYoga === true,
  static: ({ path }) => isStatic(path),
  full: () => true,
};

/**
 * Selects the files of the suite that QUORATE_TEST_SUITE names, and starts the longest first. The default suite is
 * `fast`, or `full` when the command line names files: `npm test -- PATH` also runs a slow file.
 */
export default class SuiteSequencer {
  #includes;

  constructor({ globalConfig }) {
    const hasPaths = globalConfig.testPathPatterns.isSet();
    const suite = process.env.QUORATE_TEST_SUITE || (hasPaths ? 'full' : 'fast');
    if (!Object.hasOwn(suites, suite))
      throw new Error(`QUORATE_TEST_SUITE must be fast, slow, static or full; got "${suite}".`);
    this.#includes = suites[suite];
  }

  /** @param {readonly Test[]} tests */
  sort(tests) {
    return tests
      .filter((test) => this.#includes(test))
      .toSorted((a, b) => rank(a.path) - rank(b.path) || (a.path < b.path ? -1 : 1));
  }

  /** @param {readonly Test[]} tests */
  allFailedTests(tests) {
    return tests;
  }

  cacheResults() {
    // The order does not depend on earlier runs.
  }
}

function rank(path) {
  const index = longestFiles.findIndex((name) => path.endsWith(`/test/${name}.test.ts`));
  if (index >= 0) return index;
  return (
    longestFiles.length + (isSlow(path) ? 0 : 2) + (path.includes('/test/integration/') ? 0 : 1)
  );
}
