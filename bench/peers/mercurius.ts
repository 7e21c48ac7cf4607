import { join } from 'node:path';
import type { Running, Template } from '../harness/contender.ts';
import { startWithStandbys } from '../harness/postgres.ts';
import { peerOnPostgres } from './on-postgres.ts';

const pair = '"key":"([^"]+)","value":"([^"]+)"';
const make = (query: string, variables: string, pairs = 1): Template => ({
  path: '/graphql',
  body: `{"query":${JSON.stringify(query)},"variables":${variables}}`,
  answer: { pair, pairs },
});

const get = make('query Get($k: String!) { get(key: $k) { key value } }', '{"k":"{{key}}"}');
const put = make(
  'mutation Put($k: String!, $v: String!) { put(key: $k, value: $v) { key value } }',
  '{"k":"{{key}}","v":"{{value}}"}',
);
const many = Array.from({ length: 20 }, () => '"{{key}}"').join(',');
const getMany = make(
  'query Many($k: [String!]!) { getMany(keys: $k) { key value } }',
  `{"k":[${many}]}`,
);
const range = make(
  'query Range($k: String!) { range(from: $k, first: 50) { key value } }',
  '{"k":"{{key}}"}',
);
const operations: Running['operations'] = {
  get,
  getOne: get,
  getLinearizable: get,
  put,
  putVersion: put,
  putLinearizable: put,
  putRegister: put,
  putLeader: put,
  getMany,
  range,
  getCached: get,
  getManyCached: getMany,
  rangeCached: range,
};
const server = { server: 'mercurius.mjs', operations } as const;

/** A typical custom server: Fastify, Mercurius with JIT, a pg pool and prepared statements. */
export const mercurius = peerOnPostgres({
  ...server,
  name: 'mercurius',
  description: 'Fastify + Mercurius (JIT) + pg on one Postgres',
});

/** Like `mercurius`, with QUORUM durability: every commit waits for one of two standbys. */
export const mercuriusStandbys = peerOnPostgres({
  ...server,
  name: 'mercurius+standbys',
  description: 'the same on one Postgres with two synchronous standbys (ANY 1)',
  databases: (directory) => startWithStandbys(join(directory), ['standby_1', 'standby_2']),
});
