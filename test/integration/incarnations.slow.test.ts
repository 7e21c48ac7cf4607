import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { pino } from 'pino';
import { startGateway } from '../../src/app/assembly/gateway.ts';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { checkConfig } from '../../src/base/config/config.ts';
import type { ConsistencyOptions } from '../../src/data/service/store.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { statuses } from '../support/bench.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { waitUntilHealthy, eventually, openStore, pause } from '../support/store.ts';
import { generousTimeouts } from '../support/timeouts.ts';

const me = { tenant: 'acme' };
const keyspace = 'carts';
const victim = 'replica-2';
/** Longer than any request in these tests, which must also see a replica in REPAIRING within this time. */
const identity = { settleMs: 6_000 };
let cluster: TestCluster;
let gateway: AssembledStore;

beforeAll(async () => {
  cluster = await startTestCluster();
  gateway = openStore(cluster.replicas, { identity });
  await waitUntilHealthy(gateway);
  await gateway.store.createKeyspace(me, keyspace, {});
});
afterAll(async () => {
  await gateway.close();
  await cluster.stop();
});

const put = (key: string, value: string, asked: ConsistencyOptions = {}, context?: string) =>
  gateway.store.put(me, { keyspace, key, value, context }, asked);
const get = (key: string, asked: ConsistencyOptions = {}) =>
  gateway.store.get(me, { keyspace, key }, asked);
const values = async (key: string, asked: ConsistencyOptions = {}) =>
  (await get(key, asked)).entry.live.map(({ value }) => value);

function shown(id = victim) {
  return gateway.store.cluster().replicas.find((replica) => replica.id === id)!;
}

async function row(id = victim) {
  const sql =
    'select incarnation::text, state, repair_cause, promise_floor::text, fence::int from replica';
  const [found] = await cluster.query<{
    incarnation: string;
    state: string;
    repair_cause: string;
    promise_floor: string;
    fence: number;
  }>(id, sql);
  return found!;
}

/** Sends reads until the gateway reports the victim in `state`. */
async function seenAs(state: string): Promise<void> {
  await eventually(async () => {
    await get('any', { level: 'ALL' }).catch(() => undefined);
    expect(shown().state).toBe(state);
  }, 40_000);
}

/** Waits until the others have observed the victim's last write. A restore within one heartbeat is out of scope. */
async function witnessed(): Promise<void> {
  const greatest = 'select max(xid)::text as xid from changes';
  const [last] = await cluster.query<{ xid: string }>(victim, greatest);
  const others = cluster.replicas.filter(({ id }) => id !== victim);
  await eventually(async () => {
    for (const { id } of others) {
      const told = `select xid >= $1::xid8 as told from witnesses where replica = $2`;
      expect(await cluster.query(id, told, [last!.xid, victim])).toEqual([{ told: true }]);
    }
  }, 30_000);
}

/** Takes the readmission lease, so that the replica stays REPAIRING until the returned function is called. */
async function holdAdmission(): Promise<() => Promise<void>> {
  const lease = `update replica set repair_owner = 'a test', repair_until = clock_timestamp() + interval '5 minutes'`;
  const release = `update replica set repair_owner = '', repair_until = '-infinity'`;
  await cluster.query(victim, lease);
  return async () => {
    await cluster.query(victim, release);
  };
}

/** Returns each replica's keys and digests. */
async function holdings(): Promise<string[]> {
  const sql = `select key, digest::text from cells where keyspace = $1 and digest <> 0 order by key`;
  const all = await Promise.all(
    cluster.replicas.map(({ id }) => cluster.query(id, sql, [keyspace])),
  );
  return all.map((rows) => JSON.stringify(rows));
}

const writers: (() => void)[] = [];
afterEach(() => writers.forEach((stop) => stop()));

/** Writes at QUORUM. The returned function stops it after at least ten writes, and returns the acknowledged keys. */
function writing(prefix: string): () => Promise<string[]> {
  const acknowledged: string[] = [];
  let isOver: boolean = false;
  writers.push(() => (isOver = true));
  const writer = (async () => {
    const isStopped = (): boolean => isOver;
    for (let nth = 0; !isStopped(); nth += 1) {
      const key = `${prefix}-${nth}`;
      const done = await put(key, `${nth}`).catch(() => undefined);
      if (done) acknowledged.push(key);
      await pause(20);
    }
  })();
  return async () => {
    await eventually(async () => expect(acknowledged.length).toBeGreaterThan(10));
    isOver = true;
    await writer;
    return acknowledged;
  };
}

test('the first start bootstraps one cluster in which every replica votes', async () => {
  const sql = "select cluster, name, state, server <> '' as placed from replica";
  const rows = await Promise.all(cluster.replicas.map(({ id }) => cluster.query(id, sql)));
  const [first] = rows[0] as { cluster: string }[];
  expect(rows.flat()).toEqual(
    cluster.replicas.map(({ id }) => ({
      cluster: first!.cluster,
      name: id,
      state: 'admitted',
      placed: true,
    })),
  );
});

