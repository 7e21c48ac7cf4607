import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type pg from 'pg';
import { type LocalCluster, createReplicaSpecs } from '../../src/app/local-cluster/cluster.ts';
import { makeDataDirectory } from './data-directory.ts';
import { dockerProvider } from './docker-cluster.ts';
import { EmbeddedCluster, embeddedProvider } from '../../src/app/local-cluster/embedded-cluster.ts';
import { externalProvider } from './external-cluster.ts';
import { migrate } from '../../src/replication/replica/postgres/migrate.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';
import { copiedDatabases } from './copied-database.ts';
import { stopDatabasesOnExit } from './leftovers.ts';
import { queryOnce } from './query-once.ts';
import { createSharedDatabases } from './shared-databases.ts';

export { queryOnce };

export interface TestClusterOptions {
  readonly replicas?: number;
  readonly zones?: readonly string[];
  /** False leaves the databases empty. */
  readonly migrated?: boolean;
  /**
   * Creates migrated databases on servers that this Jest worker reuses, which is faster than starting servers. Only for
   * tests that inject no fault and change nothing server-wide (settings, roles); at most three replicas.
   */
  readonly shared?: boolean;
  /** Extra Postgres settings. */
  readonly settings?: Readonly<Record<string, string>>;
}

/** A cluster of real Postgres databases for one test file. */
export interface TestCluster extends LocalCluster {
  /** Disk operations. Embedded databases only. */
  readonly disks: Pick<EmbeddedCluster, 'wipe' | 'copyDisk' | 'restoreDisk'>;
  /** Returns the data directory of an embedded database. */
  directoryOf(id: string): string;
  url(id: string): string;
  /** Queries one replica on a new connection. */
  query<Row extends pg.QueryResultRow>(
    id: string,
    sql: string,
    values?: readonly unknown[],
  ): Promise<readonly Row[]>;
}

/**
 * Starts databases on free ports in a temporary directory, which `stop` removes.
 *
 * Uses embedded binaries, unless QUORATE_TEST_URLS lists disposable databases (comma-separated) or
 * QUORATE_TEST_CLUSTER=docker selects containers.
 */
export async function startTestCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  const dataDirectory = makeDataDirectory('quorate-test-');
  const endWatch = stopDatabasesOnExit(dataDirectory);
  const cluster = await start(dataDirectory, options);
  const { replicas } = cluster;
  const url = (id: string): string => {
    const found = replicas.find((replica) => replica.id === id);
    if (found === undefined) throw new Error(`There is no replica called ${id}.`);
    return found.url;
  };
  if (options.migrated !== false && !(cluster instanceof EmbeddedCluster)) {
    await Promise.all(
      replicas.map(({ id }) =>
        migrate(url(id), { replica: id, log: silentLog, timeoutMs: 30_000 }),
      ),
    );
  }
  return {
    replicas,
    get disks() {
      if (cluster instanceof EmbeddedCluster) return cluster;
      throw new Error('Disk operations require embedded databases.');
    },
    directoryOf: (id) => join(dataDirectory, id),
    url,
    kill: (id) => cluster.kill(id),
    freeze: (id) => cluster.freeze(id),
    thaw: (id) => cluster.thaw(id),
    restart: (id) => cluster.restart(id),
    query: (id, sql, values) => queryOnce(url(id), sql, values),
    async stop() {
      // The data is about to be deleted, so skip the checkpoint.
      if (cluster instanceof EmbeddedCluster) cluster.abandon();
      await cluster.stop();
      rmSync(dataDirectory, { recursive: true, force: true });
      endWatch();
    },
  };
}

async function start(
  dataDirectory: string,
  { replicas = 3, zones, settings, migrated = true, shared = false }: TestClusterOptions,
): Promise<LocalCluster> {
  const wanted = createReplicaSpecs(replicas, zones);
  const urls = process.env['QUORATE_TEST_URLS'];
  if (urls !== undefined) return externalProvider(urls.split(',')).start(wanted);
  if (process.env['QUORATE_TEST_CLUSTER'] === 'docker') return dockerProvider().start(wanted);
  if (shared) {
    if (settings || !migrated)
      throw new Error(
        'Shared servers take no "settings" and no "migrated: false". Remove "shared".',
      );
    const cluster = await createSharedDatabases(wanted);
    await Promise.all(cluster.replicas.map(({ url }) => giveIdentity(url)));
    return cluster;
  }
  let areMigrated = migrated;
  const provider = embeddedProvider({
    dataDirectory,
    clock: systemClock,
    random: systemRandom,
    log: silentLog,
    fill: copiedDatabases(dataDirectory, () => areMigrated),
    // kill -9 keeps the page cache, so fsync would only slow these tests down.
    settings: { fsync: 'off', full_page_writes: 'off', ...settings },
  });
  const cluster = await provider.start(wanted);
  areMigrated = false; // a disk that is wiped later is empty
  if (migrated) await Promise.all(cluster.replicas.map(({ url }) => giveIdentity(url)));
  return cluster;
}

/** Gives a copied database its own incarnation, instead of the template's. */
async function giveIdentity(url: string): Promise<void> {
  await queryOnce(
    url,
    `update replica set incarnation = gen_random_uuid(), created_at = clock_timestamp(),
       state_since = clock_timestamp()`,
  );
}
