/**
 * Test files that are slow by nature. They run in `npm run test:full`, not in `npm test`, and start in this order. A
 * file named `*.slow.test.ts` is slow without being listed.
 */
export const slowFiles = [
  // The longest, so that no worker runs one alone at the end.
  'integration/package-install',
  'integration/dev-command',
  'integration/shutdown',
  'integration/console',
  'simulation/controls',
  'integration/serve-follows',
  'integration/soak-short',
  // Upgrades and browsers.
  'integration/upgrade',
  'integration/shop',
  'integration/apollo-session-browser',
  'integration/explorers',
  'integration/edge-apollo',
  'integration/edge-graphiql',
  // Gateways and commands as separate processes.
  'integration/moved-databases',
  'integration/anti-entropy',
  'integration/backup',
  'integration/small-heap',
  'integration/one-grows',
  'integration/workers',
  'integration/leaders',
  'integration/replica-log',
  'integration/lost-majority',
  'integration/apollo-session-example',
  'docs/data-tools',
  'local-cluster/embedded',
  // Real servers that restart, lag or wait for real timeouts, leases and expiry.
  'integration/incarnations',
  'integration/topology',
  'integration/ranges',
  'integration/comeback',
  'integration/levels',
  'integration/hints',
  'integration/identity',
  'integration/distant-replicas',
  'integration/outcomes',
  'integration/quotas',
  'integration/rest',
  'integration/expiry',
  'integration/react-hooks',
  'integration/apollo-session',
  'integration/apollo-resume',
  'integration/session-bulk',
];

/** The longest files of `npm test`. They start first, in this order. */
export const longFiles = ['simulation/simulation', 'gateway/unusual-arguments'];
