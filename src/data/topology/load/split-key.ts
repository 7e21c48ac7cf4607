import { compareKeys } from '../../../replication/placement/key-order.ts';
import { partitionPrefix } from '../../models/partition.ts';

/** A sampled key, and the bytes or requests that it stands for. */
export interface WeightedKey {
  readonly key: string;
  readonly weight: number;
}

export interface SplitRules {
  /** Set for a model with `partitionBy`. The keys of one value stay together unless they weigh more than this. */
  readonly maxValueWeight?: number | undefined;
  /**
   * Set for samples of requests. A list reports the prefix that it reads, or the empty key, and would ask both halves
   * of a split within that prefix. It therefore counts for neither.
   */
  readonly hasLists?: true;
}

export interface Split {
  readonly at: string;
  /** The lighter half's share of the weight. */
  readonly share: number;
}

const prefixLength = partitionPrefix('').length;

/** Returns the split that divides the weight most evenly, if there is any. `samples` must be in key order. */
export function bestSplit(
  samples: readonly WeightedKey[],
  { maxValueWeight, hasLists }: SplitRules,
): Split | undefined {
  const total = weightOf(samples);
  const isOneValue = sameValueTest(samples, maxValueWeight);
  /** The earlier keys that are prefixes of the current one, with their weights summed up to each. */
  const lists: WeightedKey[] = [];
  let [before, last] = [0, samples[0]?.key ?? ''];
  let best: { readonly last: string; readonly key: string; readonly share: number } | undefined;
  for (const { key, weight } of samples) {
    lists.length = lists.findLastIndex((list) => key.startsWith(list.key)) + 1;
    const spanning = lists.at(-1)?.weight ?? 0;
    const share = Math.min(before - spanning, total - before) / total;
    if (last !== key && share >= (best?.share ?? 0) && !isOneValue(last, key))
      best = { last, key, share };
    if (hasLists) lists.push({ key, weight: spanning + weight });
    [before, last] = [before + weight, key];
  }
  return best && { at: shortestSeparator(best.last, best.key), share: best.share };
}

/** Returns the share of the requests that the lighter half of a split would get. See `SplitRules.hasLists`. */
export function lighterShare(samples: readonly WeightedKey[], at: string): number {
  const before = samples.filter(({ key }) => compareKeys(key, at) < 0 && !at.startsWith(key));
  const after = samples.filter(({ key }) => compareKeys(key, at) >= 0);
  return Math.min(weightOf(before), weightOf(after)) / (weightOf(samples) || 1);
}

/** Returns the shortest prefix of `key` that sorts after `before`, an earlier key. That keeps the range list small. */
export function shortestSeparator(before: string, key: string): string {
  let length = 0;
  for (const char of key) {
    const differs = !before.startsWith(char, length);
    length += char.length;
    if (differs) break;
  }
  return key.slice(0, length);
}

export function weightOf(samples: readonly WeightedKey[]): number {
  return samples.reduce((sum, { weight }) => sum + weight, 0);
}

/** Returns a test for two keys of one partition value that must stay together. */
function sameValueTest(
  samples: readonly WeightedKey[],
  maxWeight: number | undefined,
): (a: string, b: string) => boolean {
  if (maxWeight === undefined) return () => false;
  const valueOf = (key: string): string => key.slice(0, prefixLength);
  const groups = [...Map.groupBy(samples, ({ key }) => valueOf(key))];
  const huge = new Set(groups.flatMap(([value, own]) => (weightOf(own) > maxWeight ? value : [])));
  return (a, b) => valueOf(a) === valueOf(b) && !huge.has(valueOf(a));
}
