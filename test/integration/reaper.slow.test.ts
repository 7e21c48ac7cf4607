import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import type { Cell } from '../../src/replication/causality/cell.ts';
import type { Keyspace, KeyspaceSettings } from '../../src/data/metadata/keyspaces/keyspace.ts';
import { joinInto } from '../../src/replication/repair/join-into.ts';
import { markEmptyRows } from '../../src/replication/replica/postgres/mark-empty-rows.ts';
import type { Replica } from '../../src/replication/replica/replica.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { waitUntilHealthy, eventually, openStore } from '../support/store.ts';

/** The grace period is zero here, so only the other purge conditions protect a tombstone. */
const ids = ['replica-1', 'replica-2', 'replica-3'];
const caller = { tenant: 't' };

let cluster: TestCluster;
let gateway: AssembledStore;
let keyspace: Keyspace;
let made = 0;

const open = (graceMs = 0): AssembledStore =>
  openStore(cluster.replicas, {
    repair: { antiEntropyEveryMs: 0, tombstoneGraceMs: graceMs },
    hints: { enabled: false },
  });

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 3 });
  gateway = open();
}, 120_000);
afterAll(async () => {
  await gateway.close();
  await cluster.stop();
});
beforeEach(async () => {
  // Some tests restart a replica.
  await waitUntilHealthy(gateway);
  await make();
});
afterEach(async () => {
  for (const id of ids) await cluster.query(id, 'delete from hints');
});

async function make(settings: Partial<KeyspaceSettings> = {}): Promise<void> {
  keyspace = await eventually(() => gateway.store.createKeyspace(caller, `k${++made}`, settings));
}
const replicas = (): readonly Replica[] => gateway.cluster.replicas;
const view = () => gateway.cluster.repairView(keyspace);
const repair = () => gateway.repair.antiEntropy.run({ tenant: 't', keyspace: keyspace.name });
const reap = (by = gateway) => by.repair.reaper.reap(view());
const soon = () => ({ deadlineMs: systemClock.monotonicMs() + 10_000 });
const ref = (key: string) => ({ tenant: 't', storageName: keyspace.storageName, key });
const put = (key: string, more = {}) =>
  gateway.store.put(
    caller,
    { keyspace: keyspace.name, key, value: '1', ...more },
    { level: 'QUORUM' },
  );
const remove = (key: string, level: 'QUORUM' | 'ALL' | 'LINEARIZABLE' = 'ALL') =>
  gateway.store.delete(caller, { keyspace: keyspace.name, key }, { level });

async function cellAt(replica: Replica, key: string): Promise<Cell> {
  return (await replica.read(ref(key), soon())).cell;
}

async function rows(id: string): Promise<number> {
  const sql = 'select count(*)::int as rows from cells where keyspace = $1';
  const [row] = await cluster.query<{ rows: number }>(id, sql, [keyspace.storageName]);
  return row!.rows;
}

/** Returns the keys visible at ALL. */
async function shown(): Promise<readonly string[]> {
  const keys: string[] = [];
  const what = { keyspace: keyspace.name, first: 1_000 };
  for (let after: string | undefined; ;) {
    const page = await gateway.store.range(caller, { ...what, after }, { level: 'ALL' });
    keys.push(...page.edges.map(({ entry }) => entry.key));
    if (!page.hasNextPage) return keys;
    after = page.edges.at(-1)?.cursor;
  }
}

/** Runs `act` on 50 keys at a time. */
async function inTurns(keys: readonly string[], act: (key: string) => Promise<unknown>) {
  for (let at = 0; at < keys.length; at += 50)
    await Promise.all(keys.slice(at, at + 50).map((key) => eventually(() => act(key), 30_000)));
}

/** Waits until background replication has finished. */
async function settled(): Promise<void> {
  await eventually(async () => expect((await repair()).different).toBe(0), 30_000);
}

test('a key that consensus has touched leaves no row, also if the oldest gateways emptied it', async () => {
  const at = (key: string) => ({ keyspace: keyspace.name, key });
  await gateway.store.put(caller, { ...at('purged'), value: '1' }, { level: 'LINEARIZABLE' });
  await remove('purged', 'LINEARIZABLE');
  await gateway.store.compareAndSet(
    caller,
    { ...at('refused'), expect: { value: '0' }, value: '1' },
    {},
  );
  const oldest = `insert into cells (tenant, keyspace, key, siblings, context, digest, promised, token)
    values ('t', $1, 'oldest', '[]', '{}', 0, 4097, 1)`;
  await cluster.query(ids[0]!, oldest, [keyspace.storageName]);
  const rowsAfterRound = async () => {
    await gateway.repair.loop.round();
    return Promise.all(ids.map(rows));
  };
  await eventually(async () => expect(await rowsAfterRound()).toEqual([1, 0, 0]), 60_000);
  await markEmptyRows(cluster.url(ids[0]!), 20_000);
  await eventually(async () => expect(await rowsAfterRound()).toEqual([0, 0, 0]), 60_000);
  await gateway.store.put(caller, { ...at('purged'), value: '2' }, { level: 'LINEARIZABLE' });
  expect(await shown()).toEqual(['purged']);
}, 150_000);

