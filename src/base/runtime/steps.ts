/** Collection operations that can pause, for computations whose size a client chooses. */
import type { Steps } from './time-slices.ts';

/** Few, because an item can take milliseconds: a `Map` hashes a very long string by its length alone. */
const itemsPerStep = 8;
/** Shared by all loops, so that many short ones pause as often as one long one. */
let itemsLeft = itemsPerStep;

/** Counts processed items, and reports whether it is time to `yield`. */
export function isStepOver(items = 1): boolean {
  if ((itemsLeft -= items) > 0) return false;
  itemsLeft = itemsPerStep;
  return true;
}

export function* forEachInSteps<Item>(
  items: Iterable<Item>,
  visit: (item: Item) => unknown,
): Steps<void> {
  for (const item of items) {
    visit(item);
    if (isStepOver()) yield;
  }
}

export function* mapInSteps<Item, Result>(
  items: Iterable<Item>,
  transform: (item: Item) => Result,
): Steps<Result[]> {
  const results: Result[] = [];
  yield* forEachInSteps(items, (item) => results.push(transform(item)));
  return results;
}

export function* filterInSteps<Item>(
  items: Iterable<Item>,
  passes: (item: Item) => boolean,
): Steps<Item[]> {
  const passed: Item[] = [];
  yield* forEachInSteps(items, (item) => passes(item) && passed.push(item));
  return passed;
}

export function* setInSteps<Item>(items: Iterable<Item>): Steps<Set<Item>> {
  const set = new Set<Item>();
  yield* forEachInSteps(items, (item) => set.add(item));
  return set;
}

export function addToGroup<Key, Item>(groups: Map<Key, Item[]>, key: Key, item: Item): void {
  const group = groups.get(key);
  if (group) group.push(item);
  else groups.set(key, [item]);
}

export function* groupInSteps<Item, Key>(
  items: Iterable<Item>,
  keyOf: (item: Item) => Key,
): Steps<Map<Key, Item[]>> {
  const groups = new Map<Key, Item[]>();
  yield* forEachInSteps(items, (item) => addToGroup(groups, keyOf(item), item));
  return groups;
}

const maxItemsPerSort = 4_096;

/** A stable merge sort, which may reorder `items`. */
export function* sortInSteps<Item>(
  items: Item[],
  compare: (a: Item, b: Item) => number,
): Steps<Item[]> {
  if (items.length <= maxItemsPerSort) {
    if (isStepOver(items.length)) yield;
    return items.sort(compare);
  }
  const left = yield* sortInSteps(items.slice(0, items.length >> 1), compare);
  const right = yield* sortInSteps(items.slice(left.length), compare);
  const sorted: Item[] = [];
  let [l, r] = [0, 0];
  while (l < left.length && r < right.length) {
    sorted.push((compare(left[l] as Item, right[r] as Item) <= 0 ? left[l++] : right[r++]) as Item);
    if (sorted.length % maxItemsPerSort === 0) yield;
  }
  return sorted.concat(left.slice(l), right.slice(r));
}
