import { compareDots } from '../causality/dot.ts';
import { recordIdOf } from '../causality/write-id.ts';
import { sumOf, differenceOf } from './decimal.ts';
import type { Part, PartOf, SeenTotal } from './document.ts';

/**
 * Returns the sum of the increments at one path, excluding the base value, or undefined if there are none.
 *
 * Each replica has one running total, which only that replica updates. A reset cannot remove another replica's total,
 * which may have changed concurrently. It records the amount it observed, and that amount is subtracted (Almeida,
 * Shoker and Baquero, "Delta State Replicated Data Types", 2018).
 */
export function counterValue(parts: readonly Part[]): string | undefined {
  const totals = parts.filter((part) => part.kind === 'total');
  const once = distinctIncrements(parts);
  if (totals.length === 0 && once.length === 0) return undefined;
  return sumOf([...totals.map((total) => netTotal(total, parts)), ...once.map(({ text }) => text)]);
}

/** Returns the first attempt of each increment that has an idempotency key. */
export function distinctIncrements(parts: readonly Part[]): readonly PartOf<'once'>[] {
  const first = new Map<string, PartOf<'once'>>();
  for (const part of parts) {
    if (part.kind !== 'once') continue;
    const other = first.get(part.id);
    if (!other || compareDots(part.dot, other.dot) < 0) first.set(part.id, part);
  }
  for (const part of first.values()) {
    const recordId = recordIdOf(part.id);
    const other = recordId === part.id ? undefined : first.get(recordId);
    if (other) first.delete(compareDots(part.dot, other.dot) < 0 ? recordId : part.id);
  }
  return [...first.values()];
}

/**
 * Reports whether two `once` parts are attempts of one increment. Their ID is that of the write in a keyspace with
 * regions and otherwise that of its record, so both forms occur if the keyspace changes between two attempts.
 */
export function isSameIncrement(a: string, b: string): boolean {
  return a === b || recordIdOf(a) === b || recordIdOf(b) === a;
}

/** Returns a running total minus the amount that resets have observed. */
function netTotal(total: PartOf<'total'>, parts: readonly Part[]): string {
  const seen = latestReset(total, parts);
  return seen ? differenceOf(total.text, seen[1]) : total.text;
}

/** Returns the latest observation of this total by any reset, ignoring those from before the total started. */
export function latestReset(
  { dot, from, less }: PartOf<'total'>,
  parts: readonly Part[],
): SeenTotal | undefined {
  let latest = less;
  for (const part of parts) {
    const seen = part.kind === 'taken' ? resetTotalOf(part, dot.actor) : undefined;
    if (seen && seen[0] >= from && seen[0] > (latest?.[0] ?? 0)) latest = seen;
  }
  return latest;
}

export function resetTotalOf({ totals }: PartOf<'taken'>, actor: string): SeenTotal | undefined {
  return Object.hasOwn(totals, actor) ? totals[actor] : undefined;
}
