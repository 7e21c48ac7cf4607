import { satisfiesGroups, type GroupQuorum } from '../region-quorum.ts';
import { isAmong, type RangeQuorum } from './range-quorum.ts';
import type { FetchOptions, RangeSource } from './range-source.ts';

/** The primaries that have scanned past a key, split by whether they listed it. */
export interface KeyCoverage {
  readonly conditions: readonly GroupQuorum[];
  readonly listing: readonly RangeSource[];
  readonly others: readonly RangeSource[];
}

export interface MergeState {
  readonly quorum: RangeQuorum;
  readonly sources: readonly RangeSource[];
  readonly reverse: boolean;
}

export function coverageOf({ quorum, sources, reverse }: MergeState, key: string): KeyCoverage {
  const primaries = quorum.placed.primariesOf(key);
  const covering = sources.filter(
    (source) => primaries.includes(source.id) && source.hasCovered(key, reverse),
  );
  const listing = covering.filter((source) => source.stored(key) !== undefined);
  return {
    conditions: quorum.conditionsOf(key),
    listing,
    others: covering.filter((source) => !listing.includes(source)),
  };
}

/**
 * Reads keys individually from the replicas that did not list them, where they may be either absent or deleted. No read
 * is needed if a quorum lists the key, or if a quorum omits it, since a majority then holds the deletion. Returns
 * true if any replica was called.
 */
export async function readUnlistedKeys(
  merge: MergeState,
  keys: readonly string[],
  options: FetchOptions,
): Promise<boolean> {
  const keysBySource = new Map<RangeSource, string[]>();
  for (const key of keys) {
    const { conditions, listing, others } = coverageOf(merge, key);
    if ([listing, others].some((side) => satisfiesGroups(conditions, isAmong(side)))) continue;
    for (const source of others) {
      const names = keysBySource.get(source);
      if (names) names.push(key);
      else keysBySource.set(source, [key]);
    }
  }
  await Promise.all([...keysBySource].map(([source, names]) => source.readKeys(names, options)));
  return keysBySource.size > 0;
}
