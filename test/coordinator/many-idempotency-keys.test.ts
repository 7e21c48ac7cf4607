import { describe, expect, test } from '@jest/globals';
import { mergeOutcomes } from '../../src/replication/causality/merge-outcomes.ts';
import type { OutcomeRecord } from '../../src/replication/causality/outcomes.ts';
import { maxOutcomes } from '../../src/replication/causality/record-retention.ts';
import { Bench, me, rejectionOf } from '../support/bench.ts';

const at = { keyspace: 'orders', key: 'one' };

/** Fills a key with the maximum number of idempotency records. */
async function withFullRecords() {
  const bench = new Bench();
  await bench.keyspace('orders');
  const put = (name: string, value = `"${name}"`) =>
    bench.store.put(me, { ...at, value, idempotencyKey: name }, { level: 'LINEARIZABLE' });
  const names = Array.from({ length: maxOutcomes }, (_, index) => `key-${index}`);
  await bench.run(Promise.all(names.map((name) => put(name))));
  return { bench, put };
}

describe('a key at its limit of idempotency records', () => {
  test('accepts another once the oldest can no longer be in flight, and evicts that one', async () => {
    const { bench, put } = await withFullRecords();
    const refused = await rejectionOf(bench.run(put('next')));
    expect(refused).toMatchObject({ code: 'LIMIT_EXCEEDED', outcome: 'NONE' });
    const { retryAfterMs } = refused.details as { retryAfterMs: number };
    expect(retryAfterMs).toBeLessThanOrEqual(30_100);
    await bench.clock.advance(retryAfterMs);
    const first = await bench.run(put('next'));
    const again = await bench.run(put('next'));
    expect(again.writeId).toBe(first.writeId);
    // A retained record still rejects different arguments.
    const other = await rejectionOf(bench.run(put(`key-${maxOutcomes - 1}`, '"other"')));
    expect(other.code).toBe('BAD_USER_INPUT');
  });

  test('is not filled by failed CAS operations', async () => {
    const bench = new Bench();
    await bench.keyspace('orders');
    const refusedOnes = Array.from({ length: maxOutcomes }, (_, index) =>
      bench.store.compareAndSet(
        me,
        { ...at, expect: { absent: false }, value: '1', idempotencyKey: `no-${index}` },
        {},
      ),
    );
    const reported = await bench.run(Promise.all(refusedOnes));
    expect(reported.every(({ applied }) => !applied)).toBe(true);
    await bench.clock.advance(30_100);
    const args = { ...at, expect: { absent: true }, value: '1', idempotencyKey: 'yes' };
    expect((await bench.run(bench.store.compareAndSet(me, args, {}))).applied).toBe(true);
  });
});

test('replicas with different idempotency records retain the same latest ones in any join order', () => {
  const some = (from: number, to: number) =>
    new Map<string, OutcomeRecord>(
      Array.from({ length: to - from }, (_, index) => [
        `id-${from + index}`,
        { fingerprint: 'f', applied: true, atUs: 1 + from + index },
      ]),
    );
  const [a, b, c] = [some(0, 900), some(500, 1_400), some(1_300, 1_500)];
  const merge = (x: typeof a, y: typeof a) => mergeOutcomes(x, y, 2_000) as typeof a;
  const one = merge(merge(a, b), c);
  expect([...one.keys()].toSorted()).toEqual([...some(500, 1_500).keys()].toSorted());
  expect(merge(a, merge(c, b))).toEqual(one);
  expect(merge(one, one)).toEqual(one);
});
