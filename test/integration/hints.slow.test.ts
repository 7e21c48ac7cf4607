import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { emptyCell, seenNothing, write } from '../../src/replication/causality/cell.ts';
import type { ConsistencyOptions } from '../../src/data/service/store.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { rejectionOf, statuses } from '../support/bench.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { generousTimeouts } from '../support/timeouts.ts';
import { waitUntilHealthy, eventually, openReplica, openStore } from '../support/store.ts';

/**
 * Five replicas, with three per key. Nothing is read and anti-entropy is off, so only hints can update a replica that
 * was down.
 */
const repair = { antiEntropyEveryMs: 0 };
// A killed replica refuses connections immediately, so long timeouts cost nothing and keep a slow replica from counting
// as down.
const options = { repair, ...generousTimeouts };
const me = { tenant: 'acme' };
const longMs = 60_000;
let cluster: TestCluster;
let gateway: AssembledStore;

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 5 });
  gateway = openStore(cluster.replicas, options);
  await waitUntilHealthy(gateway);
  await gateway.store.createKeyspace(me, 'carts', { replicationFactor: 3 });
  const conflicts = 'LAST_WRITE_WINS';
  await gateway.store.createKeyspace(me, 'profiles', { conflicts, replicationFactor: 3 });
}, 120_000);
afterAll(async () => {
  await gateway.close();
  await cluster.stop();
});

const put = (
  key: string,
  value: string,
  asked: ConsistencyOptions = {},
  more: { sloppy?: boolean } = {},
) => gateway.store.put(me, { keyspace: 'carts', key, value, ...more }, asked);

async function holdersOf(keyspace: string, key: string): Promise<readonly string[]> {
  const found = await gateway.store.keyspace(me, keyspace);
  return gateway.cluster.placeKey(found!, key).targets.map(({ replica }) => replica.id);
}

/** Returns a key's row on each replica as JSON, or '[]' if it has none. */
async function rows(ids: readonly string[], keyspace: string, key: string): Promise<string[]> {
  const sql = `select siblings, context, digest::text, stamp from cells
    where tenant = 'acme' and keyspace = $1 and key = $2 and digest <> 0`;
  const found = await Promise.all(ids.map((id) => cluster.query(id, sql, [keyspace, key])));
  return found.map((row) => JSON.stringify(row));
}

/** Returns the number of hints per target, summed over the replicas that are up. */
async function kept(away: readonly string[] = []): Promise<Record<string, number>> {
  const sql = 'select target, count(*)::int as hints from hints group by target';
  const up = cluster.replicas.filter(({ id }) => !away.includes(id));
  const found = await Promise.all(
    up.map(({ id }) => cluster.query<{ target: string; hints: number }>(id, sql)),
  );
  const sums: Record<string, number> = {};
  for (const { target, hints } of found.flat()) sums[target] = (sums[target] ?? 0) + hints;
  return sums;
}

const openHintsFor = (victim: string): number =>
  gateway.store.cluster().replicas.find(({ id }) => id === victim)!.openHints;

