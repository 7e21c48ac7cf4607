/** Removes from a counter the amount that the writer of a `put` has read. */
import type { VersionVector } from '../causality/version-vector.ts';
import { addToTotal } from './counter-changes.ts';
import { counterValue, latestReset, sharesOf, type Share } from './counter.ts';
import { differenceOf, sumOf } from './decimal.ts';
import type { Part, PartOf, SeenTotal } from './document.ts';
import type { DocumentEditor } from './editor.ts';
import { sharesIn, type DocumentFingerprints } from './fingerprints.ts';
import type { Node } from './view.ts';

interface Reader {
  readonly basis: DocumentFingerprints & { readonly seen: VersionVector };
  readonly hasSeen: (part: Part) => boolean;
}

/**
 * Leaves only the later increments, in their own parts. If they were removed and added again, each attempt of the put
 * would add them, and so would every concurrent put.
 */
export function removeReadCount(editor: DocumentEditor, node: Node, reader: Reader): void {
  const { at, parts } = node;
  const { basis, hasSeen } = reader;
  const { dot } = editor.by;
  const kept = new Set(parts.filter((part) => part.kind === 'once' && !hasSeen(part)));
  const totals: Record<string, SeenTotal> = {};
  let own: Part | undefined;
  for (const { total, less } of grownTotals(node, reader)) {
    const { actor } = total.dot;
    if (actor === dot.actor) own = { ...total, dot, ...(less && { less }) };
    else kept.add(total);
    if (less) totals[actor] = less;
  }
  editor.add({ at, dot, kind: 'taken', totals });
  editor.clear([at], (part) => !kept.has(part));
  if (own) editor.add(own);
  // If nothing that the writer saw is left, another write may have removed it.
  if (basis.shares && !parts.some((part) => part.kind !== 'taken' && hasSeen(part))) return;
  // Something is missing if the context has no shares, or if another actor has folded its attempt of a seen increment.
  const later = differenceOf(node.text, basis.counts[at] ?? node.text);
  const missing = differenceOf(later, counterValue(editor.at(at)) ?? '0');
  if (missing !== '0') addToTotal(editor, at, missing);
}

/** Returns the totals that have increments which the writer has not read, each with the amount to subtract. */
function grownTotals(
  { at, parts }: Node,
  { basis, hasSeen }: Reader,
): readonly { total: PartOf<'total'>; less: SeenTotal | undefined }[] {
  const shareOf = sharesIn(basis);
  if (!shareOf) return [];
  const seenOf = (actor: string): number => basis.seen.get(actor) ?? 0;
  const unfolded = sharesOf(parts.filter(({ dot }) => dot.counter <= seenOf(dot.actor)));
  return parts.flatMap((total) => {
    if (total.kind !== 'total' || hasSeen(total)) return [];
    const { actor } = total.dot;
    const read = readAmountOf(total, shareOf(at, actor), {
      seenCounter: seenOf(actor),
      unfolded: unfolded.get(actor)?.[1] ?? '0',
    });
    const reset = latestReset(total, parts);
    const less = read && read[0] > (reset?.[0] ?? 0) ? read : reset;
    return differenceOf(total.text, less?.[1] ?? '0') === '0' ? [] : { total, less };
  });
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
