import { expect, test } from '@jest/globals';
import { Bench, me } from '../../support/bench.ts';

const at = { keyspace: 'c', key: 'k' };

/** Makes the next read of a replica take 20 ms, of which `beforeMs` pass before it sees the data. */
function delayRead({ clock }, replica, beforeMs) {
  const { readMany, readDigests } = replica;
  for (const [method, call] of Object.entries({ readMany, readDigests }))
    replica[method] = async (...args) => {
      await clock.sleep(beforeMs);
      const result = await call.apply(replica, args);
      await clock.sleep(20 - beforeMs);
      return result;
    };
  return () => Object.assign(replica, { readMany, readDigests });
}

test.each([
  ['misses the later write', 0, false],
  ['finds the later write', 19, false],
  ['finds the later write for an overwrite', 19, true],
])(
  'a retry keeps a write that followed a read of its first attempt, if its lookup %s',
  async (_name, beforeMs, overwrite) => {
    const bench = new Bench(5);
    const settings = { conflicts: 'LAST_WRITE_WINS', replicationFactor: 5 };
    const holders = bench.holders(await bench.keyspace('c', settings), 'k');
    const reachOnly = (...indexes) =>
      holders.forEach((holder, i) => holder.all(indexes.includes(i) ? undefined : 'refuse'));
    const [first, second, reader, writer] = holders.map(() => bench.addGateway().store);
    const get = async (store) => (await bench.run(store.get(me, at, {}))).entry.live[0]?.value;
    for (const store of [first, second, reader, writer]) await get(store);
    const write = { ...at, value: '1', idempotencyKey: 'w', overwrite };
    for (const holder of holders.slice(0, 4)) holder.only('swap', 'refuse');
    await expect(bench.run(first.put(me, write, {}))).rejects.toThrow();

    reachOnly(0, 1, 2);
    const resets = [0, 0, beforeMs].map((ms, i) => delayRead(bench, holders[i], ms));
    const retry = second.put(me, write, {});
    await bench.clock.advance(1);
    for (const reset of resets) reset();
    reachOnly(0, 3, 4);
    expect(await get(reader)).toBe('1');
    reachOnly(0, 1, 2, 3, 4);
    await bench.run(writer.put(me, { ...at, value: '2' }, {}));
    await bench.run(retry);
    expect(await get(writer)).toBe('2');
  },
);
