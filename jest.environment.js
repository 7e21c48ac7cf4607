import { runInContext } from 'node:vm';
import { TestEnvironment } from 'jest-environment-node';
import { sharedServerUrls } from './test/support/jest/shared-servers.js';

const builtIns =
  'Array BigInt Boolean Error JSON Map Math Number Object Promise Set String Symbol WeakMap'.split(
    ' ',
  );

/**
 * Jest's environment for Node, with the built-in names bound once. In its sandbox each use of a global goes through
 * an interceptor, which makes the simulator and the laws slower.
 */
export default class QuickEnvironment extends TestEnvironment {
  /** @override */
  async setup() {
    await super.setup();
    this.global.sharedServerUrls = sharedServerUrls;
    if (this.context) runInContext(`const { ${builtIns.join()} } = globalThis;`, this.context);
  }
}
