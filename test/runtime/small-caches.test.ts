import { execFileSync } from 'node:child_process';
import { expect, test } from '@jest/globals';

/** Prints the heap limit, and the limits of the caches that some writes and reads have filled. */
const script = `
  import { getHeapStatistics } from 'node:v8';
  import { LRUCache } from 'lru-cache';
  import { openCache } from '${new URL('../service/cache/support.ts', import.meta.url).href}';
  const [limits, { set }] = [new Set(), LRUCache.prototype];
  LRUCache.prototype.set = function (...args) {
    limits.add(this.maxSize);
    return set.apply(this, args);
  };
  for (const [replication, level] of [['LEADERLESS', 'QUORUM'], ['LEADER', 'LINEARIZABLE']]) {
    const { here } = await openCache({ replication });
    for (const value of [2, 3, 4]) {
      await here.put('a', value, {}, { level });
      await here.get({ level });
    }
  }
  console.log(JSON.stringify([getHeapStatistics().heap_size_limit, ...limits]));`;

test('the caches that writes fill shrink with the heap', () => {
  const args = ['--max-old-space-size=256', '--input-type=module', '--eval', script];
  const [heapBytes, ...limits] = JSON.parse(
    execFileSync(process.execPath, args, { encoding: 'utf8', timeout: 60_000 }),
  );
  expect(limits).toContain(Math.floor(heapBytes / 64));
  expect(limits).not.toContain(16_000_000);
}, 60_000);
