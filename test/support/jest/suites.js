/** These start first, so that no worker runs one alone at the end. `.ci/run` prints each file's time. */
export const longestFiles = [
  'integration/package-install.slow',
  'simulation/controls.slow',
  'docs/examples.slow',
  'gateway/isolation.slow',
  'simulation/long-runs.slow',
  'simulation/simulation',
];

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
