import { compareKeys } from '../../../replication/placement/key-order.ts';
import { partitionByKeys } from '../../../replication/placement/key-range.ts';
import { maxRanges } from '../range-edits.ts';
import type { LoadSample } from './load-reports.ts';

export interface RangeStats {
  /** The range's start key. */
  readonly from: string;
  readonly isAutomatic: boolean;
  readonly replicas: readonly string[];
  /** Size of keys and values; undefined if not measured yet. */
  readonly bytes: number | undefined;
  /** A key that splits the data in half; undefined if none was needed or found. */
  readonly middle?: string | undefined;
  /** Current load samples, in key order. */
  readonly samples: readonly LoadSample[];
  /** Load samples from a minute ago; undefined if unknown. */
  readonly earlier: readonly LoadSample[] | undefined;
  /** Peak requests per second in the last hour; undefined until the range has been observed for an hour. */
  readonly peak: number | undefined;
}

export interface RangeLimits {
  readonly splitBytes: number;
  readonly splitPerSecond: number;
  /** Requests per second across all ranges, for every member. */
  readonly replicaLoads: ReadonlyMap<string, number>;
  /** Returns the replica sets of size `copies` that the ring and the zones allow. */
  readonly replicaSetsOf: (copies: number) => readonly (readonly string[])[];
}

/** An action on a range. It is logged as is, so its property names are public. */
export type RangeAction =
  | { readonly act: 'split'; readonly at: string; readonly why: 'size' | 'load' }
  | { readonly act: 'merge'; readonly at: string; readonly why: 'idle' }
  | {
      readonly act: 'move';
      readonly from: string;
      readonly to: readonly string[];
      readonly why: 'load';
    };

/** Each half of a split must receive at least this share of the load, since splitting cannot divide one hot key. */
const minSplitShare = 0.25;
/** The remaining ranges are reserved for manual splits. */
const maxAutomaticRanges = 0.9 * maxRanges;
/** Fewer samples say too little about the key distribution. */
const minSamples = 24;
/** Adjacent ranges are merged below this fraction of the split thresholds. */
const mergeThreshold = 0.25;
/** A range may be moved once its load reaches this fraction of the split threshold. */
const moveThreshold = 0.25;
/** Safety factor on a range's load when estimating its effect on the receiving replica. */
const moveMargin = 1.5;

/**
 * Returns the actions to take on a keyspace's ranges, which must be in key order.
 *
 * Splitting terminates because a split must also divide the load of a minute ago. This rules out ever-increasing keys,
 * whose new load always falls after the split key.
 *
 * Ranges do not flap: a merged range is below a quarter of the split thresholds, measured by its hourly peak, and a
 * move always lowers the load of the busier replica.
 */
export function planRangeActions(
  ranges: readonly RangeStats[],
  limits: RangeLimits,
): readonly RangeAction[] {
  const capacity = Math.max(0, maxAutomaticRanges - ranges.length);
  const splits = ranges.flatMap((range) => planSplit(range, limits) ?? []).slice(0, capacity);
  const merge = planMerge(ranges, limits);
  // Merge even while splitting, or a growing keyspace would never lose its idle ranges.
  if (merge) return [...splits, merge];
  if (splits.length > 0) return splits;
  const move = planMove(ranges, limits);
  return move ? [move] : [];
}

export function loadOf({ samples }: Pick<RangeStats, 'samples'>): number {
  return samples.reduce((sum, { perSecond }) => sum + perSecond, 0);
}

function planSplit(range: RangeStats, limits: RangeLimits): RangeAction | undefined {
  if (loadOf(range) > limits.splitPerSecond) {
    const at = findSplitKey(range);
    if (at !== undefined && dividesLoad(range.earlier ?? [], at))
      return { act: 'split', at, why: 'load' };
  }
  const { bytes = 0, middle } = range;
  if (bytes <= limits.splitBytes || middle === undefined) return undefined;
  return { act: 'split', at: middle, why: 'size' };
}

