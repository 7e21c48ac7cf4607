import { countAtMost } from '../placement/key-range.ts';
import { RING_SIZE, tokenOf, type Token } from '../placement/token.ts';

/** The tokens in [`from`, `to`). `to` is at most the ring size. */
export interface TokenRange {
  readonly from: Token;
  readonly to: number;
}

export const fullRing: TokenRange = { from: 0, to: RING_SIZE };

/** A rule that assigns rows to buckets. Each partitioner has one. */
export type Bucketing =
  /** Split the ring into this many equal arcs, at most 2^31. */
  | { readonly arcs: number }
  /** The bucket is the token modulo this divisor. */
  | { readonly divisor: number }
  /** The bucket is the number of split keys at or below the key. They must be sorted by bytes. */
  | { readonly splitKeys: readonly string[] }
  /** The arcs of the first range, then those of the second, and so on. */
  | { readonly splitKeys: readonly string[]; readonly arcsPerRange: number };

/** Returns the bucket of a key. Must match the SQL in `postgres/statements/digest-statements.ts`. */
export function bucketOf(bucketing: Bucketing, key: string): number {
  if ('arcsPerRange' in bucketing) {
    const { splitKeys, arcsPerRange: arcs } = bucketing;
    return bucketOf({ splitKeys }, key) * arcs + bucketOf({ arcs }, key);
  }
  if ('splitKeys' in bucketing) return countAtMost(bucketing.splitKeys, key);
  const token = tokenOf(key);
  if ('divisor' in bucketing) return token % bucketing.divisor;
  return Number((BigInt(token) * BigInt(bucketing.arcs)) >> 32n);
}

/** Returns exactly the tokens that `bucketOf` assigns to the arcs `first` through `last`. */
export function tokensOfArcs(arcs: number, first: number, last = first): TokenRange {
  return { from: firstToken(arcs, first), to: firstToken(arcs, last + 1) };
}

function firstToken(arcs: number, arc: number): number {
  const size = BigInt(arcs);
  return Number((BigInt(arc) * BigInt(RING_SIZE) + size - 1n) / size);
}

/** Each is odd and below 2^31, so its product with a 32-bit value fits in a Postgres int8. */
export const leafFactors = [0x5bd1e995, 0x27d4eb2d, 0x165667b1] as const;

/**
 * Returns a row's contribution to the digest of its bucket.
 *
 * A cell digest covers dots but not the key, so keys written together by consensus can have equal digests, which would
 * cancel out under XOR. The digest is therefore mixed with the token first. For a fixed token the mix is a permutation,
 * so different digests give different leaves.
 */
export function leafOf(token: Token, digest: bigint): bigint {
  const low = Number(BigInt.asUintN(32, digest));
  const high = Number(BigInt.asUintN(32, digest >> 32n));
  const x = xorShift(Math.imul(low ^ token, leafFactors[0]), 15);
  const y = xorShift(Math.imul(high ^ x, leafFactors[1]), 13);
  const z = Math.imul(x ^ y, leafFactors[2]) >>> 0;
  return BigInt.asIntN(64, (BigInt(y) << 32n) | BigInt(z));
}

function xorShift(word: number, shift: number): number {
  return (word ^ (word >>> shift)) >>> 0;
}

export interface BucketDigest {
  /** The XOR of the rows' leaves. */
  readonly digest: bigint;
  readonly count: number;
  /** The tokens of the rows that `BucketRequest.recordsUpToUs` selects, if any. A long list may be cut short. */
  readonly trimmable?: readonly Token[];
}

export const emptyBucket: BucketDigest = { digest: 0n, count: 0 };

/** Returns the bucket with one more row. The order of rows does not affect the result. */
export function withRow(bucket: BucketDigest, key: string, digest: bigint): BucketDigest {
  return { digest: bucket.digest ^ leafOf(tokenOf(key), digest), count: bucket.count + 1 };
}
