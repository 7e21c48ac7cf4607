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

/**
 * What one actor has added to a counter: its running total, and the sum of its `once` parts. If that sum is not zero,
 * `folded` is the sum of the earlier ones, which the total includes.
 */
export type Share = readonly [total: string, separate: string, folded?: string];

export function sharesOf(parts: readonly Part[]): ReadonlyMap<string, Share> {
  const counted = [...parts.filter((part) => part.kind === 'total'), ...distinctIncrements(parts)];
  const shares = new Map<string, Share>();
  for (const [actor, own] of Map.groupBy(counted, ({ dot }) => dot.actor)) {
    const sum = (kind: Part['kind']): string =>
      sumOf(['0', ...own.flatMap((part) => (part.kind === kind ? part.text : []))]);
    const separate = sum('once');
    const folded = separate === '0' ? undefined : own.find((part) => part.kind === 'total')?.folded;
    shares.set(actor, folded ? [sum('total'), separate, folded[1]] : [sum('total'), separate]);
  }
  return shares;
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
  { dot, from, less, folded }: PartOf<'total'>,
  parts: readonly Part[],
): SeenTotal | undefined {
  let latest = less;
  for (const part of parts) {
    const seen = part.kind === 'taken' ? resetTotalOf(part, dot.actor) : undefined;
    if (seen && seen[0] >= from && seen[0] > (latest?.[0] ?? 0)) latest = seen;
  }
  if (!folded) return latest;
  const [counter, sum] = folded;
  const [at, amount, observed = sum] = latest ?? [from - 1, '0', '0'];
  // A reset that was concurrent with the folding has removed the same increments as separate parts.
  const isRemoved = parts.some(
    (part) => part.kind === 'taken' && (part.once?.[dot.actor] ?? 0) >= counter,
  );
  if (!isRemoved || observed === sum) return latest;
  return [at, sumOf([amount, differenceOf(sum, observed)]), sum];
}

function observedTotal({ dot, text, folded }: PartOf<'total'>): SeenTotal {
  return [dot.counter, text, folded?.[1] ?? '0'];
}

export function resetTotalOf({ totals }: PartOf<'taken'>, actor: string): SeenTotal | undefined {
  return Object.hasOwn(totals, actor) ? totals[actor] : undefined;
}

/** Returns the `taken` part of a write, if it needs one. Its own replica's increments cannot change anywhere else. */
export function resetParts(
  { at, dot }: Pick<Part, 'at' | 'dot'>,
  allTotals: PartOf<'taken'>['totals'],
  allOnce: NonNullable<PartOf<'taken'>['once']>,
): Part[] {
  const { [dot.actor]: _total, ...totals } = allTotals;
  const { [dot.actor]: _once, ...once } = allOnce;
  const hasOnce = Object.keys(once).length > 0;
  if (!hasOnce && Object.keys(totals).length === 0) return [];
  return [{ at, dot, kind: 'taken', totals, ...(hasOnce && { once }) }];
}

/** Returns the `taken` part that replaces the `removed` parts of a path, where `remaining` stay. */
export function resetOf(
  write: Pick<Part, 'at' | 'dot'>,
  removed: readonly Part[],
  remaining: readonly Part[],
): Part[] {
  const totals: Record<string, SeenTotal> = {};
  const once: Record<string, number> = {};
  const addTotal = (actor: string, seen: SeenTotal): void => {
    if (seen[0] > (totals[actor]?.[0] ?? 0)) totals[actor] = seen;
  };
  const addOnce = (actor: string, counter: number): void => {
    once[actor] = Math.max(counter, once[actor] ?? 0);
  };
  // A total goes first, because it is worth more than a put's partial observation with the same counter.
  for (const part of removed)
    if (part.kind === 'total') addTotal(part.dot.actor, observedTotal(part));
  const firstKept = new Map<string, number>();
  for (const { kind, dot } of remaining)
    if (kind === 'once')
      firstKept.set(dot.actor, Math.min(dot.counter, firstKept.get(dot.actor) ?? Infinity));
  for (const part of removed) {
    const { actor, counter } = part.dot;
    if (part.kind === 'once' && counter < (firstKept.get(actor) ?? Infinity))
      addOnce(actor, counter);
    if (part.kind !== 'taken') continue;
    for (const entry of Object.entries(part.totals)) addTotal(...entry);
    for (const entry of Object.entries(part.once ?? {})) addOnce(...entry);
  }
  return resetParts(write, totals, once);
}
