import { runInContext } from 'node:vm';
import { TestEnvironment } from 'jest-environment-node';
import { sharedServerUrls } from './shared-servers.js';

const builtIns =
  'Array BigInt Boolean Error JSON Map Math Number Object Promise Set String Symbol WeakMap'.split(
    ' ',
  );

/**
 * Jest's Node environment with built-in globals bound once. The sandbox intercepts every global
 * lookup, which slows down the simulator and the property tests.
 */
export default class QuickEnvironment extends TestEnvironment {
  /** @override */
  async setup() {
    await super.setup();
    this.global.sharedServerUrls = sharedServerUrls;
    if (this.context) runInContext(`const { ${builtIns.join()} } = globalThis;`, this.context);
  }
}
