import { expect, test } from '@jest/globals';
import { InFlightLimitError } from '../../src/replication/replica/replica.ts';
import { Bench, me } from '../support/bench.ts';

test('a write by consensus that the limit on calls holds back is OVERLOADED, not CONTENDED', async () => {
  const bench = new Bench();
  await bench.keyspace('carts');
  for (const replica of bench.replicas)
    replica.prepare = () => Promise.reject(new InFlightLimitError());
  const swap = { keyspace: 'carts', key: 'a', expect: { absent: true }, value: '1' };
  await expect(bench.run(bench.store.compareAndSet(me, swap, {}))).rejects.toMatchObject({
    code: 'OVERLOADED',
    outcome: 'NONE',
  });
});
