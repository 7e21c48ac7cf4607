import { describe, expect, test } from '@jest/globals';
import { startChange } from '../../src/data/topology/record.ts';
import { Bench, me } from '../support/bench.ts';

const ids = (count) => Array.from({ length: count }, (_, nth) => ({ id: `replica-${nth + 1}` }));

/** Sets up two gateways, three members and two spare replicas. */
async function world(initialMembers = 3) {
  const bench = new Bench(5, undefined, undefined, {
    share: 1,
    initialMembers: ids(initialMembers).map(({ id }) => id),
  });
  bench.addGateway();
  for (const gateway of bench.gateways) await bench.run(gateway.topology.manager.initialize());
  await bench.keyspace('cells');
  await bench.keyspace('newest', { conflicts: 'LAST_WRITE_WINS' });
  return bench;
}

const change = (bench, to) =>
  bench.run(
    bench.gateway.topology.manager.change((found) =>
      startChange(found, { plan: 'p', to: ids(to), lost: [] }),
    ),
  );

/** Advances the clock until the change has finished. */
async function done(bench) {
  for (let second = 0; second < 120; second += 1) {
    const records = bench.gateways.map(({ topology }) => topology.manager.current);
    if (records.every(({ change }) => change === undefined)) return records[0];
    await bench.clock.advance(1_000);
  }
  throw new Error(
    `it still waits: ${bench.gateways.map(({ topology }) => topology.mover.waitsFor)}`,
  );
}

const keys = Array.from({ length: 60 }, (_, nth) => `key-${nth}`);
const put = (bench, keyspace, key, value, at = 0) =>
  bench.run(bench.gateways[at].store.put(me, { keyspace, key, value: JSON.stringify(value) }, {}));
const get = async (bench, keyspace, key, at = 1, level = 'QUORUM') => {
  const { entry } = await bench.run(bench.gateways[at].store.get(me, { keyspace, key }, { level }));
  return entry.live.map(({ value }) => JSON.parse(value));
};

/** Returns the replicas that hold any key of the keyspace. */
function holding(bench, keyspace) {
  return bench.replicas
    .filter(({ inner }) =>
      [...inner.snapshot()].some(
        ([name, { digest }]) => name.startsWith(`acme\0${keyspace}\0`) && digest !== 0n,
      ),
    )
    .map(({ id }) => id);
}

describe('a membership change', () => {
  test('moves all data under load, in both directions', async () => {
    const bench = await world();
    for (const key of keys)
      for (const keyspace of ['cells', 'newest']) await put(bench, keyspace, key, 0);
    for (const [round, to] of [5, 3, 4, 3].entries()) {
      await change(bench, to);
      // Write during the move, through a gateway that may not have adopted it yet.
      for (const [nth, key] of keys.entries())
        for (const keyspace of ['cells', 'newest']) {
          await bench.run(bench.gateways[nth % 2].store.delete(me, { keyspace, key }, {}));
          await put(bench, keyspace, key, round + 1, nth % 2);
        }
      const record = await done(bench);
      expect(record.members).toEqual(ids(to));
      expect(holding(bench, 'cells')).toEqual(ids(to).map(({ id }) => id));
      for (const level of ['QUORUM', 'ONE', 'ALL', 'LINEARIZABLE'])
        for (const key of keys)
          expect(await get(bench, 'cells', key, 1, level)).toEqual([round + 1]);
      for (const key of keys) expect(await get(bench, 'newest', key)).toEqual([round + 1]);
    }
  }, 60_000);
});

describe('the active mover', () => {
  test('hands over immediately when it stops', async () => {
    const bench = await world();
    await change(bench, 5);
    await bench.clock.advance(2_000);
    const [leader] = bench.gateways.filter(({ topology }) => topology.mover.isActive);
    const other = bench.gateways.find((gateway) => gateway !== leader);
    await done(bench);
    for (const loop of leader.topology.loops) loop.stop();
    await bench.run(leader.topology.mover.lease.release());
    await change(bench, 3);
    await bench.clock.advance(2_000);
    expect(other.topology.mover.isActive).toBe(true);
  });
});
