import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import pg from 'pg';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import type { Edit } from '../../src/replication/merging/edit.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { waitUntilHealthy, eventually, openStore, pause } from '../support/store.ts';

const me = { tenant: 'acme' };
const keyspace = 'posts';
let cluster: TestCluster;
let gateways: readonly [AssembledStore, AssembledStore];

beforeAll(async () => {
  cluster = await startTestCluster();
  const first = openStore(cluster.replicas);
  await waitUntilHealthy(first);
  gateways = [first, openStore(cluster.replicas)];
  await waitUntilHealthy(...gateways);
}, 120_000);
afterAll(async () => {
  await Promise.all((gateways ?? []).map((gateway) => gateway.close()));
  await cluster?.stop();
});

const edit = (kind: Edit['kind'], path: string, value: unknown): Edit => ({
  ...{ kind, path },
  value: JSON.stringify(value),
});
const valueOf = async (key: string, gateway = gateways[0], level = 'QUORUM') => {
  const { entry } = await gateway.store.get(me, { keyspace, key }, { level: level as 'ALL' });
  return entry.live.map(({ value }) => JSON.parse(value!));
};

/** Retries a write with one idempotency key until it is acknowledged. */
const retryUntilAcknowledged = (write: () => Promise<unknown>): Promise<unknown> =>
  eventually(async () => {
    try {
      await write();
    } catch (error) {
      await pause(200);
      throw error;
    }
  }, 90_000);

describe('a MERGE keyspace', () => {
  test('cannot be created while an older gateway is connected', async () => {
    const connectionString = cluster.url('replica-2');
    const earlier = new pg.Client({ connectionString, application_name: 'quorate' });
    await earlier.connect();
    const create = () => gateways[0].store.createKeyspace(me, keyspace, { conflicts: 'MERGE' });
    const named = `select count(*)::int as n from migrations where name like '0018%'`;
    await expect(create()).rejects.toThrow(
      'a gateway of an earlier version is connected to replica "replica-2"',
    );
    expect(await cluster.query('replica-2', named)).toEqual([{ n: 0 }]);
    await earlier.end();
    await eventually(create);
    // From now on, a gateway of the older version refuses to start.
    expect(await cluster.query('replica-2', named)).toEqual([{ n: 1 }]);
  });

  test('merges concurrent puts of different members from two gateways', async () => {
    const put = ({ store }: AssembledStore, value: unknown) =>
      store.put(me, { keyspace, key: 'list', value: JSON.stringify(value) }, {});
    await Promise.all([put(gateways[0], { milk: 2 }), put(gateways[1], { eggs: 6 })]);
    expect(await valueOf('list')).toEqual([{ eggs: 6, milk: 2 }]);
    expect(await valueOf('list', gateways[1], 'ALL')).toEqual([{ eggs: 6, milk: 2 }]);
  });

  test('counts every increment of 64 clients once while one replica is killed and another freezes', async () => {
    const turns = 2;
    const clients = Array.from({ length: 64 }, async (_, client) => {
      for (let turn = 0; turn < turns; turn += 1) {
        const { store } = gateways[(client + turn) % 2]!;
        const what = { keyspace, key: 'post', idempotencyKey: `${client}/${turn}` };
        const changes = [edit('increment', '/likes', 1)];
        await retryUntilAcknowledged(() => store.update(me, { ...what, changes }, {}));
        await pause(100);
      }
    });
    const faults = async (): Promise<void> => {
      await pause(100);
      await cluster.kill('replica-1');
      await pause(700);
      await cluster.restart('replica-1');
      await waitUntilHealthy(...gateways);
      await cluster.freeze('replica-2');
      await pause(700);
      await cluster.thaw('replica-2');
    };
    await Promise.all([...clients, faults()]);
    await waitUntilHealthy(...gateways);
    const all = await eventually(() => valueOf('post', gateways[1], 'ALL'), 30_000);
    expect(all).toEqual([{ likes: 64 * turns }]);
  }, 200_000);
});
