import type { Interval } from './transactions/history.ts';

/** A write of a key's only writer, which replaces all that it finds. An unknown one has no end. */
export interface NoteWrite extends Interval {
  readonly key: string;
  /** Null for a deletion. */
  readonly value: number | null;
}

/** What a revert to the moment `at` found. It began to search at `start`. */
export interface PastNotes {
  readonly name: string;
  readonly at: Interval;
  readonly start: number;
  readonly end: number;
  /** Set if it asked for the values before the last deletions. */
  readonly onlyDeleted: boolean;
  /** The values of the keys that it listed, "live" if it would keep one, or null if they are unknown. */
  readonly values: ReadonlyMap<string, readonly number[] | 'live' | null>;
}

/** Checks that a revert lists every key that was written since, with the values that a QUORUM read could have given. */
export function checkPastNotes(all: readonly NoteWrite[], past: PastNotes): readonly string[] {
  return [...Map.groupBy(all, ({ key }) => key)].flatMap(([key, writes]) => {
    const values = past.values.get(key);
    const since = writes.filter(({ start, end }) => start > past.at.end && end < past.start);
    if (values === undefined)
      return since.some(({ value }) => value !== null)
        ? [`missed key: ${past.name} lacks ${key}`]
        : [];
    if (values === null) return [];
    if (values === 'live')
      return mayBeLive(writes, past) ? [] : [`missed deletion: ${past.name} keeps ${key}`];
    // A key that is created again during the search may be found with that value.
    if (past.onlyDeleted && values.length > 0 && isPossible(writes, values, past)) return [];
    const moments = past.onlyDeleted ? beforeDeletions(writes, past) : [past.at];
    if (moments.some((moment) => isPossible(writes, values, moment))) return [];
    return [`wrong past: ${past.name} has [${values.join()}] in ${key}`];
  });
}

function mayBeLive(writes: readonly NoteWrite[], { start, end }: Interval): boolean {
  return writes.some(({ value }) => value !== null && isPossible(writes, [value], { start, end }));
}

/** A deletion that a revert must have seen, after a value, rules out the moments before that value. */
function beforeDeletions(writes: readonly NoteWrite[], past: PastNotes): readonly Interval[] {
  const certain = writes.findLast(
    (write, index) =>
      write.value === null &&
      write.start > past.at.end &&
      write.end < past.start &&
      writes.slice(0, index).every(({ end }) => end < Infinity) &&
      typeof writes[index - 1]?.value === 'number',
  );
  const deletions = writes
    .filter(({ value, start }) => value === null && start < past.end)
    .filter(({ start, end }) => end > past.at.start && start >= (certain?.start ?? 0))
    .map(({ start, end }) => ({ start, end: end < Infinity ? start : past.end }));
  return certain ? deletions : [past.at, ...deletions];
}

function isPossible(
  writes: readonly NoteWrite[],
  values: readonly number[],
  at: Interval,
): boolean {
  const last = writes.findLast(({ end }) => end < at.start);
  const current = writes.filter(({ start }) => start < at.end && start >= (last?.start ?? 0));
  const unknown = writes.filter(({ start, end }) => start < at.end && end === Infinity);
  const allowed = [...current, ...unknown].map(({ value }) => value);
  if (!values.every((value) => allowed.includes(value))) return false;
  const isKept = current.some(({ value }) => value === null || values.includes(value));
  // A write with an unknown outcome may have taken effect late, and replaced the last one.
  return !last || isKept || unknown.some(({ value }) => value === null || values.includes(value));
}
