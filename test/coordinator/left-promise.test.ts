import { describe, expect, test } from '@jest/globals';
import { ballotOf } from '../../src/replication/causality/cell.ts';
import { Bench, me, requestMs } from '../support/bench.ts';

const at = { keyspace: 'locks', key: 'k' };

/**
 * Sets up a key whose first two replicas hold "2" and whose third holds "1". All three have promised a ballot to a
 * crashed proposer.
 */
async function withDanglingPromise() {
  const bench = new Bench();
  const keyspace = await bench.keyspace('locks');
  const holders = bench.holders(keyspace, 'k');
  const [first, , third] = holders;
  const put = (value: string) =>
    bench.run(bench.store.put(me, { ...at, value }, { level: 'LINEARIZABLE' }));
  await put('1');
  third!.all('down');
  await put('2');
  third!.all(undefined);
  const { ref } = bench.place(keyspace, 'k');
  const { promised } = await bench.run(
    first!.read(ref, { deadlineMs: bench.clock.monotonicMs() + 1_000 }),
  );
  const ballot = promised + 4_096;
  const deadlineMs = bench.clock.monotonicMs() + 1_000;
  await bench.run(Promise.all(holders.map((one) => one.prepare(ref, ballot, { deadlineMs }))));
  await bench.clock.advance(60_000);
  return { bench, keyspace, holders };
}

describe('a dangling promise on a lagging replica', () => {
  test('does not block a read at QUORUM', async () => {
    const { bench, keyspace, holders } = await withDanglingPromise();
    holders[0]!.all('down');
    const startMs = bench.clock.monotonicMs();
    const { entry, receipt } = await bench.run(bench.store.get(me, at, { level: 'QUORUM' }));
    expect(entry.live.map(({ value }) => value)).toEqual(['2']);
    expect(receipt.answered).toBeGreaterThanOrEqual(2);
    expect(bench.clock.monotonicMs() - startMs).toBeLessThan(requestMs / 4);
    expect(bench.values(holders[2]!, keyspace, 'k')).toEqual(['2']);
  });

  test('does not stop a read at ALL from repairing every replica', async () => {
    const { bench, keyspace, holders } = await withDanglingPromise();
    const { entry } = await bench.run(bench.store.get(me, at, { level: 'ALL' }));
    expect(entry.live.map(({ value }) => value)).toEqual(['2']);
    for (const holder of holders) expect(bench.values(holder, keyspace, 'k')).toEqual(['2']);
  });

  test('still lets a read fail in time if there is no majority', async () => {
    const { bench, holders } = await withDanglingPromise();
    holders[0]!.all('down');
    holders[1]!.all('down');
    const startMs = bench.clock.monotonicMs();
    await expect(bench.run(bench.store.get(me, at, { level: 'QUORUM' }))).rejects.toMatchObject({
      outcome: 'NONE',
    });
    expect(bench.clock.monotonicMs() - startMs).toBeLessThanOrEqual(requestMs);
  });

  test('is cleared by a background round after reads at ONE have found it for a while', async () => {
    const { bench, keyspace, holders } = await withDanglingPromise();
    const [first, , third] = holders;
    const { ref } = bench.place(keyspace, 'k');
    await bench.run(bench.store.get(me, at, { level: 'ONE' }));
    // Without a background round, the third replica would hold "1" until the next write.
    await bench.quiet();
    expect(bench.values(third!, keyspace, 'k')).toEqual(['2']);
    const { promised, cell } = await first!.inner.read(ref);
    expect(ballotOf(cell)).toBe(promised);
  });

  test('is also cleared by anti-entropy', async () => {
    const { bench, keyspace, holders } = await withDanglingPromise();
    const { antiEntropy } = bench.gateway.repair;
    await bench.run(antiEntropy.run({ tenant: me.tenant, keyspace: 'locks' }));
    expect(bench.values(holders[2]!, keyspace, 'k')).toEqual(['2']);
  });

  test('does not stop an ordinary write from reaching a majority or being repaired', async () => {
    const { bench, keyspace, holders } = await withDanglingPromise();
    const written = bench.store.put(me, { ...at, value: '3' }, { level: 'ALL' });
    const { receipt } = await bench.run(written);
    expect(receipt.answered).toBe(3);
    expect(bench.values(holders[2]!, keyspace, 'k')).toContain('3');
  });
});
