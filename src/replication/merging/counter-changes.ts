import { compareDots, formatDot } from '../causality/dot.ts';
import { recordIdOf } from '../causality/write-id.ts';
import {
  distinctIncrements,
  isSameIncrement,
  latestReset,
  resetParts,
  resetTotalOf,
} from './counter.ts';
import { withoutConfirmedSubtotals, withSubtotal } from './counter-history.ts';
import { differenceOf, sumOf } from './decimal.ts';
import type { DocumentEditor } from './editor.ts';
import type { Part, PartOf } from './document.ts';
import { isStepOver } from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

/** Adds to the running total of the minting replica. */
export function addToTotal(editor: DocumentEditor, at: string, amount: string): void {
  const { dot, subtotals } = editor.by;
  changeTotal(editor, at, (total) => {
    const text = sumOf([total.text, amount]);
    if (!subtotals) return { ...total, text };
    const plain = differenceOf(text, total.folded?.[1] ?? '0');
    const next = [dot.counter, plain] as const;
    return {
      ...total,
      text,
      plainSums: withSubtotal(total.plainSums ?? [], next, subtotals.swapStartUs),
    };
  });
}

/** Moves `once` parts into the running total of the minting replica. */
function foldIntoTotal(editor: DocumentEditor, at: string, parts: readonly PartOf<'once'>[]): void {
  changeTotal(editor, at, (total) => {
    let { text, folded, foldedSums = [] } = total;
    for (const { dot, text: amount } of parts.toSorted((a, b) => compareDots(a.dot, b.dot))) {
      const [last, sum, first] = folded ?? [0, '0', dot.counter];
      text = sumOf([text, amount]);
      folded = [Math.max(last, dot.counter), sumOf([sum, amount]), first];
      if (editor.by.subtotals) foldedSums = withSubtotal(foldedSums, [folded[0], folded[1]]);
    }
    return { ...total, text, ...(folded && { folded }), ...(foldedSums[0] && { foldedSums }) };
  });
}

function changeTotal(
  editor: DocumentEditor,
  at: string,
  change: (total: PartOf<'total'>) => PartOf<'total'>,
): void {
  const { dot } = editor.by;
  const partsHere = editor.at(at);
  const own = partsHere.find(
    (part): part is PartOf<'total'> => part.kind === 'total' && part.dot.actor === dot.actor,
  );
  const next = change(
    own ? { ...own, dot } : { at, dot, kind: 'total', text: '0', from: dot.counter },
  );
  editor.set(at, [...partsHere.filter((part) => part !== own), next]);
}

/** Records an increment with an idempotency key as its own part, because it may be minted twice. */
export function addIdempotent(
  editor: DocumentEditor,
  at: string,
  { amount, id }: { amount: string; id: string },
): void {
  const { dot, attemptsFromUs = 0 } = editor.by;
  const partsHere = editor.at(at);
  const own = partsHere.find(
    (part): part is PartOf<'once'> => part.kind === 'once' && compareDots(part.dot, dot) === 0,
  );
  const text = sumOf([own?.text ?? '0', amount]);
  const others = partsHere.filter((part) => part !== own);
  const after = others
    .filter((part) => part.kind === 'once' && recordIdOf(part.id) === recordIdOf(id))
    .flatMap((part) => (part.dot.counter < attemptsFromUs ? formatDot(part.dot) : []));
  editor.set(at, [
    ...others,
    { at, dot, kind: 'once', text, id, ...(after.length > 0 && { after }) },
  ]);
}

/**
 * Folds resets, and increments whose idempotency records have expired, into the minting replica's own totals. This is
 * safe because the document contains everything that this replica has minted.
 *
 * Until then, an increment stays separate so that a retry on another replica counts once.
 */
export function* compactCounters(
  editor: DocumentEditor,
  { keepsIncrements = false } = {},
): Steps<void> {
  for (const at of yield* editor.subtree('')) {
    const partsHere = editor.at(at);
    if (partsHere.some((part) => part.kind === 'taken')) foldResets(editor, at);
    if (!keepsIncrements && partsHere.some((part) => part.kind === 'once'))
      foldIncrements(editor, at);
    if (partsHere.some((part) => part.kind === 'total')) dropSubtotals(editor, at);
    if (isStepOver(partsHere.length + 1)) yield;
  }
}

/** This includes the totals of other replicas, which may never mint again. */
function dropSubtotals(editor: DocumentEditor, at: string): void {
  const { confirmed } = editor.by.subtotals ?? {};
  if (!confirmed) return;
  const trim = (part: Part) =>
    part.kind === 'total' ? withoutConfirmedSubtotals(part, confirmed) : part;
  editor.set(at, editor.at(at).map(trim));
}

function foldIncrements(editor: DocumentEditor, at: string): void {
  const { dot, hasRecord } = editor.by;
  const partsHere = editor.at(at);
  const first = new Set(distinctIncrements(partsHere));
  const own = partsHere
    .filter((part) => part.kind === 'once')
    .filter((part) => part.dot.actor === dot.actor);
  // Resets rely on the parts being folded in the order in which they were minted.
  const firstRecorded = own.reduce(
    (min, part) => (hasRecord(part.id) ? Math.min(min, part.dot.counter) : min),
    Infinity,
  );
  const isDue = (part: Part): boolean =>
    part.kind === 'once' && part.dot.actor === dot.actor && part.dot.counter < firstRecorded;
  const due = own.filter(isDue);
  if (due.length === 0) return;
  const counted = due.filter((part) => first.has(part));
  // Folding the attempt that counts also removes its duplicates.
  const isFolded = (part: PartOf<'once'>): boolean =>
    !first.has(part) && counted.some((other) => isSameIncrement(other, part));
  const remaining = partsHere.filter((part) => part.kind !== 'once' || !isFolded(part));
  editor.set(
    at,
    remaining.filter((part) => !isDue(part)),
  );
  if (counted.length > 0) foldIntoTotal(editor, at, counted);
}

function foldResets(editor: DocumentEditor, at: string): void {
  const { dot } = editor.by;
  const partsHere = editor.at(at);
  const next = partsHere.flatMap((part): Part[] => {
    if (part.kind === 'total' && part.dot.actor === dot.actor) {
      const less = latestReset(part, partsHere);
      return [less && less !== part.less ? { ...part, dot, less } : part];
    }
    if (part.kind !== 'taken' || !(resetTotalOf(part, dot.actor) ?? part.once?.[dot.actor]))
      return [part];
    return resetParts({ at, dot }, part.totals, part.once ?? {});
  });
  editor.set(at, next);
}