describe('a replica whose data directory was wiped', () => {
  // Guard: `GuardedReplica.votes`. Without it, ONE and QUORUM reads would use the empty replica.
  test('accepts writes but does not vote until repaired, and no data is lost', async () => {
    const before = await row();
    const keys = Array.from({ length: 20 }, (_, nth) => `wiped-${nth}`);
    await Promise.all(keys.map((key) => put(key, '"old"')));
    const stop = writing('wiped-meanwhile');
    await cluster.disks.wipe(victim);
    await seenAs('REPAIRING');
    const letGo = await holdAdmission();
    expect((await row()).repair_cause).toBe('empty');
    const written = await eventually(() => put('wiped-now', '1', { level: 'ALL' }));
    expect(statuses(written.receipt.replicas)).toMatchObject({ [victim]: 'OK' });
    for (const key of keys) {
      expect(await values(key, { level: 'ONE' })).toEqual(['"old"']);
      const read = await get(key);
      expect(statuses(read.receipt.replicas)[victim]).not.toBe('OK');
      expect(read.entry.live.map(({ value }) => value)).toEqual(['"old"']);
    }
    await letGo();
    await seenAs('UP');
    const acknowledged = await stop();
    const after = await row();
    expect(after).toMatchObject({ state: 'admitted' });
    expect(after.incarnation).not.toBe(before.incarnation);
    expect(shown().incarnation).toBe(after.incarnation);
    expect(BigInt(after.promise_floor)).toBeGreaterThan(0n);
    await gateway.deps.repair.idle();
    for (const key of acknowledged) expect(await values(key)).toHaveLength(1);
    const [a, b, c] = await holdings();
    expect([b, c]).toEqual([a, a]);
  });

  test('takes part in consensus again', async () => {
    await cluster.kill('replica-3');
    const asked = { level: 'LINEARIZABLE' } as const;
    const done = await gateway.store.compareAndSet(
      me,
      { keyspace, key: 'elected', expect: { absent: true }, value: '"me"' },
      {},
    );
    expect(done.applied).toBe(true);
    expect(await values('elected', asked)).toEqual(['"me"']);
    await cluster.restart('replica-3');
    await waitUntilHealthy(gateway);
  });
});

