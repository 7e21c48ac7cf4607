import { ModuleMocker } from 'jest-mock';

/** An empty test environment. runner.js runs tests in the worker's own context, so Jest need not create one. */
export default class NoEnvironment {
  global = {};
  moduleMocker = new ModuleMocker(globalThis);
  getVmContext = () => null;
  setup = () => undefined;
  teardown = () => undefined;
}
