import { describe, expect, jest, test } from '@jest/globals';
import { Bench, me, rejectionOf } from '../support/bench.ts';

const keys = Array.from({ length: 40 }, (_, nth) => `key-${nth}`);

async function world() {
  const bench = new Bench(5, undefined, undefined, { share: 1, gateway: 'bench' });
  bench.addGateway();
  for (const gateway of bench.gateways) await bench.run(gateway.topology.manager.initialize());
  await bench.keyspace('carts');
  await bench.keyspace('others');
  return bench;
}

const desk = (bench, at = 0) => bench.gateways[at].topology.administration;
const put = (bench, key, value, at) =>
  bench.run(
    bench.gateways[at].store.put(me, { keyspace: 'carts', key, value: JSON.stringify(value) }, {}),
  );

async function done(bench) {
  for (let second = 0; second < 120; second += 1) {
    if (bench.gateways.every(({ topology }) => !topology.manager.current.change)) return;
    await bench.clock.advance(1_000);
  }
  throw new Error(`it still waits: ${bench.gateway.topology.mover.waitsFor}`);
}

/** Returns the distinct copy counts among the keys. */
const copiesOf = (bench, name) =>
  new Set(
    keys.map(
      (key) =>
        bench.replicas.filter(({ inner }) => {
          const found = inner.snapshot().get(`acme\0${name}\0${key}`);
          return found !== undefined && found.digest !== 0n;
        }).length,
    ),
  );

describe('the replication factor of a keyspace', () => {
  test('grows and shrinks under load without affecting other keyspaces', async () => {
    const bench = await world();
    for (const key of keys) await put(bench, key, 0, 0);
    for (const [round, copies] of [5, 3, 1, 4].entries()) {
      await bench.run(desk(bench, round % 2).setReplicationFactor('acme', 'carts', copies));
      for (const [nth, key] of keys.entries()) {
        const at = { keyspace: 'carts', key };
        await bench.run(bench.gateways[nth % 2].store.delete(me, at, {}));
        await put(bench, key, round + 1, (nth + 1) % 2);
      }
      await done(bench);
      await bench.clock.advance(5_000);
      expect(copiesOf(bench, 'carts')).toEqual(new Set([copies]));
      const { replicationFactor } = await bench.run(bench.store.keyspace(me, 'carts'));
      expect(replicationFactor).toBe(copies);
      expect((await bench.run(bench.store.keyspace(me, 'others'))).replicationFactor).toBe(3);
      for (const level of ['ONE', 'QUORUM', 'ALL', 'LINEARIZABLE'])
        for (const key of keys) {
          const at = { keyspace: 'carts', key };
          const { entry, receipt } = await bench.run(
            bench.gateways[1].store.get(me, at, { level }),
          );
          expect(entry.live.map(({ value }) => JSON.parse(value))).toEqual([round + 1]);
          expect(receipt.replicationFactor).toBe(copies);
        }
    }
  }, 60_000);

  test('cannot exceed the member count or change during another change', async () => {
    const bench = await world();
    const set = (copies, at = 0) =>
      bench.run(desk(bench, at).setReplicationFactor('acme', 'carts', copies));
    expect((await rejectionOf(set(6))).message).toContain('must be an integer from 1 to 5');
    expect((await rejectionOf(set(0))).code).toBe('BAD_USER_INPUT');
    await set(4);
    expect((await rejectionOf(set(5, 1))).code).toBe('CONTENDED');
    await bench.run(desk(bench).cancel());
    await done(bench);
    await bench.clock.advance(5_000);
    expect((await bench.run(bench.store.keyspace(me, 'carts'))).replicationFactor).toBe(3);
  });
});

describe('lowering a replication factor', () => {
  const storedFactor = async (bench) =>
    (await bench.run(bench.gateway.directory.reload('acme', 'carts'))).replicationFactor;
  const lower = (bench) => desk(bench).setReplicationFactor('acme', 'carts', 1);

  test('changes nothing if another change wins the race, and can be retried', async () => {
    const bench = await world();
    const { manager } = bench.gateway.topology;
    const change = manager.change.bind(manager);
    jest.spyOn(manager, 'change').mockImplementationOnce(async (modify) => {
      await desk(bench, 1).setReplicationFactor('acme', 'others', 4);
      return change(modify);
    });
    expect((await rejectionOf(bench.run(lower(bench)))).code).toBe('CONTENDED');
    expect(await storedFactor(bench)).toBe(3);
    await done(bench);
    await bench.run(lower(bench));
    expect(manager.current.change.copies['acme/carts']).toBe(1);
  });

  test('reaches the directory only behind the fence, and a cancel restores it', async () => {
    const bench = await world();
    bench.replicas[0].only('fence', 'down');
    await bench.run(lower(bench));
    await bench.clock.advance(3_000);
    expect(await storedFactor(bench)).toBe(3);
    bench.replicas[0].only('fence', undefined);
    const { manager } = bench.gateway.topology;
    for (let step = 0; step < 240 && manager.current.change.stage === 'FILL'; step += 1)
      await bench.clock.advance(250);
    expect(await storedFactor(bench)).toBe(1);
    await bench.run(desk(bench).cancel());
    await done(bench);
    expect(await storedFactor(bench)).toBe(3);
  });
});
