import { createHash } from 'node:crypto';
import { createRequire } from 'node:module';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type * as graphql from 'graphql';
import pg from 'pg';
import { noSizeLimit } from '../../../src/replication/replica/postgres/batching/result-size.ts';
import {
  readCells,
  type Statement,
} from '../../../src/replication/replica/postgres/statements/statements.ts';
import {
  rowSeparator,
  scanCells,
  digestCells,
} from '../../../src/replication/replica/postgres/statements/scan-statements.ts';
import {
  keepNewestCells,
  swapCells,
} from '../../../src/replication/replica/postgres/statements/write-statements.ts';
import { acceptCells } from '../../../src/replication/replica/postgres/statements/accept-statement.ts';
import { RequestScheduler } from '../../../src/api/gateway/request-scheduler.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { migrate } from '../../../src/replication/replica/postgres/migrate.ts';
import { fieldSeparator } from '../../../src/replication/replica/postgres/calls/rows.ts';
import { silentLog } from '../../../src/base/runtime/log.ts';
import { tokenOf } from '../../../src/replication/placement/token.ts';
import { filler, keyAt } from '../../harness/load.ts';
import { Lane, type Reply } from './lane.ts';

/**
 * A minimal server that does only the SQL and HTTP work of QUORUM requests, using graphql-jit, node:http and one batch
 * per tick and replica.
 */
const require = createRequire(new URL('../../peers/package.json', import.meta.url));
const { buildSchema, parse } = require('graphql') as typeof graphql;
const { compileQuery } = require('graphql-jit') as {
  compileQuery: (...args: unknown[]) => {
    query(root: unknown, context: unknown, variables: unknown): Promise<unknown>;
  };
};

const connections = 4;
const topologyEpoch = 1;

const urls = (process.env['DATABASE_URLS'] ?? '').split(' ');
await Promise.all(
  urls.map((url) => migrate(url, { replica: url, log: silentLog, timeoutMs: 30_000 })),
);
const open = async (url: string): Promise<pg.Client> => {
  const forced =
    '-c plan_cache_mode=force_generic_plan -c jit=off -c enable_hashjoin=off -c enable_seqscan=off -c enable_sort=off';
  const client = new pg.Client({ connectionString: url, options: forced });
  await client.connect();
  return client;
};
const lane = async (url: string, statement: Statement, ...shared: unknown[]): Promise<Lane> =>
  new Lane(
    await Promise.all(Array.from({ length: connections }, () => open(url))),
    statement,
    shared,
  );
const reads = await Promise.all(urls.map((url) => lane(url, readCells, noSizeLimit)));
const upwards = { reverse: false, bounded: false };
const pages = await Promise.all(urls.map((url) => lane(url, scanCells(upwards))));
const sums = await Promise.all(urls.map((url) => lane(url, digestCells(upwards))));
const writes = await Promise.all(urls.map((url) => lane(url, keepNewestCells, topologyEpoch)));
/** Leader keys cost memory and connections, so they are set up only when measured. */
const isLed = process.env['LED'] !== undefined;
const swaps = await Promise.all(
  (isLed ? urls : []).map((url) => lane(url, swapCells, topologyEpoch, [])),
);

const accepts = await Promise.all(
  (isLed ? urls : []).map(async (url) => {
    const client = await open(url);
    const { rows } = await client.query<{ incarnation: string }>('select incarnation from replica');
    await client.end();
    return lane(url, acceptCells, topologyEpoch, rows[0]?.incarnation, Number.MAX_SAFE_INTEGER);
  }),
);

/** Resolves with the first two responses. */
function two(calls: readonly Promise<Reply>[]): Promise<readonly Reply[]> {
  return new Promise((resolve, reject) => {
    const answers: Reply[] = [];
    for (const call of calls)
      call.then((row) => {
        answers.push(row);
        if (answers.length === 2) resolve(answers);
      }, reject);
  });
}

/** Returns all replicas but one, chosen by key. */
function twoOf<T>(key: string, all: readonly T[]): readonly T[] {
  const spared = tokenOf(key) % all.length;
  return all.filter((_, at) => at !== spared);
}

async function get({ key }: { key: string }): Promise<unknown> {
  const asked = twoOf(key, reads).map((item) =>
    item.call(key, ['floor', 'floor', key, noSizeLimit, true]),
  );
  const [a, b] = await Promise.all(asked);
  const newest = String(a?.[1]) >= String(b?.[1]) ? a : b;
  const siblings = String(newest?.[1]).split(fieldSeparator)[3] ?? '';
  return { key, value: (JSON.parse(siblings) as [string])[0] };
}

function getMany({ keys }: { keys: readonly string[] }): Promise<unknown> {
  return Promise.all(keys.map((key) => get({ key })));
}

