import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { MemoryGossipTable } from '../support/memory-replica/memory-gossip-table.ts';
import { migrate } from '../../src/replication/replica/postgres/migrate.ts';
import { postgresGossipTable } from '../../src/replication/replica/postgres/postgres-gossip-table.ts';
import type { GossipRow, GossipTable } from '../../src/replication/replica/gossip-table.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';

const inTime = () => ({ deadlineMs: systemClock.monotonicMs() + 20_000 });
const longMs = 60_000;
let cluster: TestCluster | undefined;

const memory = async (): Promise<GossipTable> => new MemoryGossipTable(systemClock);
const postgres = async (): Promise<GossipTable> => {
  cluster = await startTestCluster({ replicas: 1, shared: true });
  const [{ id, url } = { id: '', url: '' }] = cluster.replicas;
  await migrate(url, { replica: id, log: silentLog, timeoutMs: 20_000 });
  const metrics = createMetrics();
  return postgresGossipTable({ id, url, clock: systemClock, metrics, connectMs: 5_000 });
};

describe.each([
  ['in memory', memory],
  ['in Postgres', postgres],
])('a gossip table %s', (kind, open) => {
  let table: GossipTable;
  beforeAll(async () => void (table = await open()));
  afterAll(async () => {
    await table.close();
    if (kind === 'in Postgres') await cluster?.stop();
  });

  const write = (
    gateway: string,
    payloads: Record<string, string>,
  ): Promise<readonly GossipRow[]> => {
    const rows = Object.entries(payloads).map(([key, payload]) => ({ key, payload }));
    return table.exchange({ gateway, rows, keys: [], maxAgeMs: longMs }, inTime());
  };
  const read = async (gateway: string, keys: string[], maxAgeMs = longMs) => {
    const received = await table.exchange({ gateway, rows: [], keys, maxAgeMs }, inTime());
    return received
      .map(({ key, gateway: from, payload }) => `${from} of ${key}: ${payload}`)
      .toSorted();
  };

  test('returns the latest rows of other gateways for the requested keys', async () => {
    await write('one', { '': 'here', shop: 'old', bank: 'x' });
    await write('one', { shop: 'new' });
    await write('two', { shop: 'mine' });
    expect(await read('two', ['shop', '', 'nobody'])).toEqual([
      'one of : here',
      'one of shop: new',
    ]);
    expect(await read('one', ['shop'])).toEqual(['two of shop: mine']);
    expect(await read('three', [])).toEqual([]);
  });

  test('writes and reads in one call, and reports the age of each row', async () => {
    await write('one', { fresh: 'word' });
    const rows = [{ key: 'fresh', payload: 'other' }];
    const keys = ['fresh'];
    const [row, ...rest] = await table.exchange(
      { gateway: 'two', rows, keys, maxAgeMs: longMs },
      inTime(),
    );
    expect([row, rest]).toMatchObject([{ gateway: 'one', payload: 'word' }, []]);
    expect(row?.ageMs).toBeGreaterThanOrEqual(0);
    expect(row?.ageMs).toBeLessThan(20_000);
  });

  test('omits rows older than maxAgeMs', async () => {
    await write('one', { stale: 'word' });
    await systemClock.sleep(20);
    expect(await read('two', ['stale'], 1)).toEqual([]);
    expect(await read('two', ['stale'])).toHaveLength(1);
  });

  test('handles concurrent writes of the same keys', async () => {
    const tenants = Array.from({ length: 300 }, (_, nth) => [`tenant-${nth}`, 'payload'] as const);
    const forth = Object.fromEntries(tenants);
    const back = Object.fromEntries(tenants.toReversed());
    await Promise.all([write('one', forth), write('two', back), write('one', back)]);
    expect(await read('three', ['tenant-7'])).toHaveLength(2);
  });
});

test('Postgres counts only the live keys of one tenant, page by page', async () => {
  cluster = await startTestCluster({ replicas: 1, shared: true });
  const [{ id, url } = { id: '', url: '' }] = cluster.replicas;
  await migrate(url, { replica: id, log: silentLog, timeoutMs: 20_000 });
  const table = postgresGossipTable({
    id,
    url,
    clock: systemClock,
    metrics: createMetrics(),
    connectMs: 5_000,
  });
  try {
    await cluster.query(
      id,
      `insert into cells (tenant, keyspace, key, siblings, context, digest, gone_at)
       select tenant, keyspace, 'key-' || lpad(n::text, 3, '0'), repeat('v', 10), '{}',
         case when n = 5 then 0 else n end, case n when 6 then 1 when 7 then 99999999999999 end
       from generate_series(1, 20) n, unnest(array['shop', 'bank']) tenant, unnest(array['a', 'b']) keyspace`,
    );
    for (const limit of [1, 3, 7, 20, 40, 41]) {
      const found = { a: { keys: 0, bytes: 0 }, b: { keys: 0, bytes: 0 } };
      let after;
      do {
        const page = await table.sizes({ tenant: 'shop', after, limit }, inTime());
        for (const { storageName, keys, bytes } of page.sizes) {
          found[storageName as 'a'].keys += keys;
          found[storageName as 'a'].bytes += bytes;
        }
        after = page.last;
      } while (after);
      // Of the 20 keys, one is empty and one is deleted. Each has 7 + 10 bytes.
      const each = { keys: 18, bytes: 18 * 17 };
      expect([limit, found]).toEqual([limit, { a: each, b: each }]);
    }
  } finally {
    await table.close();
    await cluster.stop();
  }
});
