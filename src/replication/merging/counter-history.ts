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

/** Of the confirmed subtotals, keeps only the last of each kind. A creation that this total misses comes after them. */
export function withoutConfirmedSubtotals(total: Total, confirmed: Confirmed): Total {
  const trim = (history: readonly Subtotal[] | undefined) => {
    const last = history?.findLastIndex(([counter]) => counter <= confirmed[0]) ?? 0;
    return last > 0 ? history?.slice(last) : undefined;
  };
  const [plainSums, foldedSums] = [trim(total.plainSums), trim(total.foldedSums)];
  if (!plainSums && !foldedSums) return total;
  return {
    ...total,
    ...(plainSums && { plainSums }),
    ...(foldedSums && { foldedSums }),
    confirmed,
  };
}

/** Returns the dot counters of a version's subtotals after a time, once for each counter that they changed. */
export function subtotalsAfter({ parts }: Sibling, timeUs: number): readonly number[] {
  const counters: number[] = [];
  for (const { plainSums, foldedSums } of (parts?.more ?? []) as readonly Partial<Total>[]) {
    for (const [counter] of plainSums ?? []) if (counter > timeUs) counters.push(counter);
    for (const [counter] of foldedSums ?? []) if (counter > timeUs) counters.push(counter);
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
