import { maxRanges } from '../range-edits.ts';
import type { LoadSample } from './load-reports.ts';
import { bestSplit, lighterShare, type WeightedKey } from './split-key.ts';

export interface RangeStats {
  /** The range's start key. */
  readonly from: string;
  readonly isAutomatic: boolean;
  /** Set if an operator chose its replicas. */
  readonly isPinned: boolean;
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
  /** Set for a model with `partitionBy`. */
  readonly isPartitioned: boolean;
  /** Returns false if the member has no room for the bytes, or if no data may move now. */
  readonly mayReceive: (member: string, bytes: number) => boolean;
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
export const maxAutomaticRanges = 0.9 * maxRanges;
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
 * move always lowers the load of the busier replica. Neither fills a replica enough to cause a move by size.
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

/** Returns true if the load is above `perSecond`, and on enough keys that hashing them would spread it. */
export function hasHotKeys({ samples }: Pick<RangeStats, 'samples'>, perSecond: number): boolean {
  return (
    loadOf({ samples }) > perSecond && new Set(samples.map(({ key }) => key)).size >= minSamples
  );
}

function planSplit(range: RangeStats, limits: RangeLimits): RangeAction | undefined {
  if (loadOf(range) > limits.splitPerSecond) {
    const at = findSplitKey(range, limits);
    if (at !== undefined && lighterShare(weighted(range.earlier ?? []), at) >= minSplitShare)
      return { act: 'split', at, why: 'load' };
  }
  const { bytes = 0, middle } = range;
  if (bytes <= limits.splitBytes || middle === undefined) return undefined;
  return { act: 'split', at: middle, why: 'size' };
}

/** Returns the key that divides the load most evenly, or undefined if no key divides it well enough. */
function findSplitKey({ samples }: RangeStats, limits: RangeLimits): string | undefined {
  if (samples.length < minSamples) return undefined;
  const maxValueWeight = limits.isPartitioned ? limits.splitPerSecond : undefined;
  const split = bestSplit(weighted(samples), { maxValueWeight, hasLists: true });
  return split && split.share >= minSplitShare ? split.at : undefined;
}

function weighted(samples: readonly LoadSample[]): readonly WeightedKey[] {
  return samples.map(({ key, perSecond }) => ({ key, weight: perSecond }));
}

/** Finds two adjacent ranges that are small and have been idle for an hour. Manual splits are never merged. */
function planMerge(ranges: readonly RangeStats[], limits: RangeLimits): RangeAction | undefined {
  const second = ranges.find((range, index) => {
    const before = ranges[index - 1];
    if (!before || !range.isAutomatic || range.isPinned !== before.isPinned) return false;
    const joining = before.replicas.filter((id) => !range.replicas.includes(id));
    if (joining.some((id) => range.isPinned || !limits.mayReceive(id, range.bytes ?? 0)))
      return false;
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

/** Finds the busiest range that less loaded replicas could take over. It must have been busy a minute ago too. */
function planMove(ranges: readonly RangeStats[], limits: RangeLimits): RangeAction | undefined {
  const isBusy = (samples: readonly LoadSample[] = []): boolean =>
    loadOf({ samples }) >= moveThreshold * limits.splitPerSecond;
  const busy = ranges
    .filter(({ isPinned, samples, earlier }) => !isPinned && isBusy(samples) && isBusy(earlier))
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
  { replicaLoads, replicaSetsOf, mayReceive }: RangeLimits,
): readonly string[] | undefined {
  const { replicas, bytes = 0 } = range;
  const loadsOf = (ids: readonly string[]) =>
    ids.map((id) => replicaLoads.get(id) ?? 0).toSorted((a, b) => a - b);
  const moved = moveMargin * loadOf(range);
  const others = [...replicaLoads.keys()].filter(
    (id) => !replicas.includes(id) && mayReceive(id, bytes),
  );
  // There are many candidate sets, so first check that the least busy replica could relieve the busiest.
  if ((loadsOf(others)[0] ?? Infinity) + moved >= (loadsOf(replicas).at(-1) ?? 0)) return undefined;
  let best: { readonly to: readonly string[]; readonly relief: number } | undefined;
  for (const to of replicaSetsOf(replicas.length)) {
    if (!to.every((id) => replicas.includes(id) || others.includes(id))) continue;
    const joining = loadsOf(to.filter((id) => !replicas.includes(id)));
    const leaving = loadsOf(replicas.filter((id) => !to.includes(id)));
    // Each new replica must stay clearly below the former load of the one it replaces.
    const reliefs = leaving.map((load, index) => load - (joining[index] ?? Infinity) - moved);
    const relief = reliefs.reduce((sum, value) => sum + value, 0);
    if (reliefs.every((value) => value > 0) && relief > (best?.relief ?? 0)) best = { to, relief };
  }
  return best?.to;
}
