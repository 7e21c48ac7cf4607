import { appendFileSync, chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { inspectReplicas } from '../../src/app/cli/maintenance/status-report.ts';
import { formatStatus } from '../../src/app/cli/maintenance/status.ts';
import { openSession } from '../../src/replication/replica/postgres/connection/session.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { startTestCluster } from '../support/cluster.ts';
import { runAt } from '../support/command.ts';
import { startRealEdge } from '../support/real-edge.ts';
import { eventually, openStore, waitUntilHealthy } from '../support/store.ts';

const id = 'replica-1';
const sockets = mkdtempSync(join(tmpdir(), 'quorate-socket-'));
let cluster;

beforeAll(async () => {
  // Postgres runs as another user if the tests run as root.
  chmodSync(sockets, 0o777);
  const settings = { unix_socket_directories: sockets, synchronous_commit: 'off' };
  cluster = await startTestCluster({ replicas: 1, settings });
  appendFileSync(join(cluster.directoryOf(id), 'pg_hba.conf'), '\nlocal all all scram-sha-256\n');
  await cluster.query(id, 'select pg_reload_conf()');
});
afterAll(async () => {
  await cluster.stop();
  rmSync(sockets, { recursive: true });
});

test('a URL with a user but no host connects through the socket directory', async () => {
  const { username, password, port, pathname } = new URL(cluster.url(id));
  const url = `postgres://${username}:${password}@:${port}${pathname}?host=${sockets}`;
  const options = { url, name: 'test', connectMs: 20_000, settings: {} };
  const client = await eventually(() => openSession(options, () => undefined));
  const { rows } = await client.query('select current_user as role, inet_server_addr() as address');
  await client.end();
  expect(rows).toEqual([{ role: username, address: null }]);
});

test('every session commits synchronously, whatever the server says', async () => {
  const options = { url: cluster.url(id), name: 'test', connectMs: 20_000, settings: {} };
  const client = await openSession(options, () => undefined);
  const { rows } = await client.query('show synchronous_commit');
  await client.end();
  expect(rows).toEqual([{ synchronous_commit: 'on' }]);
  expect(await cluster.query(id, 'show synchronous_commit')).toEqual([
    { synchronous_commit: 'off' },
  ]);
});

test.each(['fsync', 'full_page_writes'])(
  'a server with only %s off is reported once in the log, and in the status',
  async (name) => {
    const settings = { fsync: 'on', full_page_writes: 'on', [name]: 'off' };
    const unsafe = await startTestCluster({ replicas: 1, settings });
    const logged = [];
    const warn = ({ replica }, text) => logged.push(`${replica}: ${text}`);
    const gateway = openStore(unsafe.replicas, {
      log: Object.assign(Object.create(silentLog), { warn }),
    });
    try {
      await waitUntilHealthy(gateway);
      await gateway.store.createKeyspace({ tenant: 't' }, 'k', {});
      const lines = logged.filter((line) => line.includes('is off'));
      expect(lines).toEqual([expect.stringContaining(`alter system set ${name} = on`)]);
      const [{ warnings }] = gateway.store.cluster().replicas;
      expect(warnings.map((text) => `${id}: ${text}`)).toEqual(lines);
      const targets = { replicas: unsafe.replicas, partitions: 16, replicationFactor: 1 };
      const report = await inspectReplicas(targets, { timeoutMs: 20_000, clock: systemClock });
      expect(formatStatus(report, false)).toContain(`\n${lines[0]}\n`);
    } finally {
      await gateway.close();
      await unsafe.stop();
    }
  },
);

test('the status from a gateway has the same warning, and still succeeds', async () => {
  // Test databases run without fsync.
  const edge = await startRealEdge({}, { shared: true });
  try {
    await eventually(async () => {
      const { code, out } = await runAt(edge, ['status']);
      expect([code, out]).toEqual([0, expect.stringMatching(/this gateway.*: fsync is off/s)]);
    });
  } finally {
    await edge.close();
  }
});
