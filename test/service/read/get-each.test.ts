import { beforeEach, expect, test } from '@jest/globals';
import type { StoreError } from '../../../src/base/errors.ts';
import { Bench, me } from '../../support/bench.ts';

const names = Array.from({ length: 20 }, (_, index) => `k${index}`);
let bench: Bench;

beforeEach(async () => {
  bench = new Bench(3, { enabled: false });
  await bench.keyspace('carts');
  const items = names.map((key) => ({ key, value: `"${key}"` }));
  await bench.run(bench.store.putMany(me, { keyspace: 'carts', items }, { level: 'ALL' }));
  for (const { seen } of bench.replicas) seen.length = 0;
});

const getEach = (keys: readonly string[], timeoutMs?: number) =>
  bench.run(
    bench.store.getEach(
      me,
      { keyspace: 'carts', keys },
      { level: 'QUORUM', ...(timeoutMs === undefined ? {} : { timeoutMs }) },
    ),
  );
const results = (results: Awaited<ReturnType<typeof getEach>>) =>
  results.map((result) =>
    result instanceof Error ? (result as StoreError).code : result.entry.live[0]?.value,
  );

test('returns results in request order, each with a receipt', async () => {
  const keys = ['k3', 'missing', 'k1', 'k3'];
  const answers = await getEach(keys);
  expect(results(answers)).toEqual(['"k3"', undefined, '"k1"', '"k3"']);
  for (const result of answers)
    expect(result).toMatchObject({ receipt: { level: 'QUORUM', required: 2, answered: 2 } });
});

test('returns one session token for all keys', async () => {
  const [first, ...others] = await getEach(names);
  const session = (first as { session: string }).session;
  expect(session.length).toBeGreaterThan(0);
  for (const other of others) expect(other).toMatchObject({ session });
});

// With 10 ms the batch is skipped. With 1,000 ms it fails, and each key is retried separately.
test.each([
  { timeoutMs: 10, codes: ['BAD_USER_INPUT', '"k1"'] },
  { timeoutMs: 1_000, codes: ['BAD_USER_INPUT', '"k1"'] },
])('an invalid key fails alone, with a timeout of $timeoutMs ms', async ({ timeoutMs, codes }) => {
  expect(results(await getEach(['', 'k1'], timeoutMs))).toEqual(codes);
});

test('a key that the replicas reject does not fail the other keys', async () => {
  for (const replica of bench.replicas)
    replica.fate = (_call, key) => (key === 'k7' ? 'refuse' : undefined);
  const answers = results(await getEach(names));
  expect(answers).toEqual(names.map((key) => (key === 'k7' ? 'READ_TIMEOUT' : `"${key}"`)));
});
