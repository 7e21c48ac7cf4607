/** Removes from a counter the amount that the writer of a `put` has read. */
import { covers, type VersionVector } from '../causality/version-vector.ts';
import { StoreError } from '../../base/errors.ts';
import {
  attemptsAmong,
  counterValue,
  firstOnceOf,
  joinSeen,
  latestReset,
  sharesOf,
} from './counter.ts';
import { differenceOf, sumOf } from './decimal.ts';
import type { Part, PartOf, SeenTotal } from './document.ts';
import type { DocumentEditor } from './editor.ts';
import { sharesIn, type DocumentFingerprints } from './fingerprints.ts';
import type { Node } from './view.ts';

interface Reader {
  readonly basis: DocumentFingerprints & { readonly seen: VersionVector };
  readonly hasSeen: (part: Part) => boolean;
}

/** A total that has changed since the read, and the amount to subtract from it. */
interface Grown {
  readonly total: PartOf<'total'>;
  readonly less: SeenTotal | undefined;
}

/** The increments that the writer has not read. */
interface Unread {
  readonly once: readonly Part[];
  readonly totals: readonly Grown[];
}

/**
 * Leaves only the later increments, in their own parts. If they were removed and added again, each attempt of the put
 * would add them, and so would every concurrent put. Throws CONFLICT if the context does not identify them.
 */
export function removeReadCount(editor: DocumentEditor, node: Node, reader: Reader): void {
  const { at } = node;
  const { dot, hasRecord } = editor.by;
  const unread = findUnread(node, reader, hasRecord);
  if (!unread || leavesEarlierPart(node, unread)) {
    const message =
      'A counter has changed since the context was read, and the context does not show which increments it includes. Read the key again and write with the new context.';
    throw new StoreError('CONFLICT', message);
  }
  const kept = new Set(unread.once);
  if (node.base && !reader.hasSeen(node.base)) kept.add(node.base);
  const totals: Record<string, SeenTotal> = {};
  let own: Part | undefined;
  for (const { total, less } of unread.totals.filter((one) => netOf(one) !== '0')) {
    const { actor } = total.dot;
    if (actor === dot.actor)
      own = {
        ...total,
        dot,
        less: withRemovedParts(
          total,
          less,
          node.parts.filter((part) => !kept.has(part)),
        ),
      };
    else kept.add(total);
    if (less) totals[actor] = less;
  }
  editor.add({ at, dot, kind: 'taken', totals });
  editor.clear([at], (part) => !kept.has(part));
  if (own) editor.add(own);
}

/** A reset must remove an actor's `once` parts in order. Only another attempt of a read increment can break that. */
function leavesEarlierPart({ parts }: Node, unread: Unread): boolean {
  const kept = new Set(unread.once);
  const firstKept = firstOnceOf(unread.once);
  return parts.some(
    (part) =>
      part.kind === 'once' &&
      !kept.has(part) &&
      part.dot.counter > (firstKept.get(part.dot.actor) ?? Infinity),
  );
}

/** Notes the `once` parts that their own replica removes, so that a concurrent reset does not find them in its total. */
function withRemovedParts(
  { dot, from }: PartOf<'total'>,
  less: SeenTotal | undefined,
  removed: readonly Part[],
): SeenTotal {
  const [counter, amount, folded = '0', upTo = 0] = less ?? [from - 1, '0'];
  const own = removed.filter((part) => part.kind === 'once' && part.dot.actor === dot.actor);
  return [
    counter,
    amount,
    folded,
    own.reduce((max, part) => Math.max(max, part.dot.counter), upTo),
  ];
}

/** Reports whether a part is a total that has changed since the read, and includes increments that were read. */
export function isPartlyRead(part: Part, { seen }: Pick<Reader['basis'], 'seen'>): boolean {
  if (part.kind !== 'total' || covers(seen, part.dot)) return false;
  return Math.min(part.from, part.folded?.[2] ?? Infinity) <= (seen.get(part.dot.actor) ?? 0);
}

const noneFolded = [0, '0', Infinity] as const;

const netOf = ({ total, less }: Grown): string => differenceOf(total.text, less?.[1] ?? '0');

/** Uses the context's shares where they account for the counter, and otherwise the change of its value. */
function findUnread(
  node: Node,
  reader: Reader,
  hasRecord: (id: string) => boolean,
): Unread | undefined {
  const { at, parts, text } = node;
  const { basis, hasSeen } = reader;
  const unseen = parts.filter((part) => !hasSeen(part));
  const seenAttemptsOf = attemptsAmong(parts.filter(hasSeen));
  const once = unseen
    .filter((part) => part.kind === 'once')
    .filter((part) => hasRecord(part.id) || seenAttemptsOf(part).length === 0);
  const totals = unseen.filter((part) => part.kind === 'total');
  // Without its record, a part may be another attempt of an increment that the writer saw.
  const recorded = once.filter(({ id }) => hasRecord(id));
  if (totals.length === 0 && recorded.length === once.length) return { once, totals: [] };
  // After a concurrent reset, neither a missing part nor the change of the value says anything.
  const wasReset = unseen.some((part) => part.kind === 'leaf');
  if (wasReset || sharesAreComplete(node, reader)) {
    const grown = totals.map((total) => byShare(total, node, reader));
    return grown.every((one) => one !== undefined) ? { once, totals: grown } : undefined;
  }
  if (mayHaveBeenReset(node, reader)) return undefined;
  const change = differenceOf(text, basis.counts[at] ?? text);
  const changeBeside = (some: readonly Part[]) => differenceOf(change, counterValue(some) ?? '0');
  if (changeBeside(once) === '0') return { once, totals: [] };
  if (changeBeside(recorded) === '0') return { once: recorded, totals: [] };
  const [total, other] = totals;
  if (!total || other || recorded.length < once.length) return undefined;
  const read = byAmount(total, differenceOf(total.text, changeBeside(once)), basis);
  return read && { once, totals: [grownOf(total, parts, read)] };
}

