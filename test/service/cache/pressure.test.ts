import { describe, expect, test } from '@jest/globals';
import { seededRandom } from '../../../src/base/runtime/random.ts';
import { openCache } from './support.ts';

const times = (length, at) => Array.from({ length }, (_, n) => at(n));
const keysOf = (list) => times(10, (n) => `${list}/${n}`);

/** Opens `count` lists of ten keys, which `there` writes and `here` reads. */
async function openLists(kind, count, readCache = {}) {
  const { here, there, clock } = await openCache({ conflicts: 'LAST_WRITE_WINS' }, { readCache });
  const write = async (lists) => {
    const items = lists.flatMap(keysOf).map((key) => ({ key, value: '{}' }));
    while (items.length > 0) await there.call('putMany', { items: items.splice(0, 500) });
  };
  /** Reads a list every 10 ms. Returns for each whether the cache served it. */
  const read = async (lists) => {
    const hits = [];
    for (const list of lists) {
      await clock.advance(10);
      const args = kind === 'range' ? { prefix: `${list}/` } : { keys: keysOf(list) };
      hits.push((await here.call(kind, args)).receipt.validated === true);
    }
    return hits;
  };
  await write(times(count, Number));
  return { here, clock, write, read };
}

describe.each(['getMany', 'range'])('a %s', (kind) => {
  test('is served from the cache again within two seconds after a long burst of writes', async () => {
    const { clock, write, read } = await openLists(kind, 4);
    const during = [];
    for (let second = 0; second < 16; second++) {
      await write(times(40, Number));
      during.push(...(await read([0, 1, 2, 3])));
      await clock.advance(1_000);
    }
    expect(during).not.toContain(true);
    const after = await read(times(250, (n) => n % 4));
    expect(after.slice(200)).not.toContain(false);
  });

  test('stays cached while it is popular, although the reads in between exceed the cache', async () => {
    const { read } = await openLists(kind, 100, { maxBytes: 150_000 });
    // The cache holds about twelve lists. The popular ones change after it has filled.
    for (const popular of [times(4, Number), times(4, (n) => 4 + n)]) {
      const hits = [];
      for (let round = 0; round < 25; round++) {
        await read(times(16, (n) => 8 + ((16 * round + n) % 92)));
        hits.push(await read(popular));
      }
      expect(hits.slice(-5).flat()).not.toContain(false);
    }
  });

  test('is rarely stored if all lists are equally popular and few of them fit', async () => {
    const { here, read } = await openLists(kind, 100, { maxBytes: 150_000 });
    const random = seededRandom(1);
    const counts = { miss: 0, declined: 0, validated: 0, paused: 0 };
    here.gateway.deps.metrics.readCacheLookups.inc = ({ result }, n = 1) => (counts[result] += n);
    await read(times(500, () => Math.floor(100 * random.next())));
    expect(counts.miss).toBeLessThan(counts.declined / 5);
    expect(counts.paused).toBe(0);
  });

  test('holds no idempotency records in the cache', async () => {
    const { here, there, clock } = await openCache();
    const args = kind === 'range' ? {} : { keys: ['a'] };
    // The second write makes a page read one row again.
    for (const idempotencyKey of ['first', 'second']) {
      await there.put('a', 2, { idempotencyKey });
      await clock.advance(200);
      for (let reads = 0; reads < 4; reads++) await here.call(kind, args);
      const { entries, edges, receipt } = await here.call(kind, args);
      const { cell } = entries?.[0] ?? edges[0].entry;
      expect([receipt.validated, cell.isTrimmed, cell.outcomes]).toEqual([true, true, undefined]);
    }
  });
});

test('batches of random keys warm the cache, although their first hits save less than a poll costs', async () => {
  const { here, clock } = await openLists('getMany', 0);
  const random = seededRandom(1);
  const hits = [];
  for (let batch = 0; batch < 800; batch++) {
    await clock.advance(1);
    const keys = times(10, (n) => `${Math.floor(100 * random.next())}/${n}`);
    hits.push((await here.call('getMany', { keys })).receipt.validated);
  }
  expect(hits.slice(-100).filter(Boolean).length).toBeGreaterThan(90);
});
