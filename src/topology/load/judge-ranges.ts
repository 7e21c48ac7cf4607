import { compareKeys } from '../../placement/key-order.ts';
import { cutAt } from '../../placement/key-range.ts';
import { rangesMax } from '../cutting.ts';
import type { LoadSample } from './load-notes.ts';

/** What is known of one range when it is judged. */
export interface JudgedRange {
  /** Its first key. */
  readonly from: string;
  readonly isAutomatic: boolean;
  readonly replicas: readonly string[];
  /** Of keys and values; undefined while it has not been measured. */
  readonly bytes: number | undefined;
  /** A key with half of the data before it; undefined where it was not looked for, or there is none. */
  readonly middle?: string | undefined;
  /** What it is asked for now, in the order of keys. */
  readonly samples: readonly LoadSample[];
  /** What it was asked for a minute ago; undefined while that is not known. */
  readonly earlier: readonly LoadSample[] | undefined;
  /** The most that it was asked for in the last hour, a second; undefined while it was not watched for so long. */
  readonly peak: number | undefined;
}

export interface RangeLimits {
  readonly splitBytes: number;
  readonly splitPerSecond: number;
  /** What each replica is asked for in all ranges, a second; every member is named. */
  readonly replicaLoads: ReadonlyMap<string, number>;
  /** Which replicas may hold a range of so many copies together: zones and the ring decide that. */
  readonly placesOf: (copies: number) => readonly (readonly string[])[];
}

/** What is to be done about a range, and why, for the log. */
export type RangeAct =
  | { readonly act: 'split'; readonly at: string; readonly why: 'size' | 'load' }
  | { readonly act: 'merge'; readonly at: string; readonly why: 'idle' }
  | {
      readonly act: 'move';
      readonly from: string;
      readonly to: readonly string[];
      readonly why: 'load';
    };

/** Each half of a split must take at least this part of the load: a single hot key cannot be divided. */
const leastPart = 0.25;
/** The others are for operators to cut. */
const automaticMax = 0.9 * rangesMax;
/** With fewer keys nothing is said of how they are spread. */
const samplesMin = 24;
/** Neighbours are merged below this part of what splits them. */
const mergePart = 0.25;
/** A range as busy as this part of the limit is moved to replicas that have less to do. */
const movePart = 0.25;
/** What a replica takes over may make it so many times as busy, and no busier than the one that it relieves. */
const exchangeMargin = 1.5;

/**
 * What is to be done about the ranges of a keyspace, in the order of their keys; nothing where all is well.
 *
 * Splits end, because each must divide the load of a minute ago as well: where keys only grow, all that comes next lies
 * behind any cut.
 * No flapping, because what is merged is a quarter of what would split it again, by its peak of an hour; and because a
 * move always leaves the busier of two replicas with less than it had.
 */
export function judgeRanges(
  ranges: readonly JudgedRange[],
  limits: RangeLimits,
): readonly RangeAct[] {
  const room = Math.max(0, automaticMax - ranges.length);
  const splits = ranges.flatMap((range) => splitOf(range, limits) ?? []).slice(0, room);
  const merge = mergeOf(ranges, limits);
  // A keyspace that grows must not keep its idle ranges for that.
  if (merge) return [...splits, merge];
  if (splits.length > 0) return splits;
  const move = moveOf(ranges, limits);
  return move ? [move] : [];
}

export function loadOf({ samples }: Pick<JudgedRange, 'samples'>): number {
  return samples.reduce((sum, { perSecond }) => sum + perSecond, 0);
}

function splitOf(range: JudgedRange, limits: RangeLimits): RangeAct | undefined {
  if (loadOf(range) > limits.splitPerSecond) {
    const at = dividingKey(range);
    if (at !== undefined && isDivided(range.earlier ?? [], at))
      return { act: 'split', at, why: 'load' };
  }
  const { bytes = 0, middle } = range;
  if (bytes <= limits.splitBytes || middle === undefined) return undefined;
  return { act: 'split', at: middle, why: 'size' };
}

