import { expect, test } from '@jest/globals';
import { StoreError } from '../../../src/base/errors.ts';
import { Bench, me, rejectionOf } from '../../support/bench.ts';

const names = Array.from({ length: 200 }, (_, index) => `k${index}`);

/** Creates a response size meter that throws above `maxBytes`. */
function createMeter(maxBytes: number) {
  const result = {
    bytes: 0,
    add(bytes: number) {
      result.bytes += bytes;
      if (result.bytes > maxBytes) throw new StoreError('LIMIT_EXCEEDED', 'too much');
    },
  };
  return result;
}

async function seeded(): Promise<Bench> {
  const bench = new Bench(3, { enabled: false }, 1_000);
  await bench.keyspace('carts', { maxValueBytes: 1_000 });
  const value = JSON.stringify('x'.repeat(98));
  await bench.run(
    bench.store.putMany(
      me,
      { keyspace: 'carts', items: names.map((key) => ({ key, value })) },
      { level: 'ALL' },
    ),
  );
  for (const { seen } of bench.replicas) seen.length = 0;
  return bench;
}

test('getMany reads in batches and stops once the response is too large', async () => {
  // Without batching, each replica would be asked for all 200 keys.
  const bench = await seeded();
  const responseSize = createMeter(2_000);
  const args = { keyspace: 'carts', keys: names };
  const error = await rejectionOf(
    bench.run(bench.store.getMany(me, args, { level: 'ALL' }, { responseSize })),
  );
  expect(error.code).toBe('LIMIT_EXCEEDED');
  for (const replica of bench.replicas) expect(replica.calls('read')).toHaveLength(64);
});

test('getMany reads each key once and returns the entries in request order', async () => {
  const bench = await seeded();
  const responseSize = createMeter(Infinity);
  const keys = [...names, 'k0', 'k150'];
  const { entries } = await bench.run(
    bench.store.getMany(me, { keyspace: 'carts', keys }, { level: 'ALL' }, { responseSize }),
  );
  expect(entries.map(({ key }) => key)).toEqual(keys);
  expect(responseSize.bytes).toBe(200 * 100);
  for (const replica of bench.replicas) expect(replica.calls('read')).toHaveLength(200);
});

test('get and range also count toward the response size', async () => {
  const bench = await seeded();
  const responseSize = createMeter(Infinity);
  await bench.run(bench.store.get(me, { keyspace: 'carts', key: 'k7' }, {}, { responseSize }));
  await bench.run(bench.store.range(me, { keyspace: 'carts', first: 5 }, {}, { responseSize }));
  expect(responseSize.bytes).toBe(6 * 100);
});
