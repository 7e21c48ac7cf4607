import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import pg from 'pg';
import { gatewayLevel } from '../../src/replication/replica/gateway-level.ts';
import { migrate } from '../../src/replication/replica/postgres/migrate.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { deadlineIn } from '../../src/base/runtime/deadline.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { fenceOlderGateways } from '../../src/data/metadata/keyspaces/older-gateways.ts';
import { startTestCluster } from '../support/cluster.ts';
import { pgbouncer, startPooler } from '../support/pgbouncer.ts';
import { eventually, openReplica, openStore, waitUntilHealthy } from '../support/store.ts';

// The tests run in order, as the steps of one rollout from commit b7a170a.
const ids = ['replica-1', 'replica-2', 'replica-3'];
const olderMigrations = mkdtempSync(join(tmpdir(), 'quorate-b7a170a-'));
let cluster;
let gateway;

/** Does what a gateway of b7a170a does before it uses a database. */
const startOlder = (id) =>
  migrate(cluster.url(id), {
    ...{ replica: id, log: silentLog, timeoutMs: 20_000 },
    directory: olderMigrations,
  });

async function withSession(connectionString, name, work) {
  const client = new pg.Client({ connectionString, application_name: name });
  await client.connect();
  try {
    return await work(client);
  } finally {
    await client.end();
  }
}

const writeAs = (name, id, sql = `delete from cells where key = 'no such key'`) =>
  withSession(cluster.url(id), name, (client) => client.query(sql));
const fence = (feature = 'users') =>
  fenceOlderGateways(gateway.deps, gateway.cluster, 'store access rules', feature);
const levelOf = async (id) =>
  (await cluster.query(id, 'select min_gateway_level as level from replica'))[0].level;
const replicaOf = (id) => gateway.cluster.replica(id);
const levels = () => Promise.all(ids.map(levelOf));

async function expectLockedOut(id) {
  await eventually(async () => expect(await levelOf(id)).toBe(2), 30_000);
  await expect(startOlder(id)).rejects.toThrow('was migrated by a newer Quorate');
  await expect(writeAs('quorate-gateway', id)).rejects.toThrow('upgrade this gateway');
}

beforeAll(async () => {
  const filter = (path) => !path.endsWith('.sql') || basename(path) < '0022';
  cpSync('migrations', olderMigrations, { recursive: true, filter });
  cluster = await startTestCluster({ migrated: false });
  await Promise.all(ids.map(startOlder));
  gateway = openStore(cluster.replicas);
  await waitUntilHealthy(gateway);
}, 120_000);
afterAll(async () => {
  await gateway?.close();
  await cluster?.stop();
  rmSync(olderMigrations, { recursive: true });
});

test('older gateways start and write until a new feature is used', async () => {
  for (const id of ids) {
    expect(await startOlder(id)).toEqual([]);
    for (const name of ['quorate', 'quorate-gateway']) await writeAs(name, id);
  }
});

test.each(['quorate', 'quorate-gateway', 'quorate-gateway - 10.0.0.7:51234'])(
  'one session named "%s" blocks the feature, and no replica is marked',
  async (name) => {
    await withSession(cluster.url('replica-2'), name, () =>
      expect(fence()).rejects.toMatchObject({
        code: 'QUORUM_UNAVAILABLE',
        message: expect.stringMatching(/^Cannot store access rules: .*"replica-2".* Upgrade or/),
      }),
    );
    expect(await levels()).toEqual([0, 0, 0]);
  },
);

(pgbouncer ? test : test.skip)('an older gateway behind PgBouncer blocks it too', async () => {
  const pooler = await startPooler(cluster.url('replica-1'), 'session');
  try {
    await withSession(pooler.url, 'quorate-gateway', async (client) => {
      await client.query('select 1');
      await expect(fence()).rejects.toThrow('connected to replica "replica-1"');
    });
    // The pooler keeps the backend open, but it must no longer count as a gateway.
    const { identityStore } = gateway.cluster.replica('replica-1');
    await eventually(async () =>
      expect(await identityStore.connectedLevels(deadlineIn(systemClock, 5_000))).toEqual([
        gatewayLevel,
      ]),
    );
  } finally {
    await pooler.stop();
  }
});

test('a feature that b7a170a has locks out only the gateways before it', async () => {
  await withSession(cluster.url('replica-2'), 'quorate-gateway', () =>
    eventually(() => fence('keyspaceModes')),
  );
  expect(await levels()).toEqual([1, 1, 1]);
  expect(await startOlder('replica-2')).toEqual([]);
  await writeAs('quorate-gateway', 'replica-2');
  await expect(writeAs('quorate', 'replica-2')).rejects.toThrow('upgrade this gateway');
});

test('without a majority, the feature is refused and no replica is marked', async () => {
  await Promise.all([cluster.kill('replica-2'), cluster.kill('replica-3')]);
  await expect(fence()).rejects.toThrow('1 of 2 required replicas responded');
  expect(await levelOf('replica-1')).toBe(1);
  await cluster.restart('replica-2');
});

test('with one replica down, older gateways can no longer start or write', async () => {
  // The fence bypasses the circuit breakers, so its success would not show that replica-2 is in use again.
  await waitUntilHealthy({ cluster: { replicas: ids.slice(0, 2).map(replicaOf) } });
  await eventually(fence, 30_000);
  for (const id of ['replica-1', 'replica-2']) await expectLockedOut(id);
  for (const sql of ['delete from hints', 'update replica set fence = fence + 1'])
    await expect(writeAs('quorate-gateway', 'replica-1', sql)).rejects.toThrow('upgrade');
  await gateway.store.createKeyspace({ tenant: 'acme' }, 'carts', {});
});

test('a repeated call reaches no replica', async () => {
  const checks = gateway.cluster.members.map(({ identityStore }) =>
    jest.spyOn(identityStore, 'connectedLevels'),
  );
  await fence();
  for (const check of checks) expect(check).not.toHaveBeenCalled();
});

test('another gateway marks the replica that was down', async () => {
  await gateway.close();
  await cluster.restart('replica-3');
  expect(await levelOf('replica-3')).toBe(1);
  gateway = openStore(cluster.replicas);
  await waitUntilHealthy(gateway);
  await expectLockedOut('replica-3');
});

test('a wiped replica is marked again', async () => {
  await cluster.disks.wipe('replica-3');
  await expectLockedOut('replica-3');
});

test('the first transaction locks out gateways that have indexes but no transactions', async () => {
  await eventually(() => fence('indexes'), 30_000);
  await eventually(async () => expect(await levels()).toEqual([3, 3, 3]), 30_000);
  await writeAs('quorate-gateway-3', 'replica-1');
  await withSession(cluster.url('replica-2'), 'quorate-gateway-3', () =>
    expect(fence('transactions')).rejects.toThrow('connected to replica "replica-2"'),
  );
  await eventually(() => fence('transactions'), 30_000);
  await eventually(async () => expect(await levels()).toEqual([4, 4, 4]), 30_000);
  for (const name of ['quorate-gateway-2', 'quorate-gateway-3 - 10.0.0.7:51234'])
    await expect(writeAs(name, 'replica-1')).rejects.toThrow('upgrade this gateway');
  await writeAs('quorate-gateway-4', 'replica-1');
});

test('this version is locked out by a later one', async () => {
  await gateway.close();
  await cluster.query('replica-1', `update replica set min_gateway_level = ${gatewayLevel + 1}`);
  const replica = openReplica(cluster.replicas[0]);
  await expect(replica.ping(deadlineIn(systemClock, 5_000))).rejects.toThrow(
    'upgrade this gateway',
  );
  await replica.close();
});
