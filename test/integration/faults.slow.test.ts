import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import { emptyCell, seenNothing, write } from '../../src/replication/causality/cell.ts';
import type { ConsistencyOptions } from '../../src/data/service/store.ts';
import { ReplicaError } from '../../src/replication/replica/replica.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { rejectionOf, statuses } from '../support/bench.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { waitUntilHealthy, eventually, openReplica, openStore, pause } from '../support/store.ts';

const me = { tenant: 'acme' };
let cluster: TestCluster;
let gateway: AssembledStore;

beforeAll(async () => {
  cluster = await startTestCluster();
  gateway = openStore(cluster.replicas);
  await waitUntilHealthy(gateway);
  await gateway.store.createKeyspace(me, 'carts', {});
  await gateway.store.createKeyspace(me, 'profiles', { conflicts: 'LAST_WRITE_WINS' });
});
afterAll(async () => {
  await gateway.close();
  await cluster.stop();
});

const put = (key: string, value: string, options: ConsistencyOptions = {}, keyspace = 'carts') =>
  gateway.store.put(me, { keyspace, key, value }, options);
const get = (key: string, options: ConsistencyOptions = {}, keyspace = 'carts') =>
  gateway.store.get(me, { keyspace, key }, options);

async function rows(keyspace: string, key: string): Promise<string[]> {
  const sql =
    'select siblings, context, digest::text, stamp from cells where keyspace = $1 and key = $2';
  const found = await Promise.all(
    cluster.replicas.map(({ id }) => cluster.query(id, sql, [keyspace, key])),
  );
  return found.map((row) => JSON.stringify(row));
}

