import { describe, expect, jest, test } from '@jest/globals';
import { startChange } from '../../../src/data/topology/record.ts';
import { ReplicaError } from '../../../src/replication/replica/replica.ts';
import { me } from '../../support/bench.ts';
import { byOwner, clusterWith, keyOf, keysOwnedBy } from './build-support.ts';

const settings = { conflicts: 'LAST_WRITE_WINS' };

async function indexed(count, options) {
  const cluster = await clusterWith(count, options);
  await cluster.create();
  await cluster.untilReady();
  return cluster;
}

describe('a replica', () => {
  test('that was down during the build gets the index when it returns', async () => {
    const cluster = await clusterWith(25);
    const [replica] = cluster.replicas;
    replica.all('down');
    await cluster.create();
    await cluster.untilReady({ withinMs: 5_000 });
    expect(await cluster.find('ada')).toEqual(keysOwnedBy('ada', 25));
    await cluster.clock.advance(5_000);
    expect((await cluster.verify()).unchecked).toEqual(['r1']);
    replica.all(undefined);
    await cluster.untilBuiltOn(replica, { withinMs: 15_000 });
    await cluster.expectVerified(2 * 3 * 25);
  });

  test('that was down during a drop frees the entries when it returns', async () => {
    const cluster = await indexed(25);
    const [replica] = cluster.replicas;
    replica.all('down');
    await cluster.call('dropIndex');
    await cluster.clock.advance(5_000);
    expect(await cluster.entriesOn(replica)).toBe(25);
    replica.all(undefined);
    await cluster.until(async () => (await cluster.entriesOn(replica)) === 0, { withinMs: 15_000 });
  });

  test('that hangs does not hold up the others', async () => {
    const cluster = await clusterWith(25, { settings: { conflicts: 'MERGE' } });
    cluster.replicas[2].all('frozen');
    await cluster.create();
    expect(await cluster.find('ada')).toEqual(keysOwnedBy('ada', 25));
    await cluster.untilReady({ withinMs: 30_000 });
  });

  test('that was wiped is rebuilt', async () => {
    const cluster = await indexed(25, { identity: { settleMs: 2_000 } });
    const [replica] = cluster.replicas;
    await cluster.clock.advance(3_000);
    replica.inner.wipe('replaced');
    await cluster.untilBuiltOn(replica, { withinMs: 10_000 });
    await cluster.run(cluster.here.repair.antiEntropy.run({}, { forRepair: true }));
    expect((await cluster.record()).indexes[0].isReady).toBe(true);
    await cluster.expectVerified(2 * 3 * 25);
  });

  test('that was wiped after a page was read is not finished with that page', async () => {
    const cluster = await clusterWith(5, { indexes: { sweepEveryMs: 0 } });
    const [replica] = cluster.replicas;
    const { readTerms } = replica;
    const stored = { tenant: me.tenant, storageName: 'tasks' };
    replica.readTerms = async (...request) => {
      replica.readTerms = readTerms;
      const page = await readTerms(...request);
      const { catalog } = await cluster.stateOn(replica);
      replica.inner.wipe('replaced');
      const [{ cell }] = page.rows;
      const options = { deadlineMs: Infinity };
      await replica.inner.swap({ ...stored, key: 'new' }, { expected: 0n, next: cell }, options);
      await replica.inner.installIndexes(stored, catalog);
      return page;
    };
    await cluster.create();
    await cluster.untilBuiltOn(replica);
    expect(await cluster.verify()).toMatchObject({ differences: [], unchecked: [] });
  });
});

describe('entries follow a cell that arrives by', () => {
  const repairs = {
    hint: (cluster) => cluster.clock.advance(20_000),
    'read repair': (cluster) => cluster.call('get', { key: keyOf(0) }, { level: 'ALL' }),
    'anti-entropy': (cluster) => cluster.run(cluster.there.repair.antiEntropy.run({})),
  };

  test.each(Object.keys(repairs))('%s', async (kind) => {
    const cluster = await indexed(3, { settings, hints: { enabled: kind === 'hint' } });
    const [replica] = cluster.replicas;
    const terms = async () => {
      const request = { tenant: me.tenant, storageName: 'tasks', after: '', limit: 1, bytes: 1 };
      return (await replica.inner.readTerms(request)).rows[0].terms.join();
    };
    replica.all('down');
    await cluster.put(keyOf(0), { owner: 'dee' });
    await cluster.clock.advance(1_000);
    expect(await terms()).toContain('ada');
    replica.all(undefined);
    await cluster.until(() => cluster.gateways.every((one) => one.cluster.replica('r1').votes));
    await repairs[kind](cluster);
    await cluster.clock.advance(1_000);
    expect(await terms()).toContain('dee');
    await cluster.expectVerified(2 * 3 * 3);
  });
});