/** Fetches the page from one replica and its digest from another. */
async function range({ from, first }: { from: string; first: number }): Promise<unknown> {
  const [page, sum] = twoOf(from, [0, 1, 2]) as [number, number];
  const columns = ['floor', 'floor', from, first, 4_194_304];
  const [sent, told] = await Promise.all([
    pages[page]?.call(from, [...columns, true, true]),
    sums[sum]?.call(from, columns),
  ]);
  if (sent?.[4] !== told?.[4]) throw new Error('the replicas differ');
  return String(sent?.[3])
    .split(rowSeparator)
    .map((row) => {
      const [, , , key = '', siblings = ''] = row.split(fieldSeparator);
      return { key: JSON.parse(key) as string, value: (JSON.parse(siblings) as [string])[0] };
    });
}

let last = 0;
async function put({ key, value }: { key: string; value: string }): Promise<unknown> {
  last = Math.max(last + 1, Date.now() * 1_000);
  const siblings = JSON.stringify([value]);
  const digest = createHash('sha1').update(siblings).digest().readBigInt64BE();
  const deadline = Date.now() + 2_000;
  const columns = [
    'floor', 'floor', key, siblings, `{"floor":${last}}`, digest, String(last), deadline, tokenOf(key), null,
  ]; // prettier-ignore
  await two(writes.map((item) => item.call(key, columns)));
  return { key, value };
}

/** The last write of each leader key. The next write builds on it. */
const led = new Map<string, { digest: number; written: Promise<unknown> }>();
/** Padding the size of a leader version's metadata after a few writes. */
const header = filler(400);

/** Swaps at the key's leader, then at the followers, and waits for one follower. */
async function putLeader({ key, value }: { key: string; value: string }): Promise<unknown> {
  const before = led.get(key);
  const digest = (last += 1);
  const cell = ['floor', 'led', key, JSON.stringify([header, value]), `{"pi":${digest}}`];
  const lanes = before ? accepts : swaps;
  const columns = before
    ? [...cell, '', digest, null, digest, digest, before.digest, null, false]
    : [...cell, digest, '', Date.now() + 2_000, tokenOf(key), null, digest, '', '', 0, true, null, digest, false, null, false]; // prettier-ignore
  const swap = async (at: Lane | undefined): Promise<void> => {
    if ((await at?.call(key, columns))?.[1] !== true) throw new Error('the row has changed');
  };
  const ordered = Promise.resolve(before?.written).then(() =>
    swap(lanes[tokenOf(key) % lanes.length]),
  );
  const followed = twoOf(key, lanes).map((at) => ordered.then(() => swap(at)));
  led.set(key, { digest, written: Promise.all(followed) });
  await Promise.race(followed);
  return { key, value };
}

const schema = buildSchema(`
  type Entry { key: String! value: String! }
  type Query { get(key: String!): Entry getMany(keys: [String!]!): [Entry!]! range(from: String!, first: Int!): [Entry!]! }
  type Mutation { put(key: String!, value: String!): Entry! putLeader(key: String!, value: String!): Entry! }
`);
const resolvers = { Query: { get, getMany, range }, Mutation: { put, putLeader } } as const;
for (const [type, fields] of Object.entries(resolvers)) {
  const found = (schema.getType(type) as graphql.GraphQLObjectType).getFields();
  for (const [name, resolve] of Object.entries(fields)) {
    const field = found[name];
    if (field) field.resolve = (_root, args) => resolve(args as never);
  }
}
const compiled = new Map<string, ReturnType<typeof compileQuery>>();

async function answer(text: string): Promise<string> {
  const { query, variables } = JSON.parse(text) as { query: string; variables: unknown };
  let plan = compiled.get(query);
  if (!plan) {
    plan = compileQuery(schema, parse(query));
    compiled.set(query, plan);
  }
  return JSON.stringify(await plan.query({}, {}, variables));
}

const keys = Number(process.argv[2] ?? 0);
for (let from = 0; from < keys; from += 200) {
  const numbers = Array.from({ length: Math.min(200, keys - from) }, (_, at) => from + at);
  const entries = numbers.map((n) => ({ key: keyAt(n), value: keyAt(n) + filler(100) }));
  await Promise.all([...entries.map(put), ...(isLed ? entries.map(putLeader) : [])]);
}

function bodyOf(request: IncomingMessage, done: (text: string) => void): void {
  const chunks: Buffer[] = [];
  request.on('data', (chunk: Buffer) => chunks.push(chunk));
  request.on('end', () => done(Buffer.concat(chunks).toString()));
}

function serve(request: IncomingMessage, response: ServerResponse): void {
  bodyOf(request, (text) => {
    answer(text).then(
      (body) => {
        const headers = {
          'content-type': 'application/json',
          'content-length': Buffer.byteLength(body),
        };
        response.writeHead(200, headers).end(body);
      },
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
  });
}

const intake = new RequestScheduler(systemClock);
const server = createServer((request, response) => intake.schedule(() => serve(request, response)));
server.listen(0, '127.0.0.1', () =>
  console.log(`ready at http://127.0.0.1:${(server.address() as AddressInfo).port}`),
);
process.on('SIGTERM', () => process.exit(0));