describe.each(['killed', 'frozen'] as const)('with one replica %s', (how) => {
  const victim = 'replica-2';
  const healthy = ['replica-1', 'replica-3'];
  const keys = Array.from({ length: 6 }, (_, nth) => `${how}-${nth}`);

  async function hintedValues(key: string) {
    const sql = "select siblings from hints where target = $1 and keyspace = 'carts' and key = $2";
    const found = await Promise.all(healthy.map((id) => cluster.query(id, sql, [victim, key])));
    return found.flat().flatMap(({ siblings }) => JSON.parse(siblings).map(({ value }) => value));
  }

  beforeAll(async () => {
    await Promise.all(keys.map((key) => put(key, '"before"', { level: 'ALL' })));
    if (how === 'killed') await cluster.kill(victim);
    else await cluster.freeze(victim);
    // A response in flight marks the replica as alive for 5 ms. A write in that window would race with the fault.
    await eventually(async () =>
      expect(gateway.cluster.replica(victim).hasRespondedWithin(10)).toBe(false),
    );
  });

  test('QUORUM writes and reads keep working from the first request', async () => {
    for (const key of keys) {
      const seen = await get(key);
      expect(seen.entry.live.map(({ value }) => value)).toEqual(['"before"']);
      const context = gateway.store.contextOf(seen.entry);
      const args = { keyspace: 'carts', key, value: '"during"', context };
      const answer = await gateway.store.put(me, args, {});
      expect(answer.receipt.answered).toBeGreaterThanOrEqual(2);
      await put(key, '1', {}, 'profiles');
    }
    expect(
      (await gateway.store.range(me, { keyspace: 'carts', prefix: how }, {})).edges,
    ).toHaveLength(keys.length);
  });

  test('ALL fails and reports the status of each replica', async () => {
    for (const [nth, key] of keys.entries()) {
      const work =
        nth % 2
          ? put(key, '"all"', { level: 'ALL', timeoutMs: 4_000 })
          : get(key, { level: 'ALL', timeoutMs: 4_000 });
      const refused = await rejectionOf(work);
      expect(['QUORUM_UNAVAILABLE', 'WRITE_UNCERTAIN', 'READ_TIMEOUT']).toContain(refused.code);
      if (nth % 2) expect(refused.code).not.toBe('READ_TIMEOUT');
      expect(refused.details['required']).toBe(3);
      const told = statuses(refused.details['perReplica']);
      expect(Object.keys(told).sort()).toEqual(['replica-1', 'replica-2', 'replica-3']);
      // A silent replica gets a hint while the write waits. The error says so if the call expires before the request.
      if (told[victim] === 'HINTED') expect(await hintedValues(key)).toContain('all');
      else expect(['DOWN', 'TIMEOUT']).toContain(told[victim]);
      for (const well of healthy) expect(['OK', 'NOT_ASKED', 'PENDING']).toContain(told[well]);
      expect(JSON.stringify(refused.details)).not.toMatch(/postgres(ql)?:\/\//);
    }
  });

  test('the replica is marked down, and a rejected write stores nothing', async () => {
    await eventually(async () => {
      await get(keys[0]!);
      const view = gateway.store.cluster().replicas.find(({ id }) => id === victim)!;
      expect(view.state).toBe('DOWN');
    });
    const refused = await rejectionOf(put(`${how}-never`, '1', { level: 'ALL' }));
    expect(refused).toMatchObject({
      code: 'QUORUM_UNAVAILABLE',
      outcome: 'NONE',
      details: { alive: 2 },
    });
    expect((await get(`${how}-never`)).entry.live).toEqual([]);
  });

  test('after it returns, one QUORUM read of each key makes all three rows identical', async () => {
    if (how === 'killed') await cluster.restart(victim);
    else await cluster.thaw(victim);
    await waitUntilHealthy(gateway);
    await Promise.all(keys.flatMap((key) => [get(key), get(key, {}, 'profiles')]));
    await gateway.deps.repair.idle();
    for (const key of keys) {
      for (const keyspace of ['carts', 'profiles']) {
        const found = await rows(keyspace, key);
        expect(found[0]).not.toBe('[]');
        expect(new Set(found).size).toBe(1);
      }
    }
    for (const key of keys) {
      const values = (await get(key)).entry.live.map(({ value }) => value);
      expect(values).toContain('"during"');
      expect(values).not.toContain('"before"');
    }
  });
});

describe('with two replicas killed', () => {
  beforeAll(async () => {
    await put('two', '"here"', { level: 'ALL' });
    await Promise.all([cluster.kill('replica-1'), cluster.kill('replica-3')]);
  });
  afterAll(async () => {
    await Promise.all([cluster.restart('replica-1'), cluster.restart('replica-3')]);
    await waitUntilHealthy(gateway);
  });

  test('QUORUM fails and ONE succeeds', async () => {
    const reading = await rejectionOf(get('two'));
    expect(reading).toMatchObject({
      code: 'QUORUM_UNAVAILABLE',
      outcome: 'NONE',
      details: { required: 2, alive: 1 },
    });
    expect(statuses(reading.details['perReplica'])).toMatchObject({
      'replica-1': 'DOWN',
      'replica-3': 'DOWN',
    });
    expect((await rejectionOf(put('two', '2'))).outcome).toBe('NONE');
    const answer = await get('two', { level: 'ONE' });
    expect(answer.entry.live.map(({ value }) => value)).toEqual(['"here"']);
    expect(answer.receipt).toMatchObject({ required: 1, answered: 1 });
    const written = await put('two-one', '1', { level: 'ONE' });
    expect(statuses(written.receipt.replicas)).toMatchObject({
      'replica-1': 'DOWN',
      'replica-2': 'OK',
      'replica-3': 'DOWN',
    });
    expect(
      (await gateway.store.range(me, { keyspace: 'carts', prefix: 'two' }, { level: 'ONE' })).edges,
    ).toHaveLength(2);
    expect(
      (await rejectionOf(gateway.store.range(me, { keyspace: 'carts', prefix: 'two' }, {}))).code,
    ).toBe('QUORUM_UNAVAILABLE');
  });

  test('a new gateway serves ONE, and does not report a missing keyspace without a quorum', async () => {
    const late = openStore(cluster.replicas);
    try {
      const args = { keyspace: 'carts', key: 'two' };
      const answer = await eventually(() => late.store.get(me, args, { level: 'ONE' }));
      expect(answer.entry.live.map(({ value }) => value)).toEqual(['"here"']);
      const refused = await rejectionOf(
        late.store.get(me, { keyspace: 'nowhere', key: 'two' }, { level: 'ONE' }),
      );
      expect(refused.code).toBe('QUORUM_UNAVAILABLE');
    } finally {
      await late.close();
    }
  });
});

describe('a statement sent to a frozen server', () => {
  const swapOf = (key: string) => {
    const version = { dot: { actor: 'a', counter: 1 }, writeId: key, writtenAtUs: 1, value: '1' };
    const next = write(emptyCell, seenNothing, version);
    return { ref: { tenant: 'acme', storageName: 'carts', key }, request: { expected: 0n, next } };
  };

  test('is applied only if the server thaws before its deadline', async () => {
    const replica = openReplica(cluster.replicas[2]!);
    try {
      await replica.ping({ deadlineMs: systemClock.monotonicMs() + 5_000 });
      const warm = swapOf('zombie-warm');
      await replica.swap(warm.ref, warm.request, { deadlineMs: systemClock.monotonicMs() + 5_000 });
      await cluster.freeze('replica-3');
      const [late, patient] = [swapOf('zombie-late'), swapOf('zombie-patient')];
      const nowMs = systemClock.monotonicMs();
      const abandoned = replica.swap(late.ref, late.request, { deadlineMs: nowMs + 2_000 });
      const waited = replica.swap(patient.ref, patient.request, { deadlineMs: nowMs + 30_000 });
      const fault: unknown = await abandoned.catch((error: unknown) => error);
      expect(fault).toBeInstanceOf(ReplicaError);
      expect(fault).toMatchObject({ fault: 'TIMEOUT', maybeApplied: true });
      await pause(200);
      await cluster.thaw('replica-3');
      expect(await waited).toEqual({ status: 'swapped' });
      await pause(200);
      const there = await replica.read(patient.ref, {
        deadlineMs: systemClock.monotonicMs() + 5_000,
      });
      expect(there.digest).toBe(digestOf(patient.request.next));
      const gone = await replica.read(late.ref, { deadlineMs: systemClock.monotonicMs() + 5_000 });
      expect(gone.digest).toBe(0n);
    } finally {
      await cluster.thaw('replica-3');
      await replica.close();
    }
  });
});

describe('gateway shutdown', () => {
  test('finishes in bounded time while a replica is frozen', async () => {
    const leaving = openStore(cluster.replicas);
    await waitUntilHealthy(leaving);
    await leaving.store.get(me, { keyspace: 'carts', key: 'two' }, { level: 'ALL' });
    await cluster.freeze('replica-1');
    try {
      // The replica thaws only afterwards, so a close that waited for it would never return.
      await leaving.close();
    } finally {
      await cluster.thaw('replica-1');
    }
  });
});

describe('a replica with a new incarnation', () => {
  test('mints no dots for the old incarnation, and is soon UP again', async () => {
    await waitUntilHealthy(gateway); // The previous test froze a replica, which may still be marked down.
    await put('renamed', '1', { level: 'ALL' });
    const sql =
      'update replica set incarnation = gen_random_uuid(), fence = fence + 1000 returning incarnation::text';
    const [now] = await cluster.query<{ incarnation: string }>('replica-1', sql);
    for (let nth = 0; nth < 4; nth += 1) {
      expect((await put(`renamed-${nth}`, '1')).receipt.answered).toBeGreaterThanOrEqual(2);
    }
    let tries = 0;
    await eventually(async () => {
      await put(`renamed-again-${++tries}`, '2');
      expect(gateway.store.cluster().replicas.find(({ id }) => id === 'replica-1')).toMatchObject({
        state: 'UP',
        incarnation: now!.incarnation,
      });
    });
  });
});