describe('a replica that was down during writes', () => {
  const victim = 'replica-2';
  const names = Array.from({ length: 60 }, (_, nth) => `key-${nth}`);
  const written: (readonly [keyspace: string, key: string])[] = [];
  const missed: string[] = [];

  beforeAll(async () => {
    await Promise.all(names.map((key) => put(key, '"before"', { level: 'ALL' })));
    for (const key of names) if ((await holdersOf('carts', key)).includes(victim)) missed.push(key);
    const plain = openStore(cluster.replicas, { ...options, hints: { enabled: false } });
    await waitUntilHealthy(plain);
    await cluster.kill(victim);
    for (const [nth, key] of names.entries()) {
      const what = { keyspace: 'carts', key };
      const asked: ConsistencyOptions = { level: nth % 5 === 0 ? 'LINEARIZABLE' : 'QUORUM' };
      await (nth % 7 === 0 ? gateway.store.delete(me, what, asked) : put(key, '"during"', asked));
      await gateway.store.put(me, { keyspace: 'profiles', key, value: '1' }, {});
      await plain.store.put(me, { keyspace: 'carts', key: `${key}-plain`, value: '1' }, {});
      written.push(['carts', key], ['profiles', key]);
    }
    await plain.close();
  }, 120_000);

  test('has hints that are visible in SQL and in the API', async () => {
    await eventually(async () => {
      expect((await kept([victim]))[victim]).toBeGreaterThanOrEqual(missed.length);
      expect(openHintsFor(victim)).toBe((await kept([victim]))[victim]);
    });
    const sql = `select h.*, round(extract(epoch from h.expires_at - h.created_at) / 60)::int as minutes
      from hints h where target = $1 and keyspace = 'carts' and key = $2`;
    const up = cluster.replicas.filter(({ id }) => id !== victim);
    const found = await Promise.all(
      up.map(({ id }) => cluster.query(id, sql, [victim, missed[0]])),
    );
    const [hint] = found.flat();
    const siblings = found.flat().map((one) => one['siblings'] as string);
    expect(hint).toMatchObject({ tenant: 'acme', epoch: 1, claimed_by: null });
    expect(hint!['minutes']).toBe(180);
    const [row] = await rows(
      (await holdersOf('carts', missed[0]!)).filter((id) => id !== victim).slice(0, 1),
      'carts',
      missed[0]!,
    );
    const [held] = JSON.parse(row!) as { siblings: string }[];
    expect(siblings).toContain(held!.siblings);
  });

  test('receives its hints on recovery and converges without a read', async () => {
    expect(missed.length).toBeGreaterThan(10);
    await cluster.restart(victim);
    await eventually(async () => expect(await kept()).toEqual({}), longMs);
    for (const [keyspace, key] of written) {
      const found = await rows(await holdersOf(keyspace, key), keyspace, key);
      expect(found[0]).not.toBe('[]');
      expect(new Set(found).size).toBe(1);
    }
    await eventually(async () => expect(openHintsFor(victim)).toBe(0));
  }, 120_000);

  test('control: lacks the writes of a gateway with hints disabled', async () => {
    const lacking: string[] = [];
    for (const key of names.map((name) => `${name}-plain`)) {
      const holders = await holdersOf('carts', key);
      if (!holders.includes(victim)) continue;
      if ((await rows([victim], 'carts', key))[0] === '[]') lacking.push(key);
    }
    expect(lacking.length).toBeGreaterThan(10);
  });
});

test('two gateways share hint delivery without duplicating work', async () => {
  // Guard: `claimed_until` in `claimHints`. Without it, the sum below is too high.
  const [victim] = await holdersOf('carts', 'any');
  const hints = { replayPerSecond: 100, claimMs: 30_000 };
  const others = [1, 2].map(() => openStore(cluster.replicas, { ...options, hints }));
  // Wait for replicas that are merely slow, so that all hints are for the victim.
  const patience = { mintMs: 15_000, hints: { pollIntervalMs: 3_600_000 } };
  const idle = openStore(cluster.replicas, { ...options, ...patience });
  const keyspace = 'shared';
  await waitUntilHealthy(idle, ...others);
  await idle.store.createKeyspace(me, keyspace, { replicationFactor: 5 });
  const keys = Array.from({ length: 400 }, (_, nth) => `key-${nth}`);
  await gateway.close();
  try {
    await cluster.kill(victim!);
    await Promise.all(
      keys.map((key) =>
        idle.store.put(me, { keyspace, key, value: '1' }, { level: 'QUORUM', timeoutMs: 20_000 }),
      ),
    );
    await idle.close();
    expect(await kept([victim!])).toEqual({ [victim!]: keys.length });
    await cluster.restart(victim!);
    await eventually(async () => expect(await kept()).toEqual({}), longMs);
    const replayed = await Promise.all(others.map(replayedBy));
    for (const count of replayed) expect(count).toBeGreaterThan(0);
    expect(replayed[0]! + replayed[1]!).toBe(keys.length);
    const sql = `select count(*)::int as changes from changes where keyspace = 'shared'`;
    expect(await cluster.query(victim!, sql)).toEqual([{ changes: keys.length }]);
  } finally {
    await Promise.all(others.map((other) => other.close()));
    gateway = openStore(cluster.replicas, options);
  }
  await waitUntilHealthy(gateway);
}, 120_000);

