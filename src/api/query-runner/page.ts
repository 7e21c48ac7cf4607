import { valueBytes } from '../../replication/coordinator/range/page-fill.ts';
import { PageCollector, type PageSize, type Sortable } from '../../data/queries/page-collector.ts';
import { orderings, scansWords, type Plan } from '../../data/queries/plan.ts';
import { frontierOf, hasShortTerms, placeOf } from '../../data/queries/scan-places.ts';
import type { SortKey, SortOrder } from '../../data/queries/sort-order.ts';
import type { Workspace } from '../../security/quotas/gateway-budget.ts';
import { LazyEdge } from '../../data/service/read/lazy-edge.ts';
import { shownBytesOf } from '../../data/service/records/shown-size.ts';
import type { Entry, Page } from '../../data/service/store.ts';
import { digestOf, type Position, type QueryCursors } from './cursors.ts';
import { countOf, entryBytes, examine, type Examined, type Planned, type Task } from './task.ts';
import { OpenScan } from './scan.ts';
import { outOfMemory, type Stop } from './stops.ts';
import type { Batch } from './reads.ts';
import { toRow } from './rows.ts';
import type { Model } from '../../data/models/model.ts';

/** The state that the pages of one field share. `start` and `end` are in the order of filling. */
export interface PageRequest {
  readonly model: Model;
  readonly order: SortOrder;
  readonly size: PageSize;
  /** True if removed fields do not count toward `size`. */
  readonly isForUser: boolean;
  readonly start: Position | undefined;
  readonly end: Position | undefined;
  readonly cursors: QueryCursors;
  /** Set if the records that an offset skips need a digest. */
  readonly digestOf: ((entry: Entry) => number) | undefined;
  readonly isLate: () => boolean;
  /** Identifies the current build of an index, to which the store's cursors are bound. */
  readonly indexIdOf: (name: string) => string | undefined;
  readonly memory: Workspace;
  /** The memory of the records on the pages, and of those that wait for their place. */
  readonly held: { bytes: number };
}

type Item = Sortable<Entry>;

const maxPageSize = 1_000;
const minFilteredSize = 50;

/** Fills one page. Each scan has a frontier, and the matches up to the lowest one have their final place. */
export class PageTask implements Task {
  readonly query: Planned['query'];
  readonly plan: Plan;
  readonly order: Planned['order'];
  readonly implied: Planned['implied'];
  readonly firstSize: number | undefined;
  readonly #request: PageRequest;
  readonly #maxSorted: number;
  readonly #collector: PageCollector<Item>;
  readonly #progress = new Map<OpenScan, { frontier: SortKey; lastKey?: SortKey }>();
  #heldBytes = 0;
  /** Set instead of the collector's items if the store's own page is the result. */
  #whole: { scan: OpenScan; entries: readonly Entry[] } | undefined;

