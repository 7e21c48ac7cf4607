import { expect, test } from '@jest/globals';
import { me, threeHolders } from '../../support/bench.ts';

const at = { keyspace: 'carts', key: 'k' };

async function open() {
  const { bench, holders, keyspace } = await threeHolders(at.key);
  const put = (value, idempotencyKey) =>
    bench.run(
      bench.store.put(me, { ...at, value, idempotencyKey, overwrite: true }, { level: 'ALL' }),
    );
  return { bench, holders, keyspace, put };
}

test('a record that only the gateway remembers refuses no write', async () => {
  const { bench, holders, keyspace, put } = await open();
  await put('1', 'x');
  await bench.run(bench.store.delete(me, at, { level: 'ALL' }));
  const { ref } = bench.place(keyspace, at.key);
  for (const { inner } of holders)
    expect(await inner.collect(ref, (await inner.read(ref)).digest, bench.plan())).toBe(true);
  expect((await put('2', 'x')).entry.live).toMatchObject([{ value: '2' }]);
});

test('writes without an idempotency key drop the confirmed records that have expired', async () => {
  const { bench, holders, keyspace, put } = await open();
  for (let write = 0; write < 110; write++) await put('1', `write ${write}`);
  for (const minutes of [1, 16, 0]) {
    await bench.clock.advance(minutes * 60_000);
    await put('2');
    await bench.quiet();
  }
  for (const replica of holders)
    expect([...bench.held(replica, keyspace, at.key).outcomes.keys()]).toEqual(['confirmed']);
});
