import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { RING_SIZE, tokenOf } from '../../src/replication/placement/token.ts';
import {
  bucketOf,
  emptyBucket,
  leafOf,
  tokensOfArcs,
  withRow,
  type BucketDigest,
} from '../../src/replication/replica/buckets.ts';

const token = fc.integer({ min: 0, max: RING_SIZE - 1 });
const digest = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const key = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 12 });
const rows = fc.dictionary(key, digest, { maxKeys: 30 });

const bucketOfRows = (all: Iterable<readonly [string, bigint]>): BucketDigest =>
  [...all].reduce((bucket, [name, reported]) => withRow(bucket, name, reported), emptyBucket);

describe('a bucket digest', () => {
  test('does not depend on the order of the rows', () => {
    fc.assert(
      fc.property(rows, fc.func(fc.integer()), (all, random) => {
        const shuffled = Object.entries(all).sort(([a], [b]) => random(a) - random(b));
        expect(bucketOfRows(shuffled)).toEqual(bucketOfRows(Object.entries(all)));
      }),
    );
  });

  test('changes if any row is changed, added or removed', () => {
    fc.assert(
      fc.property(rows, key, digest, (all, name, reported) => {
        fc.pre(all[name] !== reported);
        expect(bucketOfRows(Object.entries({ ...all, [name]: reported }))).not.toEqual(
          bucketOfRows(Object.entries(all)),
        );
      }),
    );
  });

  test('changes if two rows swap their digests', () => {
    fc.assert(
      fc.property(key, key, digest, digest, (one, other, a, b) => {
        fc.pre(tokenOf(one) !== tokenOf(other) && a !== b);
        const before = bucketOfRows([
          [one, a],
          [other, b],
        ]);
        const after = bucketOfRows([
          [one, b],
          [other, a],
        ]);
        expect(after).not.toEqual(before);
      }),
    );
  });

  test('changes if two keys lag identically, as one consensus round can cause', () => {
    // Control: a plain XOR, even one that includes the token, cancels the two differences.
    const plain = (all: readonly (readonly [string, bigint])[]): bigint =>
      all.reduce(
        (sum, [name, reported]) => sum ^ reported ^ (BigInt(tokenOf(name)) * 0x9e3779b1n),
        0n,
      );
    fc.assert(
      fc.property(key, key, digest, digest, (one, other, before, now) => {
        fc.pre(tokenOf(one) !== tokenOf(other) && before !== now);
        const at = (reported: bigint) => [[one, reported] as const, [other, reported] as const];
        expect(plain(at(now))).toBe(plain(at(before)));
        expect(bucketOfRows(at(now))).not.toEqual(bucketOfRows(at(before)));
      }),
    );
  });

  test('uses a bijective leaf function, so a single difference is never lost', () => {
    fc.assert(
      fc.property(token, digest, fc.integer({ min: 0, max: 63 }), (at, reported, bit) => {
        const other = BigInt.asIntN(64, reported ^ (1n << BigInt(bit)));
        expect(leafOf(at, other)).not.toBe(leafOf(at, reported));
      }),
    );
  });
});

describe('ring arcs', () => {
  test('contain exactly their assigned tokens, and every token once', () => {
    const arcs = fc.integer({ min: 1, max: 2 ** 31 });
    fc.assert(
      fc.property(arcs, key, (count, name) => {
        const arc = bucketOf({ arcs: count }, name);
        const { from, to } = tokensOfArcs(count, arc);
        expect(tokenOf(name)).toBeGreaterThanOrEqual(from);
        expect(tokenOf(name)).toBeLessThan(to);
        expect(tokensOfArcs(count, 0, count - 1)).toEqual({ from: 0, to: RING_SIZE });
        if (arc > 0) expect(tokensOfArcs(count, arc - 1).to).toBe(from);
      }),
    );
  });

  test("match the ring's partitions, and finer arcs nest within coarser ones", () => {
    const factor = fc.integer({ min: 1, max: 4_096 });
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 65_536 }), factor, key, (count, times, name) => {
        const partition = Math.floor((tokenOf(name) / RING_SIZE) * count);
        expect(bucketOf({ arcs: count }, name)).toBe(partition);
        const finer = bucketOf({ arcs: count * times }, name);
        expect(Math.floor(finer / times)).toBe(partition);
      }),
    );
  });
});
