import { expect, test } from '@jest/globals';
import { tokenOf } from '../../src/replication/placement/token.ts';
import { mayContain, KeyBloomFilter } from '../../src/replication/replica/key-bloom-filter.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';

/** Returns a filter that is kept in sync with `keys`. */
function createFilter(keys: Set<string>) {
  const filter = new KeyBloomFilter(() => keys);
  return {
    filter,
    add: (key: string): void => {
      if (keys.has(key)) return;
      keys.add(key);
      filter.add(key);
    },
    remove: (key: string): void => {
      if (keys.delete(key)) filter.remove();
    },
  };
}

test('has no false negatives after any additions and removals', () => {
  const random = seededRandom(7);
  const keys = new Set<string>();
  const { filter, add, remove } = createFilter(keys);
  const lost: string[] = [];
  // Grow through several sizes and shrink again, to exercise both causes of a rebuild.
  for (let step = 0; step < 6_000; step += 1) {
    const key = `key${Math.floor(random.next() * 3_000)}`;
    if (random.next() < (step < 3_000 ? 0.8 : 0.2)) add(key);
    else remove(key);
    if (step % 100 !== 0) continue;
    for (const one of keys) if (!mayContain(filter.bytes, tokenOf(one))) lost.push(one);
  }
  expect(lost).toEqual([]);
});

test('a rebuild does not affect bits that a read is using', () => {
  const { filter, add, remove } = createFilter(new Set());
  add('stays');
  const sent = filter.bytes;
  for (let nth = 0; nth < 100; nth += 1) add(`more${nth}`); // Forces a rebuild.
  for (let nth = 0; nth < 100; nth += 1) remove(`more${nth}`);
  expect(mayContain(sent, tokenOf('stays'))).toBe(true);
  expect(mayContain(filter.bytes, tokenOf('stays'))).toBe(true);
});

test.each([1, 100, 10_000])(
  'with %d keys, the false positive rate is at most about 1 in 8',
  (followed) => {
    const { filter, add } = createFilter(new Set());
    for (let nth = 0; nth < followed; nth += 1) add(`quiet${nth}`);
    let through = 0;
    for (let nth = 0; nth < 4_000; nth += 1)
      if (mayContain(filter.bytes, tokenOf(`written${nth}`))) through += 1;
    expect(through / 4_000).toBeLessThan(0.135); // 1 - exp(-1/8), plus a margin.
    expect(filter.bytes.length).toBeLessThanOrEqual(16_384);
  },
);

test('is empty and small again once all keys are removed', () => {
  const { filter, add, remove } = createFilter(new Set());
  for (let nth = 0; nth < 5_000; nth += 1) add(`gone${nth}`);
  for (let nth = 0; nth < 5_000; nth += 1) remove(`gone${nth}`);
  expect(filter.bytes.every((byte) => byte === 0)).toBe(true);
  expect(filter.bytes.length).toBe(64);
});
