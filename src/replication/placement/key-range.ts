import { LRUCache } from 'lru-cache';
import { compareKeys } from './key-order.ts';
import { tokenOf, type Token } from './token.ts';

/** One range of a RANGE keyspace. It ends where the next range starts. */
export interface KeyRange {
  /** The first key; '' for the first range. */
  readonly from: string;
  /** The ring position that selects its replicas. Ranges split from one range share it, so a split moves no data. */
  readonly point: Token;
  /** Set if the range was split off automatically for size or load, and may be merged back. */
  readonly isAutomatic?: true | undefined;
  /** Who chose the point, if the range or the one that it was split from has moved. */
  readonly placedBy?: 'operator' | 'balancer' | undefined;
}

/**
 * Returns the initial ranges of a keyspace. Keyspaces with the same `home` have equal ranges on the same replicas.
 * Throws RangeError on a duplicate split key.
 */
export function rangesOfSplitKeys(splitKeys: readonly string[], home = ''): readonly KeyRange[] {
  const splits = splitKeys.toSorted(compareKeys);
  const duplicate = splits.find((split, index) => splits[index + 1] === split);
  if (duplicate !== undefined) throw new RangeError(`Duplicate split key "${duplicate}".`);
  return ['', ...splits].map((from) => ({ from, point: tokenOf(home + from) }));
}

/** Partition `i` holds the keys in `[splitKeys[i - 1], splitKeys[i])`. */
export interface KeyPartitioning {
  readonly partitionOf: (key: string) => number;
  readonly partitionsOfRange: (from?: string, to?: string) => readonly number[];
  readonly splitKeys: readonly string[];
}

const maxCachedRanges = 2_000;

/** `splitKeys` must be distinct and in byte order. */
export function partitionByKeys(splitKeys: readonly string[]): KeyPartitioning {
  const all = Array.from({ length: splitKeys.length + 1 }, (_, partition) => partition);
  // Callers memoize by array identity, so equal ranges must return the same array.
  const rangeCache = new LRUCache<number, readonly number[]>({
    // Unlike `max`, `maxSize` preallocates nothing, and most keyspaces use only a few entries.
    maxSize: maxCachedRanges,
    sizeCalculation: () => 1,
  });
  const partitionOf = (key: string): number => countAtMost(splitKeys, key);
  return {
    splitKeys,
    partitionOf,
    partitionsOfRange: (from, to) => {
      if (isEmpty(from, to)) return [];
      const first = from === undefined ? 0 : partitionOf(from);
      const last = to === undefined ? splitKeys.length : countBelow(splitKeys, to);
      const cacheKey = first * all.length + last;
      const partitions = rangeCache.get(cacheKey) ?? all.slice(first, last + 1);
      rangeCache.set(cacheKey, partitions);
      return partitions;
    },
  };
}

/** Counts the splits that are ≤ `key`, which gives the key's partition. */
export function countAtMost(splits: readonly string[], key: string): number {
  let low = 0;
  let high = splits.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareKeys(splits[middle] ?? '', key) <= 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Counts the splits that are < `key`, which gives the last partition with a smaller key. */
function countBelow(splits: readonly string[], key: string): number {
  const atMost = countAtMost(splits, key);
  return atMost > 0 && splits[atMost - 1] === key ? atMost - 1 : atMost;
}

export function isEmpty(from: string | undefined, to: string | undefined): boolean {
  return to !== undefined && compareKeys(from ?? '', to) >= 0;
}