  /** The task gives up once it has read `maxSorted` records. */
  constructor(
    { query, plan, order, implied }: Planned,
    request: PageRequest,
    maxSorted = Infinity,
  ) {
    this.query = query;
    this.plan = plan;
    this.order = order;
    this.implied = implied;
    this.firstSize = firstSizeOf(plan, request.size);
    if (maxSorted < (this.firstSize ?? maxPageSize)) this.firstSize = maxSorted;
    this.#request = request;
    this.#maxSorted = maxSorted;
    this.#collector = new PageCollector(request.order, request.size);
    const { start, end } = request;
    for (const scan of plan.scans) {
      const from = start ? placeOf(scan, request.order, start.mark, 1) : 'all';
      const to = end ? placeOf(scan, request.order, end.mark, -1) : 'all';
      if (from === 'none' || to === 'none') continue;
      const isReverse = scan.isDescending !== request.order.isBackward;
      const places = [from, to].map((place) => (place === 'all' ? undefined : place));
      const [lower, upper] = isReverse ? places.reverse() : places;
      const open = new OpenScan(scan, { isReverse, lower, upper });
      open.stoppedAt = start?.skips?.[this.#idOf(open)];
      this.#progress.set(open, { frontier: start?.mark ?? [] });
    }
  }

  get skippedDigest(): number {
    return this.#collector.skippedDigest;
  }

  get hasGivenUp(): boolean {
    return this.#hasMore() === undefined && countOf([...this.#progress.keys()]) >= this.#maxSorted;
  }

  next(): readonly OpenScan[] {
    if (this.#hasMore() !== undefined || this.hasGivenUp) return [];
    if (this.#request.isLate() && this.#shortPageEnd()) return [];
    const last = this.#collector.lastCandidate;
    const isNeeded = (frontier: SortKey): boolean =>
      !last || this.#request.order.compare(last, frontier) > 0;
    return this.#unfinished()
      .filter(([, { frontier }]) => isNeeded(frontier))
      .map(([scan]) => scan);
  }

  add({ entry, row, bytes: contentBytes }: Examined): undefined {
    const { order, start, end } = this.#request;
    const key = order.keyOf(row);
    if (start && order.compare(key, start.mark) <= 0) return;
    if (end && !order.isBeforeEnd(key, end.mark)) return;
    const bytes = this.#request.isForUser ? shownBytesOf(entry) : valueBytes(entry.cell);
    const digest = this.#request.digestOf?.(entry);
    this.#collector.add({ id: row.id, key, bytes, content: entry, contentBytes, digest });
  }

  endBatch(scan: OpenScan, last: Examined | undefined): Stop | undefined {
    const { order } = this.#request;
    const before = this.#progress.get(scan);
    if (last && before) {
      const lastKey = order.keyOf(last.row);
      const reached = frontierOf(scan.scan, order, lastKey, scan.isReverse);
      const frontier = order.compare(reached, before.frontier) > 0 ? reached : before.frontier;
      this.#progress.set(scan, { frontier, lastKey });
    }
    this.#collector.advance(this.#frontier());
    return this.#hold() ? undefined : outOfMemory;
  }

  /** True for the first page of one exact scan in order, unless the index may have cut its values or it ended early. */
  isWholeResult({ scan, count, isReverse }: OpenScan, batch: Batch): boolean {
    const { size, start, end, model, order } = this.#request;
    const { scans, ordering } = this.plan;
    const isFirst = count === 0 && size.offset === 0 && !start && !end;
    if (!isFirst || scans.length > 1 || !scan.isExact || ordering !== orderings.complete)
      return false;
    return isFullPage(batch, size, isReverse) && hasShortTerms(model, scan, order);
  }

  takeWhole(scan: OpenScan, batch: Batch): Stop | undefined {
    this.#whole = { scan, entries: scan.entriesOf(batch) };
    const bytes = entryBytes * batch.edges.length + 2 * charsOf(batch);
    return this.#request.memory.resize(bytes) ? undefined : outOfMemory;
  }

  has(id: string): boolean {
    return this.#collector.has(id);
  }

  addLate(records: readonly Examined[]): boolean {
    if (records.length === 0) return true;
    if (this.#whole) {
      const { scan, entries } = this.#whole;
      const own = entries.map((entry) => examine(this.#request.model, this, entry));
      this.#whole = undefined;
      for (const record of own) this.add(record);
      if (this.endBatch(scan, own.at(-1))) return false;
    }
    for (const record of records) this.add(record);
    return this.#collector.rearrange(this.#frontier()) && this.#hold();
  }

  /** Charges the memory of the page and its candidates. Returns false if they do not fit. */
  #hold(): boolean {
    const { size, held, memory } = this.#request;
    // Small records are cheaper to keep than to read again.
    if (held.bytes + this.#collector.heldBytes - this.#heldBytes > size.bytes)
      this.#collector.shed();
    const change = this.#collector.heldBytes - this.#heldBytes;
    if (!memory.resize(change)) return false;
    held.bytes += change;
    this.#heldBytes += change;
    return true;
  }

  /** The records on the page of which only the sort keys were kept. */
  get shedIds(): readonly string[] {
    return this.#collector.items.filter(({ content }) => !content).map(({ id }) => id);
  }

  /** Takes the records of `shedIds` that still match. One that has moved off the page since it was sorted is left out. */
  restore(records: readonly Examined[]): void {
    const { order, start, end } = this.#request;
    const { items, lastSkipped = start?.mark ?? [] } = this.#collector;
    const last = this.#hasMore() === false ? undefined : items.at(-1)?.key;
    const byId = new Map(records.map((record) => [record.row.id, record]));
    for (const [at, item] of items.entries()) {
      const record = byId.get(item.id);
      if (!record) continue;
      const key = order.keyOf(record.row);
      const isBeforeEnd = last
        ? order.compare(key, last) <= 0
        : !end || order.isBeforeEnd(key, end.mark);
      if (isBeforeEnd && order.compare(key, lastSkipped) > 0)
        items[at] = { ...item, key, content: record.entry };
    }
    items.sort((a, b) => order.compare(a.key, b.key));
  }

  /** Returns undefined if the page is incomplete and cannot end early. */
  result(): Omit<Page, 'receipt'> | undefined {
    const { order, size, start, cursors } = this.#request;
    const hasMore = this.#hasMore();
    const stop = hasMore === undefined ? this.#shortPageEnd() : undefined;
    if (hasMore === undefined && !stop) return undefined;
    const { items } = this.#collector;
    const edges = this.#edges();
    const last = items.at(-1);
    const position = stop ?? (last && !last.content ? { mark: last.key } : undefined);
    // As in a range, a cursor implies that a record existed on its other side.
    const hasEarlier = start !== undefined || size.offset > 0;
    const hasLater = hasMore ?? true;
    const cursor = position && cursors.sign(position);
    if (!order.isBackward)
      return {
        edges,
        hasNextPage: hasLater,
        hasPreviousPage: hasEarlier,
        ...(cursor && { endCursor: cursor }),
      };
    return {
      edges: edges.reverse(),
      hasNextPage: hasEarlier,
      hasPreviousPage: hasLater,
      ...(cursor && { startCursor: cursor }),
    };
  }

  #edges(): LazyEdge<PageRequest>[] {
    const entries =
      this.#whole?.entries ??
      this.#collector.items.map(({ content }) => content).filter((one) => one !== undefined);
    return entries.map((entry) => new LazyEdge(entry, this.#request, cursorOf));
  }

  #unfinished() {
    return [...this.#progress].filter(([{ isDone }]) => !isDone);
  }

  /** Returns undefined once all scans have ended. */
  #frontier(): SortKey | undefined {
    const { order } = this.#request;
    let lowest: SortKey | undefined;
    for (const [{ isDone }, { frontier }] of this.#progress)
      if (!isDone && (!lowest || order.compare(frontier, lowest) < 0)) lowest = frontier;
    return lowest;
  }

  /** Returns whether a match follows the page, or undefined if the page or this needs more reads. */
  #hasMore(): boolean | undefined {
    if (this.#whole) return !this.#whole.scan.isDone;
    const { missing, hasPending, items } = this.#collector;
    const unfinished = this.#unfinished();
    if (unfinished.length === 0) return hasPending;
    if (missing > 0) return undefined;
    // The next record of an exact scan is a match, so it need not be read.
    const trustsStore = items.length > 0 && !this.#request.end;
    const hasNextRow = unfinished.some(([open]) => open.scan.isExact && open.hasNextRow);
    return hasPending || (trustsStore && hasNextRow) ? true : undefined;
  }

  /** Returns where to continue, or undefined if the next request would get no further than this one. */
  #shortPageEnd(): Position | undefined {
    const { order, start, cursors } = this.#request;
    const frontier = this.#frontier();
    if (!frontier || !this.#canEndEarly()) return undefined;
    const skips: Record<string, string> = {};
    let hasAdvanced = order.compare(frontier, start?.mark ?? []) > 0;
    for (const [scan, { lastKey = [] }] of this.#unfinished()) {
      if (scan.stoppedAt === undefined || order.compare(lastKey, frontier) > 0) continue;
      const id = this.#idOf(scan);
      skips[id] = scan.stoppedAt;
      hasAdvanced ||= scan.stoppedAt !== start?.skips?.[id];
    }
    const position = { mark: frontier, ...(Object.keys(skips).length > 0 && { skips }) };
    return hasAdvanced && cursors.fits(position) ? position : undefined;
  }

  #canEndEarly(): boolean {
    return this.#collector.isPastOffset && this.plan.ordering !== orderings.none;
  }

  #idOf({ scan: { source }, isReverse }: OpenScan): string {
    return digestOf([
      source,
      isReverse,
      source.kind === 'index' && this.#request.indexIdOf(source.index),
    ]);
  }
}

function isFullPage(batch: Batch, { limit, bytes }: PageSize, isReverse: boolean): boolean {
  const { length } = batch.edges;
  const hasMore = isReverse ? batch.hasPreviousPage : batch.hasNextPage;
  const isStopped = (batch.startCursor ?? batch.endCursor) !== undefined;
  // A character takes up to three bytes.
  return !isStopped && (hasMore ? length === limit : length <= limit) && 3 * charsOf(batch) < bytes;
}

function charsOf({ edges }: Batch): number {
  let chars = 0;
  for (const { entry } of edges)
    for (const { value } of entry.cell.siblings) chars += value?.length ?? 0;
  return chars;
}

/** One exact scan reads the same page as the index's own query, so the two share it in the cache. */
function firstSizeOf(plan: Plan, { offset, limit }: PageSize): number | undefined {
  const { scans, ordering } = plan;
  // If a prefix turns out to be common, another plan will fill the page.
  if (ordering === orderings.none && !scansWords(plan)) return undefined;
  const needed = Math.max(1, offset + limit);
  const isCovered = ordering === orderings.complete && scans.every(({ isExact }) => isExact);
  // A live page is also read with one or two more records. Rounding makes those the same read.
  const size = isCovered ? needed : Math.max(2 * (needed - (needed % 5)), minFilteredSize);
  return Math.min(size, Math.max(10, Math.ceil((2 * size) / scans.length)), maxPageSize);
}

function cursorOf({ cursors, order, model }: PageRequest, entry: Entry): string {
  return cursors.sign({ mark: order.keyOf(toRow(model.shape, entry)) });
}
