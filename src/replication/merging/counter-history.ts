/**
 * Lets a record that reuses an ID take only the later increments from the running total of a replica that missed its
 * creation. See "Records of a model" in docs/internals/data-model.md.
 */
import { joinSeen } from './counter.ts';
import { sumOf } from './decimal.ts';
import type { PartOf, Subtotal } from './document.ts';

/** These are always kept, so ten increments can follow a creation, with the subtotal from before it. */
const latestSubtotals = 11;
const maxSubtotals = 16;

/** Appends a subtotal. Of the older ones, those stay that were current for longest in relation to their age. */
export function withSubtotal(history: readonly Subtotal[], next: Subtotal): readonly Subtotal[] {
  const all = [...history.filter(([counter]) => counter < next[0]), next];
  if (all.length <= maxSubtotals) return all;
  const shares = all
    .slice(0, -latestSubtotals)
    .map(([counter], index) => ((all[index + 1]?.[0] ?? 0) - counter) / (next[0] - counter));
  return all.toSpliced(shares.indexOf(Math.min(...shares)), 1);
}

/** Subtracts the increments that are known to be from before a time. Returns nothing if there are no others. */
export function withoutIncrementsBefore(
  total: PartOf<'total'>,
  timeUs: number,
): readonly PartOf<'total'>[] {
  const { from, text, less, plainSums = [], foldedSums = [] } = total;
  const isEarlier = ([counter]: Subtotal): boolean => counter < timeUs;
  const all = [...plainSums, ...foldedSums];
  if (!all.some(isEarlier)) return [total];
  const [counter, plain] = plainSums.findLast(isEarlier) ?? [from - 1, '0'];
  const [foldedUpTo, folded] = foldedSums.findLast(isEarlier) ?? [0, '0'];
  const amount = sumOf([plain, folded]);
  // An older gateway adds to the total without recording a subtotal.
  if (all.every(isEarlier) && amount === text) return [];
  return [{ ...total, less: joinSeen(less, [counter, amount, folded, foldedUpTo]) }];
}
