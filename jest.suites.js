/** The longest slow files. They start first, in this order, so that no worker runs one alone at the end. */
export const slowFiles = [
  'integration/package-install.slow',
  'integration/init.slow',
  'integration/dev-command.slow',
  'integration/shutdown.slow',
  'integration/console.slow',
  'integration/console-writes.slow',
  'simulation/controls.slow',
  'simulation/long-runs.slow',
  'client/browser.slow',
  'integration/serve-follows.slow',
  'integration/soak-short.slow',
];

/** Files that only read the source and the manual. They run in `npm run check`. */
export const staticFiles = [
  'tidy',
  'bench-imports',
  'console/import-cycles',
  'docs/deploy',
  'docs/documents',
  'docs/reference',
];

/** The longest files of `npm test`. They start first, in this order. */
export const longFiles = ['simulation/simulation'];

/** Files that the slow suite runs a second time with a plugin, so that every request goes through Yoga's hooks. */
export const throughYogaFiles = [
  'gateway/access',
  'gateway/advice',
  'gateway/apollo-links',
  'gateway/apollo-persisted',
  'gateway/audit',
  'gateway/edge-inputs.slow',
  'gateway/exact-json',
  'gateway/graphql-over-http',
  'gateway/http',
  'gateway/limits',
  'gateway/matrix',
  'gateway/older-clients',
  'gateway/overload',
  'gateway/quotas',
  'gateway/rejected-bodies',
  'gateway/responses',
  'gateway/security-headers',
  'gateway/session',
  'gateway/trusted-documents',
  'gateway/users',
  'gateway/values',
  'gateway/websocket',
  'graphql/edge-audits',
];
