import { randomBytes } from 'node:crypto';
import type { LocalCluster, ReplicaSpec } from '../../src/app/local-cluster/cluster.ts';
import { queryOnce } from './query-once.ts';

/** Set by jest/runner.js. */
declare const sharedServerUrls: () => Promise<readonly string[]>;

const prefix = 'shared_test_';

/** Creates a new database for each replica, each on its own shared server. `stop` drops the databases. */
export async function createSharedDatabases(wanted: readonly ReplicaSpec[]): Promise<LocalCluster> {
  const servers = await sharedServerUrls();
  if (wanted.length > servers.length)
    throw new Error(`There are ${servers.length} shared servers; got ${wanted.length} replicas.`);
  const name = `${prefix}${randomBytes(6).toString('hex')}`;
  const onEachServer = (sql: string) =>
    Promise.all(
      wanted.map((_, index) => queryOnce(withDatabase(servers[index]!, 'postgres'), sql)),
    );
  await onEachServer(`create database ${name} template quorate strategy file_copy`);
  return {
    replicas: wanted.map(({ id, zone }, index) => ({
      id,
      zone,
      url: withDatabase(servers[index]!, name),
    })),
    kill: refuseFault,
    freeze: refuseFault,
    thaw: refuseFault,
    restart: refuseFault,
    async stop() {
      await onEachServer(`drop database if exists ${name} with (force)`);
    },
  };
}

async function refuseFault(): Promise<never> {
  throw new Error(
    'Cannot inject a fault into a shared server. Remove the "shared" option from this test.',
  );
}

export function withDatabase(server: string, database: string): string {
  const url = new URL(server);
  url.pathname = `/${database}`;
  return url.href;
}
