/** Removes from a counter the amount that the writer of a `put` has read. */
import { covers, type VersionVector } from '../causality/version-vector.ts';
import { recordIdOf } from '../causality/write-id.ts';
import { StoreError } from '../errors.ts';
import { counterValue, latestReset, sharesOf, type Share } from './counter.ts';
import { differenceOf, sumOf } from './decimal.ts';
import type { Part, PartOf, SeenTotal } from './document.ts';
import type { DocumentEditor, EditContext } from './editor.ts';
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
 * would add them, and so would every concurrent put. Throws CONFLICT if the context cannot tell which they are.
 */
export function removeReadCount(editor: DocumentEditor, node: Node, reader: Reader): void {
  const { at } = node;
  const { dot, hasRecord } = editor.by;
  const unread = findUnread(node, reader, hasRecord);
  if (!unread || splitsDueParts(node, unread, editor.by)) {
    const message =
      'A counter has changed since the context was read, and the context does not show which increments it includes. Read the key again and write with the new context.';
    throw new StoreError('CONFLICT', message);
  }
  const kept = new Set(unread.once);
  const totals: Record<string, SeenTotal> = {};
  let own: Part | undefined;
  for (const { total, less } of unread.totals.filter((one) => netOf(one) !== '0')) {
    const { actor } = total.dot;
    if (actor === dot.actor) own = { ...total, dot, ...(less && { less }) };
    else kept.add(total);
    if (less) totals[actor] = less;
  }
  editor.add({ at, dot, kind: 'taken', totals });
  editor.clear([at], (part) => !kept.has(part));
  if (own) editor.add(own);
}

/** Another replica may have folded parts without records already, and a reset holds only for all that it folded. */
function splitsDueParts({ parts }: Node, unread: Unread, { dot, hasRecord }: EditContext): boolean {
  const kept = new Set(unread.once);
  const once = parts.filter((part) => part.kind === 'once');
  const actors = new Set(once.flatMap((part) => (kept.has(part) ? [] : part.dot.actor)));
  actors.delete(dot.actor);
  return once.some((part) => kept.has(part) && !hasRecord(part.id) && actors.has(part.dot.actor));
}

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
  const seenIds = new Set(
    parts.flatMap((part) => (part.kind === 'once' && hasSeen(part) ? recordIdOf(part.id) : [])),
  );
  const once = unseen
    .filter((part) => part.kind === 'once')
    .filter(({ id }) => hasRecord(id) || !seenIds.has(recordIdOf(id)));
  const totals = unseen.filter((part) => part.kind === 'total');
  // Without its record, a part may be another attempt of an increment that the writer saw.
  const recorded = once.filter(({ id }) => hasRecord(id));
  if (totals.length === 0 && recorded.length === once.length) return { once, totals: [] };
  const change = differenceOf(text, basis.counts[at] ?? text);
  const changeBeside = (some: readonly Part[]) => differenceOf(change, counterValue(some) ?? '0');
  const shared = byShares(node, reader, totals);
  if (shared) return { once, totals: shared };
  if (mayHaveBeenReset(node, reader)) return undefined;
  if (changeBeside(once) === '0') return { once, totals: [] };
  if (changeBeside(recorded) === '0') return { once: recorded, totals: [] };
  const [total, other] = totals;
  if (!total || other || recorded.length < once.length) return undefined;
  const read = differenceOf(total.text, changeBeside(once));
  const seenCounter = basis.seen.get(total.dot.actor) ?? 0;
  const share: Share = total.from <= seenCounter && !total.folded ? [read, '0'] : ['0', read];
  return {
    once,
    totals: [grownOf(total, parts, readAmountOf(total, share, { seenCounter, unfolded: '0' }))],
  };
}

/**
 * Returns undefined for an older gateway's context, and if a `once` part that the writer saw is missing from its own
 * replica's share. It may then be in that of any replica that has minted another attempt.
 */
function byShares(
  { at, parts }: Node,
  { basis }: Reader,
  totals: readonly PartOf<'total'>[],
): readonly Grown[] | undefined {
  const shareOf = sharesIn(basis);
  if (!shareOf) return undefined;
  const present = sharesOf(parts.filter(({ dot }) => covers(basis.seen, dot)));
  const grown: Grown[] = [];
  for (const actor of new Set([...basis.seen.keys(), ...totals.map(({ dot }) => dot.actor)])) {
    const [share, seenCounter] = [shareOf(at, actor), basis.seen.get(actor) ?? 0];
    const unfolded = present.get(actor)?.[1] ?? '0';
    const total = totals.find(({ dot }) => dot.actor === actor);
    const [, separate, foldedBefore = '0'] = share;
    const [foldedUpTo, folded] = total?.folded ?? [Infinity, '0'];
    const isFolded =
      foldedUpTo <= seenCounter && sumOf([folded, unfolded]) === sumOf([foldedBefore, separate]);
    if (separate !== unfolded && !isFolded) return undefined;
    if (total)
      grown.push(grownOf(total, parts, readAmountOf(total, share, { seenCounter, unfolded })));
  }
  return grown;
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
  return { total, less: read && read[0] > (reset?.[0] ?? 0) ? read : reset };
}

/** Returns the part of a total that the writer has read, which includes the `once` parts that were folded into it since. */
function readAmountOf(
  { dot, from, folded = [0, '0'] }: PartOf<'total'>,
  [total, separate]: Share,
  { seenCounter, unfolded }: { seenCounter: number; unfolded: string },
): SeenTotal | undefined {
  const moved = differenceOf(separate, unfolded);
  if (from > seenCounter && moved === '0') return undefined;
  const amount = sumOf([from <= seenCounter ? total : '0', moved]);
  // It must win over an attempt from before the folding, but not over a reset that has seen the whole total.
  const counter = moved === '0' ? seenCounter : Math.max(dot.counter - 1, from);
  return folded[0] <= seenCounter ? [counter, amount, folded[1]] : [counter, amount];
}
