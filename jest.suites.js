/**
 * Test files that are slow by nature and run in `npm run test:full`, not in `npm test`, slowest first. A file named
 * `*.slow.test.ts` belongs to them without being listed.
 */
export const slowFiles = [
  'simulation/controls',
  'integration/package-install',
  'integration/dev-command',
  'integration/shutdown',
  'integration/console',
  'integration/serve-follows',
  'integration/soak-short',
  'integration/shop',
  'integration/upgrade',
  'integration/apollo-session-browser',
  'integration/explorers',
  'integration/edge-graphiql',
];

/** The longest files of `npm test`, slowest first. They start first, so that no worker runs one alone at the end. */
export const longFiles = ['simulation/simulation'];