/** The key with as much load before it as possible on either side; undefined where too much is asked of one key. */
function dividingKey({ samples }: JudgedRange): string | undefined {
  if (samples.length < samplesMin) return undefined;
  const total = loadOf({ samples });
  let before = 0;
  let best: { readonly key: string; readonly part: number } | undefined;
  for (const [at, { key, perSecond }] of samples.entries()) {
    const part = Math.min(before, total - before) / total;
    const last = samples[at - 1]?.key ?? key;
    if (last !== key && part >= Math.max(leastPart, best?.part ?? 0))
      best = { key: separatorOf(last, key), part };
    before += perSecond;
  }
  return best?.key;
}

/** Whether enough of a load lies on either side of a key. */
function isDivided(samples: readonly LoadSample[], at: string): boolean {
  const total = loadOf({ samples });
  const before = loadOf({ samples: samples.filter(({ key }) => compareKeys(key, at) < 0) });
  return total > 0 && Math.min(before, total - before) >= leastPart * total;
}

/** The two neighbours that have been idle for an hour, and are small together; only where no operator has cut. */
function mergeOf(ranges: readonly JudgedRange[], limits: RangeLimits): RangeAct | undefined {
  const found = ranges.find((range, at) => {
    const before = ranges[at - 1];
    if (!before || !range.isAutomatic) return false;
    const bytes = sumOf(before.bytes, range.bytes);
    const peak = sumOf(before.peak, range.peak);
    return bytes < mergePart * limits.splitBytes && peak < mergePart * limits.splitPerSecond;
  });
  return found && { act: 'merge', at: found.from, why: 'idle' };
}

/** Unknown is as much as can be. */
function sumOf(one: number | undefined, other: number | undefined): number {
  return one === undefined || other === undefined ? Infinity : one + other;
}

/**
 * The busiest range that replicas with less to do could take over from those it has. Only halves of what was split by
 * itself: where an operator has put a range, it stays.
 */
function moveOf(ranges: readonly JudgedRange[], limits: RangeLimits): RangeAct | undefined {
  const busy = ranges
    .filter((range) => range.isAutomatic && loadOf(range) >= movePart * limits.splitPerSecond)
    .toSorted((a, b) => loadOf(b) - loadOf(a));
  for (const range of busy) {
    const to = relieved(range, limits);
    if (to) return { act: 'move', from: range.from, to, why: 'load' };
  }
  return undefined;
}

/** The replicas that relieve those of a range most; undefined where none do. */
function relieved(
  range: JudgedRange,
  { replicaLoads, placesOf }: RangeLimits,
): readonly string[] | undefined {
  const { replicas } = range;
  const loadsOf = (ids: readonly string[]) =>
    ids.map((id) => replicaLoads.get(id) ?? 0).toSorted((a, b) => a - b);
  const moved = exchangeMargin * loadOf(range);
  const others = [...replicaLoads.keys()].filter((id) => !replicas.includes(id));
  // Places are many: they are looked at only if the least busy replica could take over from the busiest.
  if ((loadsOf(others)[0] ?? Infinity) + moved >= (loadsOf(replicas).at(-1) ?? 0)) return undefined;
  let best: { readonly to: readonly string[]; readonly relief: number } | undefined;
  for (const to of placesOf(replicas.length)) {
    const coming = loadsOf(to.filter((id) => !replicas.includes(id)));
    const leaving = loadsOf(replicas.filter((id) => !to.includes(id)));
    // Each that comes must still have clearly less to do than the one that it relieves had.
    const reliefs = leaving.map((load, at) => load - (coming[at] ?? Infinity) - moved);
    const relief = reliefs.reduce((sum, one) => sum + one, 0);
    if (reliefs.every((one) => one > 0) && relief > (best?.relief ?? 0)) best = { to, relief };
  }
  return best?.to;
}

/** What is asked of each range, in the order of keys. */
export function dealt(
  samples: readonly LoadSample[],
  ranges: readonly { readonly from: string }[],
): readonly (readonly LoadSample[])[] {
  const { partitionOf } = cutAt(ranges.slice(1).map(({ from }) => from));
  const parts = ranges.map((): LoadSample[] => []);
  for (const sample of samples.toSorted((a, b) => compareKeys(a.key, b.key)))
    parts[partitionOf(sample.key)]?.push(sample);
  return parts;
}

/** The shortest text that comes after one key and not after the next: lists of ranges stay short. */
export function separatorOf(before: string, key: string): string {
  let text = '';
  for (const letter of key) {
    text += letter;
    if (compareKeys(text, before) > 0) return text;
  }
  return key;
}
