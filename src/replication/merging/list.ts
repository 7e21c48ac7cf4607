import { compareDots, formatDot } from '../causality/dot.ts';
import type { Part, PartOf } from './document.ts';
import { elementsInSteps } from '../../base/json/tree.ts';
import {
  filterInSteps,
  forEachInSteps,
  setInSteps,
  sortInSteps,
} from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

/** The parts at the path of a list. `base` is the list that was last written whole, if it still exists. */
export interface ListParts {
  readonly base: PartOf<'leaf'> | undefined;
  readonly parts: readonly Part[];
}

/**
 * Returns the elements of a list as canonical JSON texts.
 *
 * The base, `gone` and `element` parts decide which elements are present. By default the base comes first, with its
 * duplicates, and added elements follow by rank. Each of `orders` then positions the elements that it names and that no
 * previous order has positioned. An order never adds or removes a value, so it cannot undo a concurrent add or remove.
 */
export function* elementsAt(
  list: ListParts,
  orders: readonly PartOf<'order'>[] = ordersOf(list),
): Steps<readonly string[]> {
  const removed = yield* removedFromBase(list);
  const written = yield* elementsInSteps(list.base?.text ?? '[]');
  const baseElements = yield* filterInSteps(written, (text) => !removed.has(text));
  const inBase = yield* setInSteps(baseElements);
  const ranks = yield* ranksOf(list.parts);
  const added = yield* sortInSteps(
    yield* filterInSteps(ranks, ([text]) => !inBase.has(text)),
    ([a, rankA], [b, rankB]) => rankA - rankB || (a < b ? -1 : 1),
  );
  let positioned: readonly string[] = [];
  let rest = baseElements.concat(added.map(([text]) => text));
  for (const order of orders) {
    // An element that was removed and added again after the order was written belongs at the end.
    const isEligible = (text: string) => inBase.has(text) || (ranks.get(text) ?? 0) <= order.rank;
    const eligible = yield* setInSteps(yield* filterInSteps(rest, isEligible));
    const listed = yield* elementsInSteps(order.text);
    const named = yield* filterInSteps(listed, (text) => eligible.has(text));
    const done = yield* setInSteps(named);
    positioned = positioned.concat(named);
    rest = yield* filterInSteps(rest, (text) => !done.has(text));
  }
  return positioned.concat(rest);
}

/** Returns the orders that apply to a list, latest first. Replacing the base with other elements voids its orders. */
export function ordersOf({ base, parts }: ListParts): readonly PartOf<'order'>[] {
  return parts
    .filter((part) => part.kind === 'order')
    .filter(({ of }) => !base || base.text === '[]' || of === formatDot(base.dot))
    .sort((a, b) => compareDots(b.dot, a.dot));
}

export function* removedFromBase({ base, parts }: ListParts): Steps<ReadonlySet<string>> {
  const name = base && formatDot(base.dot);
  const removed = new Set<string>();
  const gone = parts.filter((part): part is PartOf<'gone'> => part.kind === 'gone');
  yield* forEachInSteps(gone, ({ of, text }) => of === name && removed.add(text));
  return removed;
}

/** Returns the rank of each added element. If several writers added it, the lowest rank counts. */
export function* ranksOf(parts: readonly Part[]): Steps<ReadonlyMap<string, number>> {
  const ranks = new Map<string, number>();
  yield* forEachInSteps(parts, (part) => {
    if (part.kind === 'element')
      ranks.set(part.text, Math.min(rankOf(part), ranks.get(part.text) ?? Infinity));
  });
  return ranks;
}

export function maxRank(parts: readonly Part[]): number {
  let max = 0;
  for (const part of parts)
    if (part.kind === 'element' || part.kind === 'order') max = Math.max(max, rankOf(part));
  return max;
}

function rankOf({ rank, dot }: PartOf<'element' | 'order'>): number {
  return rank ?? dot.counter;
}
