import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import pg from 'pg';
import { startGateway } from '../../src/app/assembly/gateway.ts';
import { checkConfig } from '../../src/base/config/config.ts';
import type { LocalReplica } from '../../src/app/local-cluster/cluster.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { queryOnce, startTestCluster, type TestCluster } from './cluster.ts';
import { addresses, send } from './edge.ts';
import { connectSocket } from './socket.ts';
import { generousTimeouts } from './timeouts.ts';

/** Returns the location of a file of the fixture that a commit wrote. */
export const fixtureFile = (commit: string, name: string): URL =>
  new URL(`../fixtures/databases-of-${commit}/${name}`, import.meta.url);

/** Credentials and tokens saved with the fixture databases. See `make.ts` in their folder. */
export interface SavedClient {
  readonly client: Readonly<
    Record<
      | 'signingKey'
      | 'operatorKey'
      | 'admin'
      | 'writer'
      | 'context'
      | 'session'
      | 'writeId'
      | 'rangeCursor'
      | 'rangeSession'
      | 'feedCursor'
      | 'feedCursorBeforeTrimming',
      string
    >
  >;
  /** The original response to each query. */
  readonly answers: Readonly<Record<string, string>>;
}

export const savedClient = JSON.parse(
  readFileSync(fixtureFile('6282a67', 'client.json'), 'utf8'),
) as SavedClient;

/**
 * Restores three databases written by a commit into new servers. `inPlace` adjusts transaction ids and server
 * identity as if they had never moved; otherwise they look restored from a dump.
 */
export async function startRestored({
  inPlace,
  commit = '6282a67',
}: {
  inPlace: boolean;
  commit?: string;
}): Promise<TestCluster> {
  const cluster = await startTestCluster({ migrated: false });
  await Promise.all(
    cluster.replicas.map(async ({ id, url }) => {
      await restore(url, readFileSync(fixtureFile(commit, `${id}.sql`), 'utf8'));
      // The fixture's hints expired long ago.
      await queryOnce(url, `update hints set expires_at = now() + interval '1 hour'`);
      if (inPlace) await settle(url);
    }),
  );
  return cluster;
}

/** Runs a dump that has no psql commands. */
export async function restore(url: string, dump: string): Promise<void> {
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  await client.query(dump).finally(() => client.end());
}

async function settle(url: string): Promise<void> {
  await queryOnce(
    url,
    `do $$ declare last int8; begin
       select max(xid::text::int8) from changes into last;
       while pg_current_xact_id()::text::int8 <= last loop commit; end loop;
     end $$`,
  );
  await queryOnce(
    url,
    `update replica set timeline = 1, server = (select system_identifier from pg_control_system()) || '/' ||
       (select oid from pg_database where datname = current_database())`,
  );
  await queryOnce(
    url,
    `delete from witnesses`, // they refer to the original servers
  );
}

/** A gateway over the restored databases, called with the saved credentials. */
export interface RestoredGateway {
  /** Returns the raw response, so numbers keep their digits. Rejects on GraphQL errors. */
  ask(query: string, secret?: string): Promise<string>;
  /** Subscribes to `carts` from a cursor and returns the events up to one that contains `last`. */
  told(after: string, last: string): Promise<string>;
  close(): Promise<void>;
}

export const restoredConfig = (
  replicas: readonly LocalReplica[],
  { signingKey, operatorKey } = savedClient.client,
) => ({
  replicas: replicas.map(({ id, url }) => ({ id, url })),
  signingKeys: [signingKey],
  partitions: 64,
  listen: { port: 0, host: '127.0.0.1' },
  timeouts: generousTimeouts,
  auth: {
    apiKeys: [
      {
        tenant: 'house',
        role: 'OPERATOR' as const,
        secretHash: createHash('sha256').update(operatorKey).digest('hex'),
      },
    ],
  },
});

export async function serveRestored(replicas: readonly LocalReplica[]): Promise<RestoredGateway> {
  const config = checkConfig(restoredConfig(replicas), 'test');
  const gateway = await startGateway({ config, log: silentLog, mode: 'serve' });
  const edge = { ...addresses(gateway.port), close: () => gateway.drain() };
  const bearer = (secret: string) => ({ authorization: `Bearer ${secret}` });
  return {
    async ask(query, secret = savedClient.client.writer) {
      const { text, errors } = await send(edge, query, { headers: bearer(secret) });
      if (errors) throw new Error(text);
      return text;
    },
    async told(after, last) {
      const socket = await connectSocket(edge, bearer(savedClient.client.writer));
      const query = `subscription { changes(keyspace: "carts", after: "${after}") { __typename ... on EntryChanged { entry { key } } } }`;
      socket.send({ id: '1', type: 'subscribe', payload: { query } });
      let text = '';
      while (!text.includes(last)) text += (await socket.next()).text;
      await socket.close();
      return text;
    },
    close: () => edge.close(),
  };
}
