/**
 * Lets a record that reuses an ID take only the later increments from the running total of a replica that missed its
 * creation. See "Records of a model" in docs/internals/data-model.md.
 */
import type { Sibling } from '../causality/cell.ts';
import { joinSeen } from './counter.ts';
import { sumOf } from './decimal.ts';
import type { Confirmed, PartOf, Subtotal } from './document.ts';

type Total = PartOf<'total'>;

/** Appends a subtotal. It replaces those after `swapStartUs`, because the increments of one swap are concurrent. */
export function withSubtotal(
  history: readonly Subtotal[],
  next: Subtotal,
  swapStartUs = Infinity,
): readonly Subtotal[] {
  return [...history.filter(([counter]) => counter < next[0] && counter <= swapStartUs), next];
}

/** Keeps only the last confirmed subtotal of each kind. A creation that this total misses comes after them. */
export function withoutConfirmedSubtotals(total: Total, confirmed: Confirmed): Total {
  const { plainSums, foldedSums, confirmed: [earlierUs] = [0] } = total;
  const [atUs] = confirmed;
  const isCovered = ([counter]: Subtotal): boolean => counter > earlierUs && counter <= atUs;
  if (!plainSums?.some(isCovered) && !foldedSums?.some(isCovered)) return total;
  const trim = (history: readonly Subtotal[]) =>
    history.slice(
      Math.max(
        0,
        history.findLastIndex(([counter]) => counter <= atUs),
      ),
    );
  return {
    ...total,
    ...(plainSums && { plainSums: trim(plainSums) }),
    ...(foldedSums && { foldedSums: trim(foldedSums) }),
    confirmed,
  };
}

/** Returns the dot counters of a version's unconfirmed subtotals of these kinds, once for each counter. */
export function unconfirmedSubtotals(
  { parts }: Sibling,
  kinds: readonly ('plainSums' | 'foldedSums')[],
): readonly number[] {
  const counters: number[] = [];
  for (const part of (parts?.more ?? []) as readonly Partial<Total>[]) {
    if (part.kind !== 'total') continue;
    for (const kind of kinds)
      for (const [counter] of part[kind] ?? [])
        if (counter > (part.confirmed?.[0] ?? 0)) counters.push(counter);
  }
  return counters;
}

/** Subtracts the increments from before the creation at `startedAtUs`. Returns nothing if there are no others. */
export function withoutIncrementsBefore(total: Total, startedAtUs: number): readonly Total[] {
  const { from, text, less, plainSums = [], foldedSums = [] } = total;
  const [confirmedUs, confirmedStartUs] = total.confirmed ?? [0, 0];
  // A creation that was still in flight at the confirmation takes effect after it.
  const cutUs = Math.max(startedAtUs, confirmedStartUs < startedAtUs ? confirmedUs + 1 : 0);
  const isEarlier = ([counter]: Subtotal): boolean => counter < cutUs;
  const all = [...plainSums, ...foldedSums];
  if (!all.some(isEarlier)) return [total];
  const [counter, plain] = plainSums.findLast(isEarlier) ?? [from - 1, '0'];
  const [foldedUpTo, folded] = foldedSums.findLast(isEarlier) ?? [0, '0'];
  const amount = sumOf([plain, folded]);
  // An older gateway adds to the total without recording a subtotal.
  if (all.every(isEarlier) && amount === text) return [];
  return [{ ...total, less: joinSeen(less, [counter, amount, folded, foldedUpTo]) }];
}