describe('a tombstone', () => {
  test('is purged once all replicas hold it', async () => {
    await put('kept');
    await put('key');
    await remove('key');
    await settled();
    expect(await reap()).toEqual({ collected: 1, kept: 0 });
    expect(await Promise.all(ids.map(rows))).toEqual([1, 1, 1]);
    expect(await shown()).toEqual(['kept']);
    expect(await reap()).toEqual({ collected: 0, kept: 0 });
    await put('key');
    expect(await shown()).toEqual(['kept', 'key'].toSorted());
  });

  test('is retained during the grace period', async () => {
    await put('key');
    await remove('key');
    await settled();
    const patient = open(60_000);
    expect(await reap(patient)).toEqual({ collected: 0, kept: 0 });
    await patient.close();
    expect(await reap()).toEqual({ collected: 1, kept: 0 });
  });

  test('is retained while a hint for the key exists (trap 8: a late hint)', async () => {
    await put('key');
    await settled();
    const before = await cellAt(replicas()[0]!, 'key');
    await remove('key');
    await settled();
    const hint = { target: 'replica-3', ref: ref('key'), cell: before, stamp: '', epoch: 1 };
    await replicas()[0]!.putHint({ ...hint, ttlMs: 3_600_000 }, soon());
    expect(await reap()).toEqual({ collected: 0, kept: 1 });
    await cluster.query('replica-1', 'delete from hints');
    expect(await reap()).toEqual({ collected: 1, kept: 0 });
    // Control: delivering the hint after the purge resurrects the value.
    const convergence = view().convergence;
    await joinInto(replicas()[2]!, { ref: ref('key'), cell: before, convergence }, soon());
    expect(await shown()).toEqual(['key']);
  });

  test('does not delete a newer write when it reappears (trap 7: an older tombstone)', async () => {
    await put('key');
    await remove('key');
    const [first, second, third] = replicas();
    const tombstone = await cellAt(first!, 'key');
    await settled();
    await reap();
    await put('key');
    await settled();
    const { convergence } = view();
    await joinInto(third!, { ref: ref('key'), cell: tombstone, convergence }, soon());
    await repair();
    const cells = await Promise.all([first!, second!, third!].map((one) => cellAt(one, 'key')));
    expect(new Set(cells.map(digestOf)).size).toBe(1);
    expect(await shown()).toEqual(['key']);
  });

  test('written by consensus leaves its promise, so older ballots stay rejected', async () => {
    await eventually(() =>
      gateway.store.put(
        caller,
        { keyspace: keyspace.name, key: 'key', value: '1' },
        { level: 'LINEARIZABLE' },
      ),
    );
    await settled();
    const before = await cellAt(replicas()[0]!, 'key');
    await remove('key', 'LINEARIZABLE');
    await settled();
    expect(await reap()).toEqual({ collected: 1, kept: 0 });
    const stored = await replicas()[0]!.read(ref('key'), soon());
    expect(stored).toMatchObject({ digest: 0n });
    expect(stored.promised).toBeGreaterThan(0);
    const { convergence } = view();
    const join = { ref: ref('key'), cell: before, convergence };
    expect(await joinInto(replicas()[0]!, join, soon())).toMatchObject({ status: 'refused' });
    expect(await shown()).toEqual([]);
  });

  test('is retained while an idempotent retry may need its outcome', async () => {
    await put('key');
    const what = { keyspace: keyspace.name, key: 'key', idempotencyKey: 'once' };
    await gateway.store.delete(caller, what, { level: 'ALL' });
    await settled();
    expect(await reap()).toEqual({ collected: 0, kept: 1 });
    const again = await gateway.store.delete(caller, what, { level: 'ALL' });
    expect(again.entry.live).toEqual([]);
  });

  test('that was partly purged is restored by repair and purged again', async () => {
    await put('key');
    await remove('key');
    await settled();
    const [first] = replicas();
    const { digest } = await first!.read(ref('key'), soon());
    await first!.collect(ref('key'), digest, soon());
    expect(await reap()).toMatchObject({ collected: 0 });
    expect(await repair()).toMatchObject({ different: 1, repaired: 1 });
    expect(await shown()).toEqual([]);
    expect(await reap()).toEqual({ collected: 1, kept: 0 });
  });

  test('is not purged while a replica is down, so none of 1,000 deleted keys returns', async () => {
    const keys = Array.from({ length: 1_000 }, (_, nth) => `key-${nth}`);
    await inTurns(keys, (key) => put(key));
    await settled();
    await cluster.kill('replica-3');
    await inTurns(keys, (key) => remove(key, 'QUORUM'));
    await eventually(async () => {
      expect(gateway.cluster.replicas.find(({ id }) => id === 'replica-3')?.state).toBe('DOWN');
    });
    const collected = await reap().catch(() => ({ collected: 0 }));
    expect(collected.collected).toBe(0);
    await cluster.restart('replica-3');
    await eventually(async () => expect((await repair()).failed).toBe(0), 60_000);
    await waitUntilHealthy(gateway);
    await settled();
    expect(await shown()).toEqual([]);
    await cluster.query('replica-1', 'delete from hints');
    await cluster.query('replica-2', 'delete from hints');
    await eventually(async () => {
      await reap();
      expect(await Promise.all(ids.map(rows))).toEqual([0, 0, 0]);
    }, 60_000);
    expect((await repair()).compared).toBe(0);
  }, 240_000);

  test('control: purging it while a replica is down resurrects the key', async () => {
    await put('key');
    await settled();
    await cluster.kill('replica-3');
    await eventually(() => remove('key', 'QUORUM'), 30_000);
    // Bypasses the check that all N primaries hold the tombstone.
    for (const replica of replicas().slice(0, 2)) {
      const { digest } = await replica.read(ref('key'), soon());
      await replica.collect(ref('key'), digest, soon());
    }
    for (const id of ids.slice(0, 2)) await cluster.query(id, 'delete from hints');
    await cluster.restart('replica-3');
    await eventually(async () => expect((await repair()).failed).toBe(0), 60_000);
    await waitUntilHealthy(gateway);
    expect(await shown()).toEqual(['key']);
  }, 120_000);
});

