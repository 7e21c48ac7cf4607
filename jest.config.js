/**
 * Tests are TypeScript modules, run as they are: swc strips the types, `tsc --noEmit` checks them (npm run check).
 *
 * @type {import('jest').Config}
 */
export default {
  testMatch: ['<rootDir>/test/**/*.test.ts'],
  extensionsToTreatAsEsm: ['.ts'],
  transform: {
    '\\.ts$': [
      '@swc/jest',
      {
        swcrc: false,
        jsc: { parser: { syntax: 'typescript' }, target: 'es2024' },
        module: { type: 'es6' },
      },
    ],
  },
  moduleNameMapper: { '^fast-check$': '<rootDir>/test/support/jest/seeded-fast-check.ts' },
  setupFilesAfterEnv: ['<rootDir>/test/support/jest/seed-randomness.ts'],
  reporters: ['default', '<rootDir>/test/support/jest/print-seed.js'],
  testEnvironment: '<rootDir>/jest.environment.js',
  // Starting real databases is slow on a small machine; a pure test that needs a minute has a bug of its own.
  testTimeout: 60_000,
  // Tests with real databases spend half of their time waiting, so four workers keep two cores busy.
  maxWorkers: 4,
  // What a worker leaves open shows within this time as well; after half a second, the usual, a busy machine alone
  // is taken for it: a process of half a gigabyte is not torn down sooner.
  workerGracefulExitTimeout: 10_000,
  // The shared Postgres servers take a few seconds to stop after the last test.
  openHandlesTimeout: 10_000,
  testSequencer: '<rootDir>/jest.sequencer.js',
  modulePathIgnorePatterns: ['<rootDir>/dist/', '<rootDir>/.quorate/'],
};