/** Returns the key that divides the load most evenly, or undefined if no key divides it well enough. */
function findSplitKey({ samples }: RangeStats): string | undefined {
  if (samples.length < minSamples) return undefined;
  const total = loadOf({ samples });
  let before = 0;
  let best: { readonly key: string; readonly smallerShare: number } | undefined;
  for (const [index, { key, perSecond }] of samples.entries()) {
    const smallerShare = Math.min(before, total - before) / total;
    const last = samples[index - 1]?.key ?? key;
    if (last !== key && smallerShare >= Math.max(minSplitShare, best?.smallerShare ?? 0))
      best = { key: shortestSeparator(last, key), smallerShare };
    before += perSecond;
  }
  return best?.key;
}

function dividesLoad(samples: readonly LoadSample[], at: string): boolean {
  const total = loadOf({ samples });
  const before = loadOf({ samples: samples.filter(({ key }) => compareKeys(key, at) < 0) });
  return total > 0 && Math.min(before, total - before) >= minSplitShare * total;
}

/** Finds two adjacent ranges that are small and have been idle for an hour. Manual splits are never merged. */
function planMerge(ranges: readonly RangeStats[], limits: RangeLimits): RangeAction | undefined {
  const second = ranges.find((range, index) => {
    const before = ranges[index - 1];
    if (!before || !range.isAutomatic) return false;
    const bytes = sumOrInfinity(before.bytes, range.bytes);
    const peak = sumOrInfinity(before.peak, range.peak);
    return (
      bytes < mergeThreshold * limits.splitBytes && peak < mergeThreshold * limits.splitPerSecond
    );
  });
  return second && { act: 'merge', at: second.from, why: 'idle' };
}

function sumOrInfinity(a: number | undefined, b: number | undefined): number {
  return a === undefined || b === undefined ? Infinity : a + b;
}

/** Finds the busiest range that less loaded replicas could take over. Only automatically created ranges are moved. */
function planMove(ranges: readonly RangeStats[], limits: RangeLimits): RangeAction | undefined {
  const busy = ranges
    .filter((range) => range.isAutomatic && loadOf(range) >= moveThreshold * limits.splitPerSecond)
    .toSorted((a, b) => loadOf(b) - loadOf(a));
  for (const range of busy) {
    const to = findMoveTarget(range, limits);
    if (to) return { act: 'move', from: range.from, to, why: 'load' };
  }
  return undefined;
}

/** Returns the replica set that relieves the range's current replicas most, or undefined if none helps. */
function findMoveTarget(
  range: RangeStats,
  { replicaLoads, replicaSetsOf }: RangeLimits,
): readonly string[] | undefined {
  const { replicas } = range;
  const loadsOf = (ids: readonly string[]) =>
    ids.map((id) => replicaLoads.get(id) ?? 0).toSorted((a, b) => a - b);
  const moved = moveMargin * loadOf(range);
  const others = [...replicaLoads.keys()].filter((id) => !replicas.includes(id));
  // There are many candidate sets, so first check that the least busy replica could relieve the busiest.
  if ((loadsOf(others)[0] ?? Infinity) + moved >= (loadsOf(replicas).at(-1) ?? 0)) return undefined;
  let best: { readonly to: readonly string[]; readonly relief: number } | undefined;
  for (const to of replicaSetsOf(replicas.length)) {
    const joining = loadsOf(to.filter((id) => !replicas.includes(id)));
    const leaving = loadsOf(replicas.filter((id) => !to.includes(id)));
    // Each new replica must stay clearly below the former load of the one it replaces.
    const reliefs = leaving.map((load, index) => load - (joining[index] ?? Infinity) - moved);
    const relief = reliefs.reduce((sum, value) => sum + value, 0);
    if (reliefs.every((value) => value > 0) && relief > (best?.relief ?? 0)) best = { to, relief };
  }
  return best?.to;
}

/** Returns each range's samples, in key order. */
export function groupByRange(
  samples: readonly LoadSample[],
  ranges: readonly { readonly from: string }[],
): readonly (readonly LoadSample[])[] {
  const { partitionOf } = partitionByKeys(ranges.slice(1).map(({ from }) => from));
  const groups = ranges.map((): LoadSample[] => []);
  for (const sample of samples.toSorted((a, b) => compareKeys(a.key, b.key)))
    groups[partitionOf(sample.key)]?.push(sample);
  return groups;
}

/** Returns the shortest prefix of `key` that sorts after `before`, which keeps the range list small. */
export function shortestSeparator(before: string, key: string): string {
  let text = '';
  for (const char of key) {
    text += char;
    if (compareKeys(text, before) > 0) return text;
  }
  return key;
}
