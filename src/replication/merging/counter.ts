import { compareDots, formatDot } from '../causality/dot.ts';
import { recordIdOf } from '../causality/write-id.ts';
import { sumOf, differenceOf } from './decimal.ts';
import type { Part, PartOf, SeenIncrement, SeenTotal } from './document.ts';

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

/** One actor's contribution to a counter: the sum of its `once` parts, and its total as in `SeenTotal`. */
export type Share = readonly [
  total: string,
  separate: string,
  folded?: string,
  foldedUpTo?: number,
];

/** A total that a reset has removed is included, because it returns if its replica has changed it meanwhile. */
export function sharesOf(parts: readonly Part[]): ReadonlyMap<string, Share> {
  const totals = new Map<string, SeenTotal>();
  for (const part of parts)
    for (const [actor, seen] of part.kind === 'taken' ? Object.entries(part.totals) : [])
      totals.set(actor, joinSeen(totals.get(actor), seen));
  for (const part of parts)
    if (part.kind === 'total') totals.set(part.dot.actor, observedTotal(part));
  const once = Map.groupBy(distinctIncrements(parts), ({ dot }) => dot.actor);
  const shares = new Map<string, Share>();
  for (const actor of new Set([...totals.keys(), ...once.keys()])) {
    const [, total = '0', folded = '0', upTo = 0] = totals.get(actor) ?? [];
    const separate = sumOf(['0', ...(once.get(actor) ?? []).map(({ text }) => text)]);
    shares.set(actor, upTo > 0 ? [total, separate, folded, upTo] : [total, separate]);
  }
  return shares;
}

/** Returns the first attempt of each increment that has an idempotency key. */
export function distinctIncrements(parts: readonly Part[]): readonly PartOf<'once'>[] {
  const attemptsOf = attemptsAmong(parts);
  return parts
    .filter((part) => part.kind === 'once')
    .filter((part) => attemptsOf(part).every(({ dot }) => compareDots(part.dot, dot) <= 0));
}

/** Returns a function that finds the attempts of an increment among `parts`. */
export function attemptsAmong(parts: readonly Part[]): (part: PartOf<'once'>) => readonly Part[] {
  const byRecord = Map.groupBy(
    parts.filter((part) => part.kind === 'once'),
    ({ id }) => recordIdOf(id),
  );
  return (part) =>
    byRecord.get(recordIdOf(part.id))?.filter((other) => isSameIncrement(part, other)) ?? [];
}

/**
 * Reports whether two `once` parts are attempts of one increment. Their ID is that of the write in a keyspace with
 * regions and otherwise that of its record, so both forms occur if the keyspace changes between two attempts.
 */
export function isSameIncrement(a: PartOf<'once'>, b: PartOf<'once'>): boolean {
  const isSameId = a.id === b.id || recordIdOf(a.id) === b.id || recordIdOf(b.id) === a.id;
  const isReuse = a.after?.includes(formatDot(b.dot)) || b.after?.includes(formatDot(a.dot));
  return isSameId && a.text === b.text && !isReuse;
}

/** Returns a running total minus the amount that resets have observed. */
function netTotal(total: PartOf<'total'>, parts: readonly Part[]): string {
  const seen = latestReset(total, parts);
  return seen ? differenceOf(total.text, seen[1]) : total.text;
}

/** Returns what all resets together have observed of this total, ignoring those from before it started. */
export function latestReset(total: PartOf<'total'>, parts: readonly Part[]): SeenTotal | undefined {
  const { dot, from, less, folded } = total;
  const resets = parts.filter((part) => part.kind === 'taken');
  let latest = less;
  for (const reset of resets) {
    const seen = resetTotalOf(reset, dot.actor);
    if (seen && (seen[0] >= from || (seen[3] ?? 0) >= (folded?.[2] ?? Infinity)))
      latest = joinSeen(latest, seen);
  }
  const [counter, amount, observed, observedUpTo = 0] = latest ?? [from - 1, '0', '0'];
  if (!folded || observed === undefined) return latest;
  // A reset that was concurrent with the folding has removed some of the same increments as separate parts.
  const [last, , first] = folded;
  const removed = [...new Map(resets.flatMap((reset) => removedOnceOf(reset, dot.actor)))].filter(
    ([at]) => at > observedUpTo && at >= first,
  );
  if (removed.length === 0) return latest;
  const more = sumOf(['0', ...removed.flatMap(([at, text]) => (at <= last ? text : []))]);
  const upTo = removed.reduce((max, [at]) => Math.max(max, at), 0);
  return [counter, sumOf([amount, more]), sumOf([observed, more]), upTo];
}

/** Increments with and without an idempotency key enter a total at different times, so each kind has its own latest. */
export function joinSeen(a: SeenTotal | undefined, b: SeenTotal): SeenTotal {
  if (!a) return b;
  const [later, earlier] = b[0] > a[0] ? [b, a] : [a, b];
  const [[counter, amount, own, ownUpTo = 0], [, , folded = '0', upTo = 0]] = [later, earlier];
  if (own === undefined || upTo <= ownUpTo) return later;
  return [counter, sumOf([differenceOf(amount, own), folded]), folded, upTo];
}

function observedTotal({ dot, text, folded, less }: PartOf<'total'>): SeenTotal {
  const [last, sum] = folded ?? [0, '0'];
  return [dot.counter, text, sum, Math.max(last, less?.[3] ?? 0)];
}

function removedOnceOf({ once = {} }: PartOf<'taken'>, actor: string): readonly SeenIncrement[] {
  return (Object.hasOwn(once, actor) && once[actor]) || [];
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

/** Returns the dot counter of each actor's earliest `once` part. */
export function firstOnceOf(parts: readonly Part[]): ReadonlyMap<string, number> {
  const first = new Map<string, number>();
  for (const { kind, dot } of parts)
    if (kind === 'once')
      first.set(dot.actor, Math.min(dot.counter, first.get(dot.actor) ?? Infinity));
  return first;
}

/** Returns the `taken` part that replaces the `removed` parts of a path, where `remaining` stay. */
export function resetOf(
  write: Pick<Part, 'at' | 'dot'>,
  removed: readonly Part[],
  remaining: readonly Part[],
): Part[] {
  const totals: Record<string, SeenTotal> = {};
  const once = new Map<string, Map<number, string>>();
  const addTotal = (actor: string, seen: SeenTotal): void => {
    totals[actor] = joinSeen(totals[actor], seen);
  };
  const addOnce = (actor: string, [counter, amount]: SeenIncrement): void => {
    once.set(actor, (once.get(actor) ?? new Map<number, string>()).set(counter, amount));
  };
  // A total goes first, because it is worth more than a put's partial observation with the same counter.
  for (const part of removed)
    if (part.kind === 'total') addTotal(part.dot.actor, observedTotal(part));
  const firstKept = firstOnceOf(remaining);
  for (const { dot, text } of distinctIncrements(removed))
    if (dot.counter < (firstKept.get(dot.actor) ?? Infinity))
      addOnce(dot.actor, [dot.counter, text]);
  for (const part of removed) {
    if (part.kind !== 'taken') continue;
    for (const entry of Object.entries(part.totals)) addTotal(...entry);
    for (const [actor, increments] of Object.entries(part.once ?? {}))
      for (const increment of increments) addOnce(actor, increment);
  }
  const lists = once.entries().map(([actor, amounts]) => [actor, [...amounts]] as const);
  return resetParts(write, totals, Object.fromEntries(lists));
}
