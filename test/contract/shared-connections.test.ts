import { afterAll, afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import pg from 'pg';
import { Connections } from '../../src/app/assembly/connections.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { gatewayLevel } from '../../src/replication/replica/gateway-level.ts';
import { idleTimeoutMs } from '../../src/replication/replica/postgres/batching/slot.ts';
import { ChangeNotifier } from '../../src/replication/replica/postgres/changes/change-notifier.ts';
import { connect } from '../../src/replication/replica/postgres/connection/connection.ts';
import { startTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/store.ts';
import { startTcpProxy } from '../support/tcp-proxy.ts';

// A write's notification follows it at some later time, and would use or open a connection in the middle of a test.
jest.spyOn(ChangeNotifier.prototype, 'schedule').mockImplementation(() => undefined);

let cluster;
let close;
beforeAll(async () => void (cluster = await startTestCluster({ replicas: 1, shared: true })));
afterEach(() => close?.());
afterAll(() => cluster.stop());

const query = (sql) => cluster.query('replica-1', sql);
const sessions = `pg_stat_activity where datname = current_database() and application_name like 'quorate-gateway%'`;
const countSessions = async () => (await query(`select from ${sessions}`)).length;

/** Opens a gateway's clients for one database. Its clock can jump ahead, which also fires its long timers. */
function openGateway(region = 'here', url = cluster.replicas[0].url) {
  let aheadMs = 0;
  const timers = new Set<() => void>();
  const clock = {
    ...systemClock,
    monotonicMs: () => systemClock.monotonicMs() + aheadMs,
    after(delayMs, task) {
      if (delayMs !== 5_000) return systemClock.after(delayMs, task);
      timers.add(task);
      return () => void timers.delete(task);
    },
  };
  const config = {
    region: 'here',
    timeouts: { connectMs: 20_000, requestMs: 20_000 },
    pool: { readConnections: 4, writeConnections: 4, remoteConnections: 8 },
  };
  const deps = { clock, log: silentLog, metrics: createMetrics(), weights: { of: () => 1 } };
  const connections = new Connections({ config, ...deps });
  const replica = connections.open({ ...cluster.replicas[0], region, url });
  close = () => Promise.all([replica.close(), connections.closeAll()]);
  const inTime = () => ({ deadlineMs: clock.monotonicMs() + 10 * idleTimeoutMs });
  const ref = (key) => ({ tenant: 't', storageName: 'k', key });
  let ballot = Date.now();
  const read = (key = 'a') => replica.read(ref(key), inTime());
  const write = (key = 'a') => replica.prepare(ref(key), (ballot += 1), inTime());
  const gossip = { gateway: 'g', rows: [], keys: [], maxAgeMs: 1 };
  const calls = [
    read,
    write,
    () => replica.ping(inTime()),
    () => connections.gossipTables[0].exchange(gossip, inTime()),
  ];
  return {
    ...{ replica, inTime, read, write, calls },
    everything: () => Promise.all(calls.map((call) => call())),
    /** Gives each of the four batchers one connection. */
    async connect() {
      for (const call of calls) await call();
      await eventually(async () => expect(replica.shared.openSlots).toHaveLength(4));
      await write();
      await read();
    },
    async load() {
      const keys = Array.from({ length: 150 }, (_, n) => `k${n}`);
      await Promise.all(keys.flatMap((key) => [read(key), write(key)]));
    },
    pass(ms) {
      aheadMs += ms;
      for (const task of [...timers]) if (timers.delete(task)) task();
    },
  };
}

/** Lets time pass, with a call of every kind now and then, until the gateway has this many connections. */
function idleUntil(gateway, count) {
  return eventually(async () => {
    for (const call of gateway.calls) await call();
    gateway.pass(idleTimeoutMs / 3);
    expect(await countSessions()).toBe(count);
    expect(gateway.replica.shared.openSlots).toHaveLength(count);
  });
}

test.each([
  ['here', 1],
  ['far', 4],
])('with only background calls, a replica in the region "%s" keeps %i', async (region, kept) => {
  const gateway = openGateway(region);
  const { replica, inTime } = gateway;
  for (let round = 0; round < 2; round++) {
    await eventually(async () => {
      await Promise.all([gateway.load(), gateway.everything()]);
      expect(await countSessions()).toBeGreaterThan(Math.max(kept, 3));
    });
    await idleUntil(gateway, kept);
    expect(await replica.identityStore.connectedLevels(inTime())).toEqual([gatewayLevel]);
  }
});

test('a replica that is far away keeps its connections, even in the same region', async () => {
  const { url } = cluster.replicas[0];
  const proxy = await startTcpProxy(url);
  const gateway = openGateway('here', proxy.url(url));
  try {
    await gateway.connect();
    gateway.pass(1);
    proxy.delay(15);
    await gateway.read();
    gateway.pass(2 * idleTimeoutMs);
    expect(gateway.replica.shared.openSlots).toHaveLength(4);
  } finally {
    await close();
    await proxy.close();
  }
});

test('the first writes leave the reads their connection, however slowly their own opens', async () => {
  const { url } = cluster.replicas[0];
  const proxy = await startTcpProxy(url);
  const gateway = openGateway('here', proxy.url(url));
  try {
    await gateway.read();
    proxy.delay(15);
    const first = gateway.write('a');
    await systemClock.sleep(5);
    await Promise.all([first, gateway.write('b')]);
    const lanes = gateway.replica.shared.openSlots.map(({ connection }) => connection.lane);
    expect(lanes).toContain('read');
  } finally {
    await close();
    await proxy.close();
  }
});

test('reads that have a connection leave the writes theirs', async () => {
  const gateway = openGateway();
  await gateway.connect();
  const scan = { tenant: 't', storageName: 'k', limit: 1, bytes: 1_000, reverse: false };
  const reads = Array.from({ length: 20 }, (_, n) => [
    gateway.read(`k${n}`),
    gateway.replica.scan({ ...scan, from: `k${n}` }, gateway.inTime()),
  ]);
  await Promise.all(reads.flat());
  const lanes = gateway.replica.shared.openSlots.map(({ connection }) => connection.lane);
  expect(lanes).toContain('write');
});

test('no call fails when connections close just before, with or just after it', async () => {
  const gateway = openGateway();
  for (let round = 0; round < 12; round++) {
    if (round % 4 === 0) await gateway.load();
    if (round % 3 === 0) gateway.pass(idleTimeoutMs);
    const calling = gateway.everything();
    if (round % 3 === 2) await new Promise(setImmediate);
    if (round % 3 > 0) gateway.pass(idleTimeoutMs);
    await expect(calling).resolves.toHaveLength(4);
  }
});

test('a write that waits for a lock on the last connection holds up no other call', async () => {
  const gateway = openGateway();
  await idleUntil(gateway, 1);
  const client = new pg.Client(cluster.replicas[0].url);
  await client.connect();
  try {
    // The write must outwait a slow machine.
    await gateway.write();
    await gateway.replica.shared.openSlots[0].connection.runScript('set lock_timeout = 0');
    await client.query(`begin; select from cells where key = 'a' for update`);
    const writing = gateway.write();
    await eventually(async () =>
      expect(await query(`select from ${sessions} and wait_event_type = 'Lock'`)).toHaveLength(1),
    );
    await gateway.replica.ping(gateway.inTime());
    await client.query('commit');
    await expect(writing).resolves.toBeDefined();
  } finally {
    await client.end();
  }
});

test('load is served on the last connection if the database accepts no other, even after an error', async () => {
  const gateway = openGateway();
  await idleUntil(gateway, 1);
  const database = new URL(cluster.replicas[0].url).pathname.slice(1);
  const admin = new pg.Client(cluster.replicas[0].url.replace(`/${database}`, '/postgres'));
  await admin.connect();
  try {
    await admin.query(`alter database "${database}" allow_connections false`);
    for (let round = 0; round < 3; round++) {
      await expect(Promise.all([gateway.load(), gateway.everything()])).resolves.toBeDefined();
      const failing = { statement: { name: 'failing', text: 'select 1 / 0' }, writes: false };
      const { deadlineMs } = gateway.inTime();
      await expect(gateway.replica.identityStore.run(failing, [], deadlineMs)).rejects.toThrow(
        'division by zero',
      );
    }
  } finally {
    await admin.query(`alter database "${database}" allow_connections true`);
    await admin.end();
  }
});

test('a connection that changes its lane has the settings of one opened for that lane', async () => {
  const lanes = ['read', 'write', 'control'];
  const options = { url: cluster.replicas[0].url, clock: systemClock, connectMs: 20_000 };
  const opened = await Promise.all(lanes.map((lane) => connect({ ...options, lane, onLost() {} })));
  close = () => Promise.all(opened.map((connection) => connection.close()));
  const settingsOf = (connection) => connection.runScript('select name, setting from pg_settings');
  const expected = await Promise.all(opened.map(settingsOf));
  for (const next of [1, 2, 0, 2, 1, 0]) {
    await opened[0].setLane(lanes[next]);
    expect(await settingsOf(opened[0])).toEqual(expected[next]);
  }
});

test('a session that began while the database was read-only is not lent to writes', async () => {
  const database = new URL(cluster.replicas[0].url).pathname.slice(1);
  const alter = (change) =>
    query(`begin read write; alter database "${database}" ${change}; commit`);
  const gateway = openGateway();
  await gateway.write();
  await query(`select pg_terminate_backend(pid) from ${sessions}`);
  await eventually(async () => expect(gateway.replica.shared.openSlots).toEqual([]));
  await alter('set default_transaction_read_only = on');
  await gateway.read().finally(() => alter('reset default_transaction_read_only'));
  await expect(gateway.write()).resolves.toBeDefined();
});
