import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  chownSync,
  mkdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';
import { embeddedProvider } from '../../src/app/local-cluster/embedded-cluster.ts';
import { createReplicaSpecs } from '../../src/app/local-cluster/cluster.ts';

/** Durable Postgres servers, with the same build and settings for every contender. */
export interface Databases {
  readonly urls: readonly string[];
  readonly pids: () => readonly number[];
  stop(): Promise<void>;
}

/** Settings added to those of `quorate dev`. */
const settings = { max_connections: '120' };

export async function startPostgres(
  directory: string,
  count: number,
  more: Readonly<Record<string, string>> = {},
): Promise<Databases> {
  mkdirSync(directory, { recursive: true });
  const provider = embeddedProvider({
    dataDirectory: directory,
    clock: systemClock,
    random: systemRandom,
    log: silentLog,
    settings: { ...settings, ...more },
  });
  const cluster = await provider.start(createReplicaSpecs(count));
  process.once('exit', () => cluster.abandon());
  const ids = cluster.replicas.map(({ id }) => id);
  return {
    urls: cluster.replicas.map(({ url }) => url),
    pids: () => ids.map((id) => pidIn(join(directory, id))),
    stop: () => cluster.stop(),
  };
}

/**
 * Starts a primary with synchronous standbys. `ANY 1` of two matches a QUORUM write. Standbys are copies of the stopped
 * primary's directory, which is equivalent to a base backup.
 */
export async function startWithStandbys(
  directory: string,
  names: readonly string[],
): Promise<Databases> {
  const primaryDirectory = join(directory, 'primary');
  await (await startPostgres(primaryDirectory, 1)).stop();
  letReplicate(primaryDirectory);
  for (const name of names) copyAsStandby(primaryDirectory, join(directory, name));
  const primary = await startPostgres(primaryDirectory, 1, {
    synchronous_standby_names: `ANY 1 (${names.join(', ')})`,
  });
  const url = new URL(primary.urls[0] ?? '');
  const standbys = await Promise.all(
    names.map((name) =>
      startPostgres(join(directory, name), 1, {
        hot_standby: 'on',
        primary_conninfo: `host=${url.hostname} port=${url.port} user=${url.username} password=${decodeURIComponent(url.password)} application_name=${name}`,
      }),
    ),
  );
  return {
    urls: primary.urls,
    pids: () => [primary, ...standbys].flatMap(({ pids }) => pids()),
    async stop() {
      await Promise.all(standbys.map((standby) => standby.stop()));
      await primary.stop();
    },
  };
}

/** Allows replication connections from this machine. */
function letReplicate(primary: string): void {
  const [id = ''] = createReplicaSpecs(1).map((item) => item.id);
  const line = 'host replication all 127.0.0.1/32 scram-sha-256\n';
  appendFileSync(join(primary, id, 'pg_hba.conf'), line);
}

/** Uses `cp -a`, because Postgres checks owners and modes. */
function copyAsStandby(from: string, to: string): void {
  const { status, stderr } = spawnSync('cp', ['-a', from, to], { encoding: 'utf8' });
  if (status !== 0) throw new Error(`cannot copy the primary: ${stderr}`);
  const [id = ''] = createReplicaSpecs(1).map((item) => item.id);
  const signal = join(to, id, 'standby.signal');
  writeFileSync(signal, '');
  const { uid, gid } = statSync(join(from, id));
  chownSync(signal, uid, gid);
}

function pidIn(directory: string): number {
  return Number(readFileSync(join(directory, 'postmaster.pid'), 'utf8').split('\n')[0]);
}