async function replayedBy({ deps }: AssembledStore): Promise<number> {
  const { values } = await deps.metrics.hints.get();
  return values.find(({ labels }) => labels.result === 'replayed')?.value ?? 0;
}

test('a hint for a former owner goes to the current primaries', async () => {
  // Guard: `deliverKey` looks up the key's current primaries.
  const holders = await holdersOf('carts', 'moved');
  const holder = cluster.replicas.find(({ id }) => !holders.includes(id))!;
  const replica = openReplica(holder, generousTimeouts);
  const call = { deadlineMs: systemClock.monotonicMs() + 20_000 };
  const dot = { actor: 'a', counter: 1 };
  const version = { dot, writeId: 'w', writtenAtUs: 1, value: '"late"' };
  const cell = write(emptyCell, seenNothing, version);
  const ref = { tenant: 'acme', storageName: 'carts', key: 'moved' };
  const common = { ref, cell, stamp: '', epoch: 0, ttlMs: 3_600_000 };
  await replica.putHint({ ...common, target: 'replica-gone' }, call);
  await replica.close();
  await eventually(async () => expect(await kept()).toEqual({}), longMs);
  const found = await rows(holders, 'carts', 'moved');
  expect(found[0]).toContain('late');
  expect(new Set(found).size).toBe(1);
}, 90_000);

describe('with primaries of a key down', () => {
  const key = 'sloppy';
  let primaries: readonly string[];
  let fallbacks: readonly string[];
  const asked: ConsistencyOptions = { level: 'QUORUM', timeoutMs: 15_000 };

  beforeAll(async () => {
    primaries = await holdersOf('carts', key);
    fallbacks = cluster.replicas.flatMap(({ id }) => (primaries.includes(id) ? [] : [id]));
    await waitUntilHealthy(gateway);
    await put(key, '"before"', { level: 'ALL' });
    await Promise.all(primaries.slice(1).map((id) => cluster.kill(id)));
    await eventually(async () => {
      await put(key, '"probe"', { level: 'ONE' });
      const states = gateway.store.cluster().replicas.filter(({ state }) => state === 'DOWN');
      expect(states).toHaveLength(2);
    }, longMs);
  }, 120_000);

  test('a hint counts as an acknowledgement only for a sloppy write', async () => {
    // Guard: a hint counts only if the request is sloppy (see replication/coordinator/hinting.ts).
    const refused = await rejectionOf(put(key, '"refused"', asked));
    expect(refused).toMatchObject({ code: 'QUORUM_UNAVAILABLE', outcome: 'NONE' });
    const { receipt } = await put(key, '"two away"', asked, { sloppy: true });
    expect(receipt).toMatchObject({ required: 2, answered: 1, overlapping: false });
    expect(receipt.hinted).toBeGreaterThanOrEqual(1);
    expect(statuses(receipt.replicas)[primaries[0]!]).toBe('OK');
    const stoodIn = receipt.replicas.filter(({ role }) => role === 'FALLBACK');
    expect(stoodIn.map(({ status }) => status)).toContain('HINTED');
  }, 60_000);

  test('a sloppy write with all primaries down is delivered when they recover', async () => {
    await cluster.kill(primaries[0]!);
    const { receipt, entry } = await eventually(
      () => put(key, '"all away"', asked, { sloppy: true }),
      longMs,
    );
    expect(receipt).toMatchObject({ required: 2, answered: 0, overlapping: false });
    const stoodIn = receipt.replicas.filter(({ role }) => role === 'FALLBACK');
    expect(stoodIn.map(({ replica, status }) => `${replica} ${status}`).sort()).toEqual(
      fallbacks.map((id) => `${id} HINTED`).sort(),
    );
    expect(entry.live.map(({ value }) => value)).toEqual(['"all away"']);
    expect((await rows(fallbacks, 'carts', key)).join()).toContain('all away');

    await Promise.all(primaries.map((id) => cluster.restart(id)));
    await eventually(async () => expect(await kept()).toEqual({}), longMs);
    const found = await rows(primaries, 'carts', key);
    for (const value of ['two away', 'all away']) expect(found[0]).toContain(value);
    expect(new Set(found).size).toBe(1);
    expect(await rows(fallbacks, 'carts', key)).toEqual(fallbacks.map(() => '[]'));
  }, 180_000);
});
