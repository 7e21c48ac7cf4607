import { describe, expect, test } from '@jest/globals';
import { RecordCache } from '../../../src/data/metadata/system/record-cache.ts';
import { tenantRecords } from '../../../src/security/tenancy/tenant-record.ts';
import { ManualClock } from '../../support/manual-clock.ts';

const policy = {
  freshMs: 1_000,
  staleWhileRevalidateMs: 1_000,
  reloadWaitMs: 500,
  maxAgeMs: 60_000,
  negativeTtlMs: 1_000,
  maxEntries: 3,
};

/** Creates a cache over a source that the test can change, delay and break. */
function bench(limits = policy) {
  const clock = new ManualClock();
  const memory = new RecordCache<{ v: number }>(clock, limits);
  const source = { v: 1 as number | undefined, delayMs: 0, broken: false, reads: 0 };
  const load = async (): Promise<{ v: number } | undefined> => {
    source.reads += 1;
    if (source.delayMs > 0) await clock.sleep(source.delayMs);
    if (source.broken) throw new Error('no majority');
    return source.v === undefined ? undefined : { v: source.v };
  };
  const find = async (key = 'k') => (await clock.settled(memory.find(key, load)))?.v;
  return { clock, memory, source, find, load };
}

describe('RecordCache', () => {
  test('serves a fresh record, reloads a stale one in the background, and waits for an old one', async () => {
    const { clock, source, find } = bench();
    expect([await find(), await find()]).toEqual([1, 1]);
    expect(source.reads).toBe(1);
    source.v = 2;
    await clock.advance(1_500);
    expect(await find()).toBe(1); // Served stale while it reloads.
    await clock.advance(0);
    expect([await find(), source.reads]).toEqual([2, 2]);
    source.v = 3;
    await clock.advance(2_001);
    expect(await find()).toBe(3); // Too old to serve, so the caller waits.
  });

  test('returns a record synchronously only while it is fresh', async () => {
    const { clock, memory, source, find } = bench();
    expect(memory.getFresh('k')).toBeUndefined();
    await find();
    await clock.advance(1_000);
    expect(memory.getFresh('k')).toEqual({ v: 1 });
    await clock.advance(1);
    expect(memory.getFresh('k')).toBeUndefined();
    expect(source.reads).toBe(1);
  });

  test('keeps the identity of an unchanged record', async () => {
    const { clock, memory, load } = bench();
    const first = await memory.find('k', load);
    await clock.advance(3_000);
    expect(await clock.settled(memory.find('k', load))).toBe(first);
  });

  test('serves a record for a bounded time while loads fail', async () => {
    const { clock, source, find } = bench();
    await find();
    source.broken = true;
    await clock.advance(30_000);
    expect(await find()).toBe(1);
    const { reads } = source;
    expect([await find(), source.reads]).toEqual([1, reads]); // The failed load is not retried immediately.
    await clock.advance(31_000);
    await expect(find()).rejects.toThrow('no majority');
    source.broken = false;
    expect(await find()).toBe(1);
  });

  test('serves credentials without waiting while loads fail, but not after a pause', async () => {
    const { clock, source, find } = bench(tenantRecords.cache);
    await find();
    Object.assign(source, { broken: true, delayMs: 3_000 });
    await clock.advance(3_000);
    await find();
    await clock.advance(2_500);
    for (let request = 0; request < 20; request += 1) {
      const startMs = clock.monotonicMs();
      expect([await find(), clock.monotonicMs()]).toEqual([1, startMs]);
      await clock.advance(500);
    }
    await clock.advance(3_000);
    Object.assign(source, { broken: false, delayMs: 10, v: 2 });
    await clock.advance(2_100);
    expect(await find()).toBe(2);
  });

  test('waits only once for a slow load', async () => {
    const { clock, source, find } = bench();
    await find();
    source.delayMs = 5_000;
    await clock.advance(3_000);
    const startMs = clock.monotonicMs();
    expect(await find()).toBe(1);
    expect(clock.monotonicMs() - startMs).toBe(500);
    // A second lookup does not wait for the same load again.
    expect(await find()).toBe(1);
    expect(clock.monotonicMs() - startMs).toBe(500);
    expect(source.reads).toBe(2);
  });

  test('does not wait beyond the deadline', async () => {
    const { clock, memory, source, find, load } = bench();
    await find();
    source.delayMs = 5_000;
    await clock.advance(3_000);
    const startMs = clock.monotonicMs();
    expect(await clock.settled(memory.find('k', load, startMs + 34))).toEqual({ v: 1 });
    expect(clock.monotonicMs() - startMs).toBe(34);
    expect(await clock.settled(memory.find('k', load, startMs))).toEqual({ v: 1 });
    expect(clock.monotonicMs() - startMs).toBe(34);
  });

  test('caches a bounded number of absences for a short time', async () => {
    const { clock, memory, source, find } = bench();
    source.v = undefined;
    for (const key of ['a', 'b', 'c', 'd', 'd', 'd']) expect(await find(key)).toBeUndefined();
    expect([source.reads, memory.isKnown('a'), memory.isKnown('d')]).toEqual([4, false, true]);
    source.v = 1;
    await clock.advance(1_001);
    expect(await find('d')).toBe(1);
  });

  test('evicts the least recently loaded record', async () => {
    const { memory, find } = bench();
    for (const key of ['a', 'b', 'c', 'd']) await find(key);
    expect(['a', 'b', 'c', 'd'].map((key) => memory.has(key))).toEqual([false, true, true, true]);
  });

  // Without `validAtMs`, the slow load would restore the old record.
  test('does not replace its own write with the result of an older load', async () => {
    const { clock, memory, source, find, load } = bench();
    await find();
    source.delayMs = 300;
    await clock.advance(1_500);
    const startMs = clock.monotonicMs(); // The gateway's own write starts.
    await clock.advance(50);
    await memory.find('k', load); // Starts a load that will return 1.
    await clock.advance(50);
    memory.recordWrite('k', { v: 9 }, startMs);
    await clock.advance(1_000);
    expect(await memory.find('k', load)).toEqual({ v: 9 });
  });
});
