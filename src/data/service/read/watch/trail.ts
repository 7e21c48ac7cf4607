import type { FoundPage } from '../../../../replication/coordinator/find/find.ts';
import type { Selection } from '../../../../replication/indexing/selection.ts';
import { overflowPrefixes, skippedTerm } from '../../../../replication/indexing/terms.ts';
import { keyAfter } from '../../../../replication/placement/key-bounds.ts';
import { compareKeys } from '../../../../replication/placement/key-order.ts';
import { detached } from '../../../../base/runtime/detached.ts';

type Span = Pick<Selection, 'from' | 'to'>;

export interface PageRange {
  readonly selection: Selection;
  readonly keyPrefix: string;
  /** The part of the selection that the page's cursors leave. */
  readonly bounds: Span;
  readonly reverse: boolean;
}

/** The part of one index range that a query has read, and the replicas that listed it. */
export class Trail {
  readonly index: Selection['index'];
  readonly keyPrefix: string;
  /** The witnesses of the first page. Undefined once a page lacks one of them. */
  witnesses: readonly string[] | undefined;
  /** True if each witness listed the whole trail at one moment, so that no key can have moved past the scan. */
  isAtomic = true;
  /** True if no replica was asked for some page, which may then be older than any position in their logs. */
  mayBeStale = false;
  readonly spans: Span[] = [];
  readonly strays: string[] = [];
  readonly #firstBounds: Span;

  constructor({ selection, keyPrefix, bounds }: PageRange) {
    this.index = selection.index;
    this.keyPrefix = keyPrefix;
    this.#firstBounds = bounds;
  }

  /** Reports whether a page is a first one. A relation reads that twice if two of its parents are the same. */
  startsWith({ from, to }: Span): boolean {
    return from === this.#firstBounds.from && to === this.#firstBounds.to;
  }

  /** `required` are the witnesses that the page was meant to have. */
  add(page: FoundPage, range: PageRange, required?: readonly string[]): void {
    const { witnesses, isAtomic, strays } = page.listing;
    if (this.spans.length === 0) this.witnesses = required ?? witnesses;
    if (!this.witnesses?.every((id) => witnesses?.includes(id))) this.witnesses = undefined;
    this.mayBeStale ||= page.receipt.answered === 0;
    // A validated page has not changed on its witnesses since before it was read.
    const isSettled = isAtomic || (witnesses !== undefined && page.receipt.validated === true);
    if (!isSettled || !this.startsWith(range.bounds)) this.isAtomic = false;
    this.spans.push(spanOf(page, range));
    for (const key of strays) this.strays.push(key);
  }
}

function spanOf({ more, upTo, rows }: FoundPage, { bounds, reverse }: PageRange): Span {
  const end = more ? (upTo ?? rows.at(-1)?.position) : undefined;
  if (end === undefined) return bounds;
  return reverse ? { ...bounds, from: detached(end) } : { ...bounds, to: keyAfter(detached(end)) };
}

/** Returns the positions that the trails cover, as `IndexPart.bounds`. An overflow entry may belong to any of them. */
export function boundsOfTrails(trails: readonly Trail[]): readonly string[] {
  const spans = trails.flatMap((trail) => trail.spans);
  for (const index of new Set(trails.map((trail) => trail.index)))
    for (const from of overflowPrefixes.map((prefix) => skippedTerm(index) + prefix))
      spans.push({ from, to: `${from}~` });
  const bounds: string[] = [];
  for (const { from, to } of spans.sort((a, b) => compareKeys(a.from, b.from))) {
    const end = bounds.at(-1);
    if (compareKeys(from, to) >= 0) continue;
    if (end === undefined || compareKeys(from, end) > 0) bounds.push(from, to);
    else if (compareKeys(to, end) > 0) bounds[bounds.length - 1] = to;
  }
  return bounds;
}
