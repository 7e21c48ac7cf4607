import { join } from 'node:path';
import type { Running } from '../harness/contender.ts';
import { listRows } from '../harness/operations.ts';
import { startWithStandbys } from '../harness/postgres.ts';
import { indexedPage, indexedPut, todosSql } from '../datasets/tasks.ts';
import { mercuriusBank } from '../datasets/banks.ts';
import { peerOnPostgres } from './on-postgres.ts';
import { entryRequest } from './entry-request.ts';

const get = entryRequest(
  'query Get($k: String!) { get(key: $k) { key value } }',
  '{"k":"{{key}}"}',
);
const put = entryRequest(
  'mutation Put($k: String!, $v: String!) { put(key: $k, value: $v) { key value } }',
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
const findTodos =
  'query Page($from: String!) { todos(status: "open", due: $from, first: 20) { key value } }';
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
  find: indexedPage(findTodos),
  putIndexed: indexedPut(
    'mutation Put($text: String!, $key: String!, $due: String!) { putTodo(key: $key, due: $due, text: $text) { key value } }',
  ),
};
const server = {
  server: 'mercurius.mjs',
  operations,
  sql: todosSql(listRows),
  bank: mercuriusBank,
} as const;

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
