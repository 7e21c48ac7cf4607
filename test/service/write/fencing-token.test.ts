import { expect, test } from '@jest/globals';
import { revisionOf } from '../../../src/data/service/entry.ts';
import { Bench, me } from '../../support/bench.ts';

const lock = { keyspace: 'locks', key: 'job' };
const hourMs = 3_600_000;

test.each(['LEADERLESS', 'LEADER'])(
  'in a %s keyspace the revision of a lock grows across release, expiry and collection, whatever the clocks say',
  async (replication) => {
    const bench = new Bench();
    const keyspace = await bench.keyspace('locks', { replication });
    const ahead = bench.addGateway(undefined, 72 * hourMs);
    const collector = bench.addGateway(undefined, 144 * hourMs);
    const behind = bench.addGateway(undefined, -hourMs);
    const revisions = [];
    const swap = async ({ store }, args) => {
      const result = await bench.run(store.compareAndSet(me, { ...lock, ...args }, {}));
      expect(result.applied).toBe(true);
      return revisionOf(result.entry.cell);
    };
    const acquire = async (gateway) =>
      revisions.push(await swap(gateway, { expect: { absent: true }, value: '1', ttlSeconds: 1 }));

    await acquire(bench.gateway);
    await swap(bench.gateway, { expect: { value: '1' }, value: undefined });
    await acquire(behind);
    await bench.clock.advance(2_000);
    await acquire(ahead);
    await bench.clock.advance(2_000);
    const view = collector.cluster.repairView(keyspace);
    expect(await bench.run(collector.repair.reaper.reap(view))).toMatchObject({ collected: 1 });
    await acquire(behind);

    expect(new Set(revisions).size).toBe(4);
    expect(revisions).toEqual(revisions.toSorted());
  },
);

test("a late retry shows the present holder's value, so its revision is not mistaken for the caller's", async () => {
  const bench = new Bench();
  await bench.keyspace('locks');
  const acquire = (value, idempotencyKey) => {
    const args = { ...lock, expect: { absent: true }, value, ttlSeconds: 1, idempotencyKey };
    return bench.run(bench.store.compareAndSet(me, args, {}));
  };
  await acquire('1', 'first holder');
  await bench.clock.advance(2_000);
  await acquire('2', 'second holder');
  const { applied, entry } = await acquire('1', 'first holder');
  expect([applied, entry.live.map(({ value }) => value)]).toEqual([true, ['2']]);
});