/**
 * Returns false for an older gateway's context, and if a `once` part that the writer saw is missing from its own
 * replica's share. It may then be in that of any replica that has minted another attempt.
 */
function sharesAreComplete({ at, parts }: Node, { basis }: Reader): boolean {
  const shareOf = sharesIn(basis);
  if (!shareOf) return false;
  const present = sharesOf(parts.filter(({ dot }) => covers(basis.seen, dot)));
  const totals = parts.filter((part) => part.kind === 'total');
  return basis.seen.entries().every(([actor, seenCounter]) => {
    const [, separate, foldedBefore = '0'] = shareOf(at, actor);
    const unfolded = present.get(actor)?.[1] ?? '0';
    const [last, folded] = totals.find(({ dot }) => dot.actor === actor)?.folded ?? [Infinity, '0'];
    const isFolded =
      last <= seenCounter && sumOf([folded, unfolded]) === sumOf([foldedBefore, separate]);
    return separate === unfolded || isFolded;
  });
}

/** Returns how much the writer read of a total, by kind of increment. Returns undefined if the context does not say. */
function readOf({ at, dot, from }: PartOf<'total'>, basis: Reader['basis']) {
  if (from > (basis.seen.get(dot.actor) ?? 0)) return { plain: '0', folded: '0', foldedUpTo: 0 };
  const [total, , folded = '0', foldedUpTo = 0] = sharesIn(basis)?.(at, dot.actor) ?? [];
  return total === undefined
    ? undefined
    : { plain: differenceOf(total, folded), folded, foldedUpTo };
}

/** Returns undefined if the total has absorbed `once` parts from both before and after the read, or there is no share. */
function byShare(
  total: PartOf<'total'>,
  { at, parts }: Node,
  { basis }: Reader,
): Grown | undefined {
  const unread = grownOf(total, parts, undefined);
  if (!isPartlyRead(total, basis)) return unread;
  const [last, sum, first] = total.folded ?? noneFolded;
  const seenCounter = basis.seen.get(total.dot.actor) ?? 0;
  const hadSeparate = sharesIn(basis)?.(at, total.dot.actor)[1] !== '0';
  if (hadSeparate && first <= seenCounter && seenCounter < last) return undefined;
  const read = readOf(total, basis);
  if (!read) return netOf(unread) === '0' ? unread : undefined;
  const [folded, upTo] = last <= seenCounter ? [sum, last] : [read.folded, read.foldedUpTo];
  return grownOf(total, parts, [seenCounter, sumOf([read.plain, folded]), folded, upTo]);
}

/** Describes a total of which `amount` was read. Returns undefined if it is unclear which `once` parts that includes. */
function byAmount(
  total: PartOf<'total'>,
  amount: string,
  basis: Reader['basis'],
): SeenTotal | undefined {
  const { dot, from } = total;
  const [last, sum, first] = total.folded ?? noneFolded;
  const seenCounter = basis.seen.get(dot.actor) ?? 0;
  const read = basis.shares && total.folded && readOf(total, basis);
  if (!read) {
    // This must win over an attempt from before a move into the total, but not over a reset that has seen all of it.
    const counter =
      from <= seenCounter && !total.folded ? seenCounter : Math.max(dot.counter - 1, from);
    return last <= seenCounter ? [counter, amount, sum, last] : undefined;
  }
  const folded = differenceOf(amount, read.plain);
  if (folded === sum) return [seenCounter, amount, sum, last];
  const separate = sharesIn(basis)?.(total.at, dot.actor)[1] ?? '0';
  const isOwnShare = first <= seenCounter && folded === sumOf([read.folded, separate]);
  return isOwnShare ? [seenCounter, amount, folded, seenCounter] : undefined;
}

/** Reports whether another write may have removed what the writer read, in which case the two values say nothing. */
function mayHaveBeenReset({ base, parts }: Node, { basis: { seen }, hasSeen }: Reader): boolean {
  if (base) return false;
  const latestSeen = Math.max(...seen.values());
  return !parts.some((part) => {
    if (part.kind === 'taken') return false;
    if (part.kind !== 'total') return hasSeen(part) || part.dot.counter <= latestSeen;
    const { dot, from, folded: [foldedUpTo] = [Infinity] } = part;
    const isOld = from <= (seen.get(dot.actor) ?? 0) || foldedUpTo <= latestSeen;
    return hasSeen(part) || (isOld && !latestReset(part, parts));
  });
}

function grownOf(
  total: PartOf<'total'>,
  parts: readonly Part[],
  read: SeenTotal | undefined,
): Grown {
  const reset = latestReset(total, parts);
  return { total, less: read ? joinSeen(reset, read) : reset };
}
