import process from 'node:process';
import { throughYogaFiles } from './test/support/jest/suites.js';

const hasSlowTests = ['slow', 'full'].includes(process.env.QUORATE_TEST_SUITE);

/** Tests run as ES modules. Node strips their types without checking them. */
const project = {
  testMatch: ['<rootDir>/test/**/*.test.ts'],
  transform: {},
  setupFilesAfterEnv: ['<rootDir>/test/support/jest/seed-randomness.ts'],
  testRunner: '<rootDir>/test/support/jest/runner.js',
  testEnvironment: '<rootDir>/test/support/jest/environment.js',
  modulePathIgnorePatterns: ['<rootDir>/dist/', '<rootDir>/.quorate/'],
};

const throughYoga = {
  ...project,
  displayName: 'through Yoga',
  testMatch: throughYogaFiles.map((name) => `<rootDir>/test/${name}.test.ts`),
  globals: { isThroughYoga: true },
};

/** @type {import('jest').Config} */
export default {
  projects: [project, throughYoga],
  reporters: ['default', '<rootDir>/test/support/jest/print-seed.js'],
  // Starting real databases and browsers is slow on a small machine.
  testTimeout: hasSlowTests ? 180_000 : 60_000,
  // Tests spend some of their time waiting, so three workers keep two cores busy. With four, browsers and gateways stall
  // for seconds and miss real timeouts. The V8 flags in `npm test` make each worker spend less time on garbage collection.
  maxWorkers: 3,
  // A large worker on a busy machine needs more than the default 500 ms to exit.
  workerGracefulExitTimeout: 10_000,
  // The shared Postgres servers take a few seconds to stop after the last test.
  openHandlesTimeout: 10_000,
  testSequencer: '<rootDir>/test/support/jest/sequencer.js',
};