describe('an expiry (trap 9: on one replica only)', () => {
  test('is stored in the version, is identical on all replicas and changes no digest', async () => {
    await put('key', { ttlSeconds: 8 });
    await settled();
    const [row] = await Promise.all(ids.map((id) => expiryAt(id, 'key')));
    expect(await Promise.all(ids.map((id) => expiryAt(id, 'key')))).toEqual([row, row, row]);
    const live = await cellAt(replicas()[0]!, 'key');
    expect(await shown()).toEqual(['key']);
    await eventually(async () => expect(await shown()).toEqual([]));
    // Guard: the digest covers the stored expiry time, so expiring changes nothing.
    expect(await repair()).toMatchObject({ compared: 1, different: 0, cellsRead: 0 });
    for (const replica of replicas()) expect(await cellAt(replica, 'key')).toEqual(live);
    expect(await reap()).toEqual({ collected: 1, kept: 0 });
    expect(await Promise.all(ids.map(rows))).toEqual([0, 0, 0]);
  });

  test('that a replica missed reaches it through repair', async () => {
    await put('key');
    await settled();
    const [first, second, third] = replicas();
    const before = await third!.read(ref('key'), soon());
    await put('key', { context: await contextOf('key'), ttlSeconds: 1 });
    await settled();
    // Simulates a replica that missed the write.
    const { digest } = await third!.read(ref('key'), soon());
    await third!.collect(ref('key'), digest, soon());
    await third!.swap(ref('key'), { expected: 0n, next: before.cell }, soon());
    await eventually(async () => {
      const nowMs = systemClock.nowMs();
      const { siblings } = await cellAt(first!, 'key');
      expect(siblings.every(({ expiresAtMs }) => (expiresAtMs ?? Infinity) < nowMs)).toBe(true);
    }, 20_000);
    expect(await repair()).toMatchObject({ different: 1, repaired: 1 });
    expect(await cellAt(third!, 'key')).toEqual(await cellAt(second!, 'key'));
    expect(await shown()).toEqual([]);
  });
});

async function contextOf(key: string): Promise<string> {
  const { entry } = await gateway.store.get(caller, { keyspace: keyspace.name, key }, {});
  return gateway.store.contextOf(entry);
}

async function expiryAt(id: string, key: string): Promise<unknown> {
  const sql = `select siblings::json -> 0 ->> 'expiresAtMs' as at, gone_at, digest from cells where keyspace = $1 and key = $2`;
  const [row] = await cluster.query(id, sql, [keyspace.storageName, key]);
  return row;
}
