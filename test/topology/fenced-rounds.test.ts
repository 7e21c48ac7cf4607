import { expect, test } from '@jest/globals';
import { advanceChange, startChange } from '../../src/data/topology/record.ts';
import { Bench, me } from '../support/bench.ts';

const members = (count) =>
  Array.from({ length: count }, (_, nth) => ({ id: `replica-${nth + 1}` }));

test.each([0, 1].flatMap((taken) => [2, 3].map((epoch) => [taken, epoch])))(
  'a consensus round whose accept is fenced continues in the new epoch: %i replicas accepted, epoch %i',
  async (taken, epoch) => {
    const initialMembers = members(3).map(({ id }) => id);
    const bench = new Bench(4, undefined, undefined, { share: 1, initialMembers });
    const { store, topology } = bench.gateway;
    await bench.run(topology.manager.initialize());
    const keyspace = await bench.keyspace('carts');
    const holders = bench.holders(keyspace, 'k');
    const late = (call, key) => (call === 'swap' && key === 'k' ? { afterMs: 100 } : undefined);
    for (const holder of holders.slice(taken)) holder.fate = late;
    const at = { keyspace: 'carts', key: 'k' };
    const written = store.compareAndSet(me, { ...at, value: '1', expect: { absent: true } }, {});
    await bench.clock.advance(20);
    for (const holder of holders) holder.all(undefined);
    const change = { plan: 'p', to: members(4), lost: [] };
    const changed = topology.manager.change((found) => startChange(found, change));
    await bench.run(changed);
    if (epoch === 3) await bench.run(topology.manager.change(advanceChange));
    for (const holder of bench.replicas) await holder.inner.raiseFence(epoch);
    expect(await bench.run(written)).toMatchObject({ applied: true, receipt: { epoch } });
    const { entry, receipt } = await bench.run(store.get(me, at, { level: 'LINEARIZABLE' }));
    expect(entry.live.map(({ value }) => value)).toEqual(['1']);
    expect(receipt.epoch).toBeGreaterThanOrEqual(epoch);
  },
);