describe('a replica restored from an older copy', () => {
  // Guards: `findDataLoss`, without which the copy would vote under its old incarnation, and `resolveStaleCopy`.
  test('gets a new incarnation and does not resurrect deleted keys', async () => {
    await put('kept', '"first"');
    const doomed = await put('doomed', '"alive"', { level: 'ALL' });
    const copy = await cluster.disks.copyDisk(victim);
    await waitUntilHealthy(gateway);
    const before = await row();
    await put('kept', '"second"', {}, gateway.store.contextOf((await get('kept')).entry));
    const context = gateway.store.contextOf(doomed.entry);
    await gateway.store.delete(me, { keyspace, key: 'doomed', context }, { level: 'ALL' });
    const late = Array.from({ length: 20 }, (_, nth) => `late-${nth}`);
    await Promise.all(late.map((key) => put(key, '1')));
    await witnessed();
    const stop = writing('restored-meanwhile');
    await cluster.disks.restoreDisk(victim, copy);
    await seenAs('REPAIRING');
    const letGo = await holdAdmission();
    const repairing = await row();
    expect(repairing).toMatchObject({ repair_cause: 'copy' });
    expect(repairing.incarnation).not.toBe(before.incarnation);
    expect(await values('kept', { level: 'ONE' })).toEqual(['"second"']);
    expect(await values('doomed', { level: 'ONE' })).toEqual([]);
    await letGo();
    await seenAs('UP');
    const acknowledged = await stop();
    expect((await row()).incarnation).toBe(repairing.incarnation);
    expect(await values('kept', { level: 'ALL' })).toEqual(['"second"']);
    expect(await values('doomed', { level: 'ALL' })).toEqual([]);
    for (const key of [...late, ...acknowledged]) expect(await values(key)).toHaveLength(1);
  });

  test('drops old keys that no other replica holds, and logs how many', async () => {
    await waitUntilHealthy(gateway);
    for (const key of ['lost-1', 'lost-2']) await put(key, '1', { level: 'ALL' });
    const copy = await cluster.disks.copyDisk(victim);
    await waitUntilHealthy(gateway);
    await gateway.close();
    const removal = `delete from cells where key like 'lost-%'`;
    for (const { id } of cluster.replicas) await cluster.query(id, removal);
    const told: object[] = [];
    const log = pino({ level: 'warn' }, { write: (line) => void told.push(JSON.parse(line)) });
    gateway = openStore(cluster.replicas, { identity, log, repair: { tombstoneGraceMs: 0 } });
    await waitUntilHealthy(gateway);
    await put('late', '1', { level: 'ALL' });
    await witnessed();
    await cluster.disks.restoreDisk(victim, copy);
    await seenAs('REPAIRING');
    await seenAs('UP');
    expect(told).toContainEqual(expect.objectContaining({ replica: victim, keys: 2 }));
    expect(await values('lost-1', { level: 'ALL' })).toEqual([]);
    await gateway.close();
    gateway = openStore(cluster.replicas, { identity });
    await waitUntilHealthy(gateway);
  }, 90_000);

  test('is detected by a new gateway from the stored observations', async () => {
    const copy = await cluster.disks.copyDisk(victim);
    await waitUntilHealthy(gateway);
    await put('unseen', '1', { level: 'ALL' });
    await witnessed();
    const { incarnation } = await row();
    await gateway.close();
    await cluster.disks.restoreDisk(victim, copy);
    gateway = openStore(cluster.replicas, { identity });
    await seenAs('REPAIRING');
    expect((await row()).incarnation).not.toBe(incarnation);
    await seenAs('UP');
    expect(await values('unseen', { level: 'ALL' })).toEqual(['1']);
  });

  test('a promoted standby gets a new incarnation even if it looks complete', async () => {
    // Guard: the timeline check in `describeMove`. The heartbeat and transaction ids are current, so nothing else
    // detects the failover.
    await waitUntilHealthy(gateway);
    await put('failed-over', '1', { level: 'ALL' });
    await gateway.close();
    const before = await row();
    const standby = await cluster.disks.copyDisk(victim);
    writeFileSync(join(standby, 'standby.signal'), '');
    const started = cluster.disks.restoreDisk(victim, standby);
    await eventually(() => cluster.query(victim, 'select pg_promote(true, 30)'), 40_000);
    await started;
    gateway = openStore(cluster.replicas, { identity });
    await seenAs('REPAIRING');
    const after = await row();
    expect(after).toMatchObject({ repair_cause: 'copy' });
    expect(after.incarnation).not.toBe(before.incarnation);
    expect(await cluster.query(victim, 'select timeline from replica')).toEqual([{ timeline: 2 }]);
    await seenAs('UP');
    expect(await values('failed-over', { level: 'ALL' })).toEqual(['1']);
  }, 90_000);

  test('a restart or a crash does not change the incarnation', async () => {
    const before = await row();
    await waitUntilHealthy(gateway);
    await put('restarted', '1', { level: 'ALL' });
    await cluster.restart(victim);
    await waitUntilHealthy(gateway);
    await put('restarted', '2', { level: 'ALL' });
    await cluster.kill(victim);
    await cluster.restart(victim);
    await seenAs('UP');
    expect((await row()).incarnation).toBe(before.incarnation);
  });
});

describe('a gateway refuses to start', () => {
  let foreign: TestCluster;

  beforeAll(async () => {
    foreign = await startTestCluster({ replicas: 1 });
    const other = openStore(foreign.replicas);
    await waitUntilHealthy(other);
    await other.store.createKeyspace(me, keyspace, {});
    await other.close();
  });
  afterAll(() => foreign.stop());

  async function refusalOf(urls: readonly (readonly [string, string])[]): Promise<string> {
    const config = checkConfig(
      {
        replicas: urls.map(([id, url]) => ({ id, url })),
        signingKeys: ['a signing key that nobody else has'],
        listen: { port: 0, host: '127.0.0.1' },
        timeouts: generousTimeouts,
      },
      'test',
    );
    const options = { config, log: silentLog, mode: 'serve' } as const;
    const started = await startGateway(options).catch((error: unknown) => error);
    if (started instanceof Error) return started.message;
    await (started as Awaited<ReturnType<typeof startGateway>>).drain();
    return 'it started';
  }
  const url = (id: string): string => cluster.url(id);
  const own = () => cluster.replicas.map(({ id }) => [id, url(id)] as const);

  test('if two URLs point to one database', async () => {
    const again = new URL(url('replica-1'));
    again.hostname = 'localhost';
    const [one, two] = own();
    expect(await refusalOf([one!, two!, ['replica-3', again.href]])).toBe(
      'Replicas "replica-1" and "replica-3" are the same database. Each replica needs its own database.',
    );
  });

  test('if a database belongs to another cluster', async () => {
    const [one, two] = own();
    const theirs = [['replica-3', foreign.url('replica-1')]] as const;
    expect(await refusalOf([one!, two!, ...theirs])).toMatch(/belongs to a different cluster/);
  });

  test('if two URLs are swapped', async () => {
    const swapped = [
      ['replica-1', url('replica-2')],
      ['replica-2', url('replica-1')],
      ['replica-3', url('replica-3')],
    ] as const;
    expect(await refusalOf(swapped)).toMatch(
      /^The URL of replica "replica-[12]" points to the database of replica "replica-[21]"/,
    );
  });

  test('control: it starts with the correct URLs', async () => {
    expect(await refusalOf(own())).toBe('it started');
  });
});