test('deleted and expired keys leave no entries, before and after collection', async () => {
  const repair = { antiEntropyEveryMs: 0, tombstoneGraceMs: 1_000 };
  const cluster = await indexed(3, { settings, repair });
  await cluster.call('delete', { key: keyOf(0) });
  await cluster.put('brief', { owner: 'ada' }, { args: { ttlSeconds: 1 } });
  await cluster.clock.advance(60_000);
  await cluster.expectVerified(2 * 3 * 2);
  const { reaper, keyspaces } = cluster.here.repair;
  const tasks = (await cluster.run(keyspaces())).find(({ name }) => name === 'tasks');
  expect(await cluster.run(reaper.reap(tasks))).toMatchObject({ collected: 2 });
  await cluster.expectVerified(2 * 3 * 2);
});

describe('a move', () => {
  const members = (...numbers) => numbers.map((nth) => ({ id: `r${nth}` }));
  const options = {
    replicas: 5,
    settings,
    topology: { share: 1, gateway: 'test', initialMembers: ['r1', 'r2', 'r3'] },
    // Only the move itself can then install the catalog before a query fails.
    indexes: { sweepEveryMs: 0 },
  };
  const moveTo = (cluster, to) =>
    cluster.run(
      cluster.here.topology.manager.change((found) =>
        startChange(found, { plan: 'p', to, lost: [] }),
      ),
    );
  const isOver = ({ gateways }) =>
    gateways.every(({ topology }) => !topology.manager.current.change);

  async function queryUntilOver(cluster) {
    let round = 0;
    const query = async () => {
      round += 1;
      const via = cluster.gateways[round % 2];
      await cluster.put('moving', { owner: 'ada', round }, { via });
      const found = await cluster.find('ada', { via, level: round % 4 < 2 ? 'QUORUM' : 'ALL' });
      expect(found).toEqual(['moving', ...keysOwnedBy('ada', 30)]);
      return isOver(cluster);
    };
    await cluster.until(query, { stepMs: 300 });
    expect(round).toBeGreaterThan(4);
  }

  test('keeps the index usable while replicas are added and removed', async () => {
    const cluster = await indexed(30, options);
    for (const to of [members(1, 2, 3, 4, 5), members(3, 4, 5), members(1, 4, 5)]) {
      await moveTo(cluster, to);
      await queryUntilOver(cluster);
      await cluster.expectVerified(2 * 3 * 31);
    }
    expect(await cluster.entriesOn(cluster.replicas[1])).toBe(0);
  });

  test('keeps the index usable while the replication factor changes', async () => {
    const cluster = await indexed(30, { ...options, topology: { share: 1, gateway: 'test' } });
    for (const factor of [5, 2]) {
      const { administration } = cluster.here.topology;
      await cluster.run(administration.setReplicationFactor(me.tenant, 'tasks', factor));
      await queryUntilOver(cluster);
      await cluster.expectVerified(2 * factor * 31);
    }
  });

  test('waits for a joining replica that cannot build the index', async () => {
    const cluster = await indexed(30, options);
    const joining = cluster.replicas[3];
    joining.only('writeTerms', 'refuse');
    await moveTo(cluster, members(1, 2, 4));
    await cluster.clock.advance(15_000);
    const reasons = cluster.gateways.map(({ topology }) => topology.mover.waitsFor);
    expect(reasons).toContain('r4 has not built the indexes of "tasks" yet');
    expect(joining.calls('copy')).toEqual([]);
    joining.all(undefined);
    await queryUntilOver(cluster);
    await cluster.expectVerified(2 * 3 * 31);
  });

  test('does not check the other keyspaces again while it waits for one', async () => {
    const cluster = await indexed(30, options);
    await cluster.fill(3, { keyspace: 'waiting' });
    await cluster.create(byOwner, { keyspace: 'waiting' });
    const { inner } = cluster.replicas[3];
    const writeTerms = inner.writeTerms.bind(inner);
    const refusing = jest
      .spyOn(inner, 'writeTerms')
      .mockImplementation((batch, ...rest) =>
        batch.storageName === 'waiting'
          ? Promise.reject(new ReplicaError('REFUSED', 'not now', false))
          : writeTerms(batch, ...rest),
      );
    await moveTo(cluster, members(1, 2, 4));
    await cluster.clock.advance(15_000);
    const reads = jest.spyOn(inner, 'readIndexes');
    await cluster.clock.advance(15_000);
    const checked = reads.mock.calls.map(([{ storageName }]) => storageName);
    expect([...new Set(checked)]).toEqual(['waiting']);
    refusing.mockRestore();
    await queryUntilOver(cluster);
    await cluster.expectVerified(2 * 3 * 31);
  });
});
