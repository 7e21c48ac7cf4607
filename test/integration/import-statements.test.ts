import { afterAll, expect, jest, test } from '@jest/globals';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { PreparedStatements } from '../../src/replication/replica/postgres/connection/prepared.ts';
import { startTestCluster } from '../support/cluster.ts';
import { openStore, waitUntilHealthy } from '../support/store.ts';

const me = { tenant: 'acme' };
const keyspace = 'imported';
let cluster, gateway;
afterAll(async () => {
  jest.restoreAllMocks();
  await gateway.close();
  await cluster.stop();
});

test('a batch of 200 imported rows takes at most three inserts on each replica, and no swap', async () => {
  const monotonicMs = jest.spyOn(systemClock, 'monotonicMs');
  cluster = await startTestCluster({ shared: true });
  gateway = openStore(cluster.replicas);
  await waitUntilHealthy(gateway);
  const { store } = gateway;
  await store.createKeyspace(me, keyspace, { conflicts: 'MERGE' });
  const keys = Array.from({ length: 200 }, (_, nth) => `row/${nth}`);
  const { entries } = await store.getMany(me, { keyspace, keys }, { level: 'ALL' });
  const items = entries.map((entry) => ({
    key: entry.key,
    value: '{"n":1}',
    context: store.contextOf(entry, me),
    idempotencyKey: 'once',
  }));

  // On a slow machine, time slices would otherwise split the batch.
  monotonicMs.mockReturnValue(systemClock.monotonicMs());
  const run = jest.spyOn(PreparedStatements.prototype, 'run');
  await store.putMany(me, { keyspace, items }, { level: 'ALL' });

  const sent = run.mock.calls
    .filter(([, [, keyspaces]]) => Array.isArray(keyspaces) && keyspaces.includes(keyspace))
    .map(([{ name }, [, , rows]]) => ({ name, rows }));
  const writes = sent.filter(({ name }) => name.startsWith('quorate_swap'));
  expect(new Set(writes.map(({ name }) => name))).toEqual(new Set(['quorate_swap_insert']));
  expect(writes.flatMap(({ rows }) => rows)).toHaveLength(3 * keys.length);
  // A replica mints its own rows, and receives those of the other two.
  expect(writes.length).toBeLessThanOrEqual(3 * 3);
  // It gets at most the shared lookup and a probe, which may be hedged on the other two.
  expect(sent.filter(({ name }) => name === 'quorate_read').length).toBeLessThanOrEqual(3 * 4);
});
