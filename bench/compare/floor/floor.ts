import { join } from 'node:path';
import type { Contender, Running } from '../../harness/contender.ts';
import { startPostgres } from '../../harness/postgres.ts';
import { startServer } from '../../harness/process.ts';
import { installPeers } from '../../peers/install.ts';
import { entryRequest } from '../../peers/entry-request.ts';

const get = entryRequest(
  'query Get($k: String!) { get(key: $k) { key value } }',
  '{"k":"{{key}}"}',
);
const put = entryRequest(
  'mutation Put($k: String!, $v: String!) { put(key: $k, value: $v) { key value } }',
  '{"k":"{{key}}","v":"{{value}}"}',
);
const putLeader = entryRequest(
  'mutation Put($k: String!, $v: String!) { putLeader(key: $k, value: $v) { key value } }',
  '{"k":"{{key}}","v":"{{value}}"}',
);
const many = Array.from({ length: 20 }, () => '"{{key}}"').join(',');
const getMany = entryRequest(
  'query Many($k: [String!]!) { getMany(keys: $k) { key value } }',
  `{"k":[${many}]}`,
  20,
);
const range = {
  ...entryRequest(
    'query Range($k: String!) { range(from: $k, first: 50) { key value } }',
    '{"k":"{{key}}"}',
    50,
  ),
  span: 50,
};
const operations: Running['operations'] = { get, put, putLeader, getMany, range };

/**
 * A lower bound on cost: the product's SQL and batching on three Postgres servers, waiting for two responses. It has no
 * authentication, limits, sessions, receipts, conflict handling, deadlines, hints, repair or metrics, so the difference
 * is the cost of those.
 */
export const floor: Contender = {
  name: 'floor',
  description: 'a minimal server with the same SQL on three Postgres, W=2, R=2',
  async start({ directory, keys, operations: asked }) {
    // The server needs graphql-jit from the peers' packages.
    installPeers();
    const databases = await startPostgres(join(directory, 'data'), 3);
    const script = new URL('./server.ts', import.meta.url).pathname;
    const server = await startServer([process.execPath, script, String(keys)], {
      ready: /ready at (http:\S+)/,
      env: {
        DATABASE_URLS: databases.urls.join(' '),
        ...(asked?.includes('putLeader') && { LED: 'yes' }),
      },
    });
    return {
      origin: server.captured,
      operations,
      pids: () => [server.pid, ...databases.pids()],
      async stop() {
        await server.stop();
        await databases.stop();
      },
    };
  },
};
