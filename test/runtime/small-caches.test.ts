import { execFileSync } from 'node:child_process';
import { expect, test } from '@jest/globals';

/** Prints the memory for requests, a share of the heap, the keys that repair holds, and the limits of the caches that some writes and reads have filled. */
const script = `
  import { heapLimitBytes, heapShareBytes } from '${new URL('../../src/base/runtime/heap.ts', import.meta.url).href}';
  import { byteLimitsFor, memoryPerByte } from '${new URL('../../src/security/quotas/gateway-budget.ts', import.meta.url).href}';
  import { maxConcurrentKeys } from '${new URL('../../src/replication/repair/anti-entropy/repair-limits.ts', import.meta.url).href}';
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
  console.log(JSON.stringify([memoryPerByte * byteLimitsFor(heapLimitBytes(), {}).heldBytes, heapShareBytes(), maxConcurrentKeys, ...limits]));`;

test('caches and repair shrink with the heap, and fit in it beside the requests', () => {
  const args = ['--max-old-space-size=256', '--input-type=module', '--eval', script];
  const [requestBytes, shareBytes, repairKeys, ...limits] = JSON.parse(
    execFileSync(process.execPath, args, { encoding: 'utf8', timeout: 60_000 }),
  );
  expect(limits).toContain(Math.floor(shareBytes / 8));
  // An idle gateway uses about 60 MiB.
  expect(60 + (requestBytes + 6.5 * shareBytes) / 2 ** 20).toBeLessThan(256);
  expect(repairKeys * 2 ** 20).toBeLessThanOrEqual(shareBytes);
  expect(limits).not.toContain(16_000_000);
}, 60_000);
