import { writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { StoreError } from '../../src/base/errors.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { waitUntilHealthy, eventually, openStore, pause } from '../support/store.ts';
import { lostWrites, type Acknowledged, type History } from '../service/write/lost-writes.ts';
import { runSeed as seed } from '../support/seed.ts';

const me = { tenant: 'acme' };
const clients = 64;
const keys = Array.from({ length: 200 }, (_, nth) => `key-${String(nth).padStart(3, '0')}`);
/** Six seconds are enough to kill and restart a replica. 20 seconds cover more interleavings. */
const durationMs = Number(process.env['QUORATE_TEST_CHURN_MS'] ?? 6_000);

let cluster: TestCluster;
let gateways: readonly AssembledStore[];

beforeAll(async () => {
  cluster = await startTestCluster();
  const first = openStore(cluster.replicas);
  await waitUntilHealthy(first);
  gateways = [first, openStore(cluster.replicas)];
  await waitUntilHealthy(...gateways);
  await gateways[0]!.store.createKeyspace(me, 'carts', { maxSiblings: 1_000 });
  await gateways[0]!.store.createKeyspace(me, 'profiles', { conflicts: 'LAST_WRITE_WINS' });
});
afterAll(async () => {
  await Promise.all(gateways.map((gateway) => gateway.close()));
  await cluster.stop();
});

/** Writes random keys, sometimes with the context of a read and sometimes without. */
async function client(name: number, history: History, until: () => boolean): Promise<void> {
  const random = seededRandom(seed + name);
  for (let nth = 0; !until(); nth += 1) {
    const key = keys[Math.floor(random.next() * keys.length)]!;
    const { store } = gateways[Math.floor(random.next() * gateways.length)]!;
    const value = `"${name}-${nth}"`;
    const start = systemClock.monotonicMs();
    let seen: readonly string[] = [];
    let context: string | undefined;
    try {
      if (random.next() < 0.6) {
        const level = random.next() < 0.5 ? 'ONE' : 'QUORUM';
        const { entry } = await store.get(me, { keyspace: 'carts', key }, { level });
        seen = entry.live.map((sibling) => sibling.value ?? '');
        context = store.contextOf(entry);
      }
      const level = random.next() < 0.3 ? 'ONE' : 'QUORUM';
      await store.put(me, { keyspace: 'carts', key, value, context }, { level });
      history.push({ key, value, seen, status: 'ok', start, end: systemClock.monotonicMs() });
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      const status = error.outcome === 'UNKNOWN' ? 'unknown' : 'fail';
      history.push({
        key,
        value,
        seen,
        status,
        start,
        end: systemClock.monotonicMs(),
        code: error.code,
      });
      // A fast rejection does not yield to the event loop, so retrying without a delay would starve the health probes.
      await pause(10);
    }
  }
}

async function rowsOf(keyspace: string): Promise<ReadonlyMap<string, string>[]> {
  const sql = `select key, siblings || context || digest::text || stamp as row from cells where tenant = 'acme' and keyspace = $1 and digest <> 0`;
  const found = await Promise.all(
    cluster.replicas.map(({ id }) =>
      cluster.query<{ key: string; row: string }>(id, sql, [keyspace]),
    ),
  );
  return found.map((rows) => new Map(rows.map(({ key, row }) => [key, row])));
}

describe(`64 clients at two gateways (seed ${seed}), while a replica is killed and restarted`, () => {
  const history: History = [];

  test('keep writing throughout', async () => {
    let isOver: boolean = false;
    const running = Promise.all(
      Array.from({ length: clients }, (_, name) => client(name, history, () => isOver)),
    );
    /** Waits until more than `count` writes that started after `sinceMs` have been acknowledged. */
    const acknowledged = (count: number, sinceMs = 0): Promise<void> =>
      eventually(async () => {
        const done = history.filter(({ status, start }) => status === 'ok' && start > sinceMs);
        expect(done.length).toBeGreaterThan(count);
      }, 60_000);
    try {
      await pause(durationMs / 4);
      await cluster.kill('replica-2');
      const killedMs = systemClock.monotonicMs();
      await pause(durationMs / 4);
      await acknowledged(50, killedMs);
      await cluster.restart('replica-2');
      await pause(durationMs / 2);
      await acknowledged(500);
    } finally {
      isOver = true;
      await running;
    }
    const file = process.env['QUORATE_TEST_HISTORY'];
    if (file !== undefined)
      writeFileSync(
        file,
        history.map((line) => `${JSON.stringify({ op: 'write', ...line })}\n`).join(''),
      );
  }, 180_000);

  test('lose no acknowledged write, unless a later writer had seen it', async () => {
    await waitUntilHealthy(...gateways);
    const final = new Map<string, readonly string[]>();
    for (const key of keys) {
      const { entry } = await gateways[1]!.store.get(
        me,
        { keyspace: 'carts', key },
        { level: 'ALL' },
      );
      final.set(
        key,
        entry.live.map(({ value }) => value ?? ''),
      );
    }
    expect(lostWrites(history, final)).toEqual([]);
    // Control: the checker detects a value that was removed.
    const victim = history.find(
      ({ key, value, status }) => status === 'ok' && final.get(key)?.includes(value),
    )!;
    const robbed = new Map(final).set(
      victim.key,
      final.get(victim.key)!.filter((value) => value !== victim.value),
    );
    expect(lostWrites(history, robbed).map(({ value }: Acknowledged) => value)).toEqual([
      victim.value,
    ]);
  });

  test('store only values that a client wrote', async () => {
    const written = new Set(history.map(({ key, value }) => `${key} ${value}`));
    for (const rows of await rowsOf('carts')) {
      for (const [key, row] of rows) {
        for (const [, value] of row.matchAll(/"value":("[^"]+")/g))
          expect(written).toContain(`${key} ${value}`);
      }
    }
  });

  test('leave all replicas identical after one read of each key', async () => {
    await Promise.all(
      keys.map((key) => gateways[0]!.store.get(me, { keyspace: 'carts', key }, {})),
    );
    await Promise.all(gateways.map(({ deps }) => deps.repair.idle()));
    const [one, ...others] = await rowsOf('carts');
    expect(one!.size).toBeGreaterThan(150);
    for (const other of others) expect(Object.fromEntries(other)).toEqual(Object.fromEntries(one!));
  });
});

describe('LAST_WRITE_WINS with two gateways and a replica that missed writes', () => {
  test('one read of each key makes all replicas match the result', async () => {
    const names = keys.slice(0, 20);
    const put = (key: string, value: string, via: number) =>
      gateways[via]!.store.put(me, { keyspace: 'profiles', key, value }, {});
    await Promise.all(names.map((key, nth) => put(key, '"before"', nth % 2)));
    await cluster.kill('replica-3');
    await Promise.all(names.flatMap((key) => [put(key, '"a"', 0), put(key, '"b"', 1)]));
    await cluster.restart('replica-3');
    await waitUntilHealthy(...gateways);
    const seen = new Map<string, string>();
    for (const key of names) {
      const { entry } = await gateways[0]!.store.get(me, { keyspace: 'profiles', key }, {});
      expect(entry.live).toHaveLength(1);
      seen.set(key, entry.live[0]!.value!);
    }
    await gateways[0]!.deps.repair.idle();
    const rows = await rowsOf('profiles');
    for (const key of names) {
      expect(new Set(rows.map((held) => held.get(key))).size).toBe(1);
      expect(rows[2]!.get(key)).toContain(`"value":${seen.get(key)}`);
      expect(seen.get(key)).not.toBe('"before"');
    }
  });
});
