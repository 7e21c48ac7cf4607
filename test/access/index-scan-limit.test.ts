import { expect, test } from '@jest/globals';
import { IndexScanLimit } from '../../src/security/access/store/index-scan-limit.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { signPosition } from '../../src/data/service/indexes/index-cursors.ts';
import { createSigner } from '../../src/data/service/signing/signer.ts';

const signer = createSigner(['a key that is long enough for a signer']);
const keyspace = { tenant: 't', storageName: 's' };
const edges = Array.from({ length: 20 }, (_, n) => ({
  cursor: signPosition(signer, keyspace, `i:7${100 + n * 5}\u0002\u0001key`),
}));

/** Returns the outcomes of 100 scans that each end after `rows` rows. */
function stopsAfter(rows: number) {
  const deps = { signer, coordinator: { random: seededRandom(rows) } };
  const request = { deps, keyspace, lookups: { size: 0 } };
  return Array.from({ length: 100 }, () =>
    new IndexScanLimit(request, { isLate: false }, false).findStop({ edges, isLast: true }, rows),
  );
}

test('a scan never stops below half of the limit, always stops at it, and may stop in between', () => {
  const [below, between, above] = [4_999, 7_500, 10_000].map(
    (rows) => stopsAfter(rows).filter(Boolean).length,
  );
  expect([below, above]).toEqual([0, 100]);
  expect(Math.abs(between - 50)).toBeLessThan(20);
});

test('the same rows give different stopping places, and each makes progress', () => {
  const lengths = stopsAfter(10_000).map((stop) => stop.edges.length);
  expect(new Set(lengths).size).toBeGreaterThan(3);
  expect(Math.min(...lengths)).toBeGreaterThan(0);
});
