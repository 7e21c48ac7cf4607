import type { Cell } from '../../causality/cell.ts';
import type { StoreError } from '../../../base/errors.ts';
import { contains, type Selection } from '../../indexing/selection.ts';
import { keyAt } from '../../indexing/terms.ts';
import { charsOf } from '../../replica/guard/traffic.ts';
import { type ScanPage, type Replica, SharedPages } from '../../replica/replica.ts';
import type { Deps } from '../deps.ts';
import { respondersOf, type PageBasis } from '../range/page-basis.ts';
import { PageFill, rowsThatFit, valueBytes } from '../range/page-fill.ts';
import { RangeFetcher, type ScanPosition } from '../range/range-fetcher.ts';
import { frontierOf } from '../range/range-frontier.ts';
import { END, PageOrder, type ScanMark } from '../range/range-order.ts';
import { checkRangeCapacity, rangeError, rangeReceipt } from '../range/range-report.ts';
import type { PlacedRange, Scanner } from '../range/placed-range.ts';
import { RangeQuorum } from '../range/range-quorum.ts';
import { decideBatchSize, shouldEndEarly } from '../range/scan-budget.ts';
import type { Receipt } from '../receipt.ts';
import { retryOnStaleTopology } from '../topology-retry.ts';
import { traced } from '../traced.ts';
import { CandidateReader } from './candidates.ts';
import { overflowError, withOverflow, type OverflowQuery } from './overflow.ts';
import { mapWithPauses, withPauses } from '../../../base/runtime/pauses.ts';
import { inSlice, takeSlice } from '../../../base/runtime/time-slices.ts';
import type { SharedCalls } from './shared-calls.ts';
import type { FirstPage, PageQuery } from './first-pages.ts';
import { observeStamp, unresolvedWriteIds } from '../read/read.ts';
import { hasPreparedWrite } from '../range/resolve-intents.ts';
import { Listers, type Listing } from './listing.ts';
import { detached } from '../../../base/runtime/detached.ts';

/** The speeds of parsing a value, and of splitting a text into words, which can take a second for one page. */
const [parsedCharsPerMs, splitCharsPerMs] = [200_000, 5_000];
/** The entries that one statement passes for the prefix of a word, and how many skipped keys they count as. */
const wordWindow = { entries: 4_000, cost: 500 } as const;

export interface FindOptions extends PageQuery, OverflowQuery {
  /** Only keys with this prefix can match. The replicas list others too, which are passed without being read. */
  readonly keyPrefix: string;
  /** Returns the one position at which a key with this cell belongs, or undefined if it does not match. */
  readonly positionOf: (key: string, cell: Cell) => string | undefined;
  /** Cells that the caller has read already. They are considered even if no replica lists them. */
  readonly known?: ReadonlyMap<string, Cell> | undefined;
  /** Pass the same instance for queries that start together. */
  readonly calls?: SharedCalls | undefined;
}

export interface FoundRow {
  readonly position: string;
  readonly key: string;
  readonly cell: Cell;
}

export interface FoundPage {
  /** The matching keys, in the requested order. */
  readonly rows: readonly FoundRow[];
  readonly more: boolean;
  /** The last position scanned, if the page ended early after many candidates did not match. */
  readonly upTo?: string;
  /** The number of entries that were passed because their keys lack the prefix. */
  readonly foreignRows: number;
  readonly receipt: Receipt;
  readonly listing: Listing;
  /** Undefined if the page ended early, or used more than the replicas' listings. */
  readonly basis?: PageBasis | undefined;
}

/**
 * Reads one page of an index. `placed` covers all keys with the prefix, because any of them may match.
 *
 * Replicas only list candidates. Each one is read at the plan's level and placed by the value that was read, so a stale
 * replica can neither add a row nor misplace one. As in `range`, the page grows up to the frontier that a quorum of
 * every group of primaries has passed.
 *
 * Rejects with INDEX_BUILDING, QUORUM_UNAVAILABLE, READ_TIMEOUT or OVERLOADED.
 */
export function find(deps: Deps, placed: PlacedRange, options: FindOptions): Promise<FoundPage> {
  const { plan, calls, known, selection } = options;
  const read = async (current: PlacedRange): Promise<FoundPage> => {
    if (!calls || known || selection.isWordPrefix || current.groups.length > 1)
      return merge(deps, current, options);
    const query = { ...options, pages: new SharedPages({ areCopies: true }) };
    const first = await calls.firstPage(deps, current, query);
    return (first && (await asResult(deps, current, first, query))) ?? merge(deps, current, query);
  };
  return traced(deps, { name: 'find', plan }, () =>
    retryOnStaleTopology(deps.clock, { placed, plan }, read),
  );
}

/** Returns the first page as the result, if it is complete and each entry is a committed match at its own position. */
async function asResult(
  deps: Deps,
  { convergence }: PlacedRange,
  { page, receipt, replicas }: FirstPage,
  { limit, keyPrefix, selection, positionOf }: FindOptions,
): Promise<FoundPage | undefined> {
  const found = page.cells.map(({ key: position, stored: { cell } }) => ({
    position,
    key: keyAt(position),
    cell,
  }));
  const isMatch = ({ position, key, cell }: FoundRow): boolean =>
    key.startsWith(keyPrefix) &&
    !hasPreparedWrite(cell) &&
    unresolvedWriteIds(cell, []).length === 0 &&
    positionOf(key, cell) === position;
  const rows = rowsThatFit(found, { limit, bytes: deps.pageBytes });
  const others = found.slice(rows.length);
  if (others.length === 0 && !page.exhausted) return undefined;
  const checks = mapInTurn(deps, selection, found, isMatch);
  if ((checks instanceof Promise ? await checks : checks).includes(false)) return undefined;
  if (convergence.isLww) for (const { cell } of found) observeStamp(deps, cell);
  deps.metrics.quorums.inc({ kind: 'find', verdict: 'met' });
  const basis = { replicas, others, next: others[0]?.position };
  const listing = { witnesses: replicas, isAtomic: true, strays: [] };
  return { rows, more: others.length > 0, foreignRows: 0, receipt, listing, basis };
}

function merge(deps: Deps, placed: PlacedRange, options: FindOptions): Promise<FoundPage> {
  const { plan, selection, merges, bounds, calls, witnesses } = options;
  const scannerOf = (replica: Replica): Scanner =>
    withOverflow(calls?.scannerOf(replica) ?? replica, {
      selection,
      merges,
      plan,
      clock: deps.clock,
    });
  const distinct = selection.isWordPrefix
    ? { prefix: selection.from, window: wordWindow.entries }
    : undefined;
  const scan = { ...placed, ...bounds, index: selection.index.id, distinct, scannerOf };
  return new IndexMerge(deps, new RangeQuorum(scan, plan).confineTo(witnesses), options).page();
}

/** Maps rows with a function that parses their values. Returns a promise if it has to wait for its turn or a merge. */
function mapInTurn<Row extends { readonly cell: Cell }, Result>(
  { clock }: Deps,
  { index }: Selection,
  rows: readonly Row[],
  evaluate: (row: Row) => Result,
): Result[] | Promise<Result[]> {
  const run = () => mapWithPauses(clock, rows, evaluate);
  const chars = rows.reduce((sum, { cell }) => sum + charsOf(cell), 0);
  const runInSlices = async (): Promise<Result[]> => {
    const results: Result[] = [];
    for (const row of rows)
      results.push(await inSlice(clock, () => withPauses(clock, () => evaluate(row))));
    return results;
  };
  if (index.wordFields && chars > 4 * splitCharsPerMs) return runInSlices();
  const estimatedMs = chars / parsedCharsPerMs;
  return (estimatedMs > 1 ? takeSlice(clock, estimatedMs) : undefined)?.then(run) ?? run();
}

const bytesPerCostUnit = 4_096;

/**
 * Returns how many skipped keys an entry counts as. Every entry carries its whole cell, so a large value with a long
 * list could otherwise use up the timeout on each attempt at the same page.
 */
function costOf(cell: Cell): number {
  return 1 + Math.floor(valueBytes(cell) / bytesPerCostUnit);
}

class IndexMerge {
  readonly #deps: Deps;
  readonly #quorum: RangeQuorum;
  readonly #options: FindOptions;
  readonly #order: PageOrder;
  readonly #fetcher: RangeFetcher;
  readonly #candidates: CandidateReader;
  readonly #listers: Listers;
  readonly #fill: PageFill;
  readonly #rows: FoundRow[] = [];
  /** The keys that have been read. Each is evaluated once, however many positions list it. */
  readonly #evaluated = new Map<string, Cell>();
  /** Matches whose position the scan has not reached yet. */
  #ahead: FoundRow[] = [];
  #decidedUpTo: string | undefined;
  /** The number of positions decided. */
  #passed = 0;
  /** The cost of the positions that added no row to the page. See `costOf`. */
  #skipped = 0;
  #foreignRows = 0;

  constructor(deps: Deps, quorum: RangeQuorum, options: FindOptions) {
    this.#deps = deps;
    this.#quorum = quorum;
    this.#options = options;
    this.#order = new PageOrder(options.reverse);
    this.#fill = new PageFill({ limit: options.limit, bytes: deps.pageBytes });
    const sharedSinceMs = options.calls?.startMs;
    this.#fetcher = new RangeFetcher(deps, quorum, {
      ...options,
      order: this.#order,
      sharedSinceMs,
    });
    this.#listers = new Listers(this.#fetcher.sources, options.reverse);
    this.#candidates = new CandidateReader(deps, quorum, {
      plan: options.plan,
      resolve: options.resolve,
      sources: this.#fetcher.sources,
    });
  }

  async page(): Promise<FoundPage> {
    const { clock } = this.#deps;
    const { plan, known = [] } = this.#options;
    checkRangeCapacity(this.#quorum);
    this.#fetcher.fetchNeeded(this.#position);
    const evaluating = this.#evaluateEach(known);
    if (evaluating instanceof Promise) await evaluating;
    for (;;) {
      this.#fetcher.adoptMatchingPages(this.#position);
      const frontier = this.#frontier();
      const isCaughtUp = frontier === undefined || (await this.#decideUpTo(frontier));
      if (this.#fill.hasOverflowed || (isCaughtUp && frontier === END)) return this.#finish();
      if (shouldEndEarly(plan, clock, this.#skipped + this.#windowCost))
        return this.#finish(this.#decidedUpTo);
      // Responses may have arrived while candidates were being read.
      if (!isCaughtUp || frontier !== this.#frontier()) continue;
      const verdict = await this.#fetcher.advance(this.#position);
      if (verdict) throw this.#error(verdict);
    }
  }

  get #position(): ScanPosition {
    const [found, bytes] = [this.#rows.length, this.#fill.bytesLeft];
    return { decidedUpTo: this.#decidedUpTo, passed: this.#passed, found, bytes };
  }

  /** The entries that the replicas leave out take time too. */
  get #windowCost(): number {
    if (!this.#quorum.placed.distinct || this.#decidedUpTo === undefined) return 0;
    return wordWindow.cost * Math.max(...this.#fetcher.sources.map((one) => one.receivedPages));
  }

  /** A distinct scan does not repeat a key, so a late response counts even where the page has passed it. */
  #listedUpTo(frontier: ScanMark): readonly string[] {
    const { sources } = this.#fetcher;
    if (!this.#quorum.placed.distinct)
      return this.#order.between(sources, this.#decidedUpTo, frontier);
    const isNew = (key: string) =>
      key.startsWith(this.#options.keyPrefix) && !this.#evaluated.has(key);
    return this.#order
      .between(sources, undefined, frontier)
      .filter((at) => this.#order.isBeyond(at, this.#decidedUpTo) || isNew(keyAt(at)));
  }

  #frontier(): ScanMark | undefined {
    return frontierOf(this.#fetcher.sources, this.#quorum.conditions, this.#order);
  }

  /** Decides one batch of positions. Returns true if every position up to the frontier is now decided. */
  async #decideUpTo(frontier: ScanMark): Promise<boolean> {
    // Until candidates turn out not to match, read no more of them than the page can hold.
    const wanted = Math.max(this.#options.limit + 1, this.#passed);
    const agreed = this.#passed === 0 ? this.#candidates.agreedFirstPage(wanted) : undefined;
    if (agreed) {
      this.#listers.pass(frontier);
      const accepting = this.#acceptPage(agreed);
      if (accepting instanceof Promise) await accepting;
      this.#advanceTo(frontier);
      return true;
    }
    const listed = this.#listedUpTo(frontier);
    const batch = listed.slice(0, Math.min(wanted, decideBatchSize));
    const isCaughtUp = batch.length === listed.length;
    const mark = isCaughtUp ? frontier : (batch.at(-1) ?? frontier);
    this.#listers.pass(mark);
    const unread = batch.filter((position) => this.#needsReading(keyAt(position)));
    const evaluating = this.#evaluateEach(await this.#candidates.read(unread));
    if (evaluating instanceof Promise) await evaluating;
    for (const position of batch) this.#pass(position);
    this.#advanceTo(mark);
    return isCaughtUp;
  }

  /** Call it once for each position. */
  #needsReading(key: string): boolean {
    if (key.startsWith(this.#options.keyPrefix)) return !this.#evaluated.has(key);
    this.#foreignRows += 1;
    return false;
  }

  #acceptPage(page: ScanPage['cells']): unknown {
    const unread = new Map<string, Cell>();
    for (const { key: position, stored } of page) {
      const key = keyAt(position);
      if (this.#needsReading(key) && !unread.has(key)) unread.set(key, stored.cell);
      this.#skipped += costOf(stored.cell);
    }
    this.#passed += page.length;
    for (const source of this.#fetcher.sources) source.dropAll();
    return this.#evaluateEach(unread);
  }

  #evaluateEach(cells: Iterable<readonly [key: string, cell: Cell]>): unknown {
    const rows = Array.from(cells, ([key, cell]) => ({ key, cell }));
    return mapInTurn(this.#deps, this.#options.selection, rows, ({ key, cell }) =>
      this.#evaluate(key, cell),
    );
  }

  #pass(position: string): void {
    let cell: Cell | undefined;
    for (const source of this.#fetcher.sources) {
      cell ??= source.stored(position)?.cell;
      source.drop(position);
    }
    this.#passed += 1;
    if (cell) this.#skipped += costOf(cell);
  }

  /** Keeps a match even if the scan has passed its position, where a stale replica may not have listed it. */
  #evaluate(key: string, cell: Cell): void {
    this.#evaluated.set(key, cell);
    const position = this.#options.positionOf(key, cell);
    if (position !== undefined && contains(this.#options.bounds, position))
      this.#ahead.push({ position, key, cell });
  }

  /** Moves the matches up to `mark` into the page. The scan never moves backward, although the frontier can. */
  #advanceTo(mark: ScanMark): void {
    const matches = this.#ahead;
    this.#ahead = [];
    for (const row of matches) {
      if (this.#order.compareMarks(row.position, mark) > 0) {
        this.#ahead.push(row);
        continue;
      }
      this.#rows.push(row);
      this.#fill.add(row.cell);
      this.#skipped -= costOf(row.cell);
    }
    if (mark !== END && this.#order.isBeyond(mark, this.#decidedUpTo)) this.#decidedUpTo = mark;
  }

  #finish(upTo?: string): FoundPage {
    const { clock, metrics, pageBytes } = this.#deps;
    const { plan, limit } = this.#options;
    metrics.quorums.inc({ kind: 'find', verdict: 'met' });
    const sorted = this.#rows.toSorted((a, b) => this.#order.compare(a.position, b.position));
    const rows = this.#fill.hasOverflowed
      ? rowsThatFit(sorted, { limit, bytes: pageBytes })
      : sorted;
    const { stale, repaired } = this.#candidates;
    const state = { sources: this.#fetcher.sources, stale, repaired, nowMs: clock.monotonicMs() };
    return {
      rows,
      listing: this.#listers.listing(this.#quorum.conditions, this.#strays()),
      more: rows.length < sorted.length || upTo !== undefined,
      foreignRows: this.#foreignRows,
      receipt: rangeReceipt(this.#quorum, plan, state),
      ...(upTo === undefined ? { basis: this.#basis(rows, sorted[rows.length]) } : { upTo }),
    };
  }

  /** An expiry can reveal another version, and so move a key without a write. */
  #strays(): readonly string[] {
    const strays: string[] = [];
    for (const [key, { siblings }] of this.#evaluated) {
      const mayReveal = siblings.length > 1 && siblings.some(({ expiresAtMs }) => expiresAtMs);
      if (mayReveal || this.#candidates.reread.has(key)) strays.push(detached(key));
    }
    return strays;
  }

  #basis(rows: readonly FoundRow[], next: FoundRow | undefined): PageBasis | undefined {
    if (this.#candidates.reread.size > 0 || this.#options.known?.size) return undefined;
    for (const { key } of rows) this.#evaluated.delete(key);
    const others = Array.from(this.#evaluated, ([key, cell]) => ({ key, cell }));
    return { replicas: respondersOf(this.#fetcher.sources), others, next: next?.position };
  }

  #error(verdict: 'late' | 'unreachable'): StoreError {
    const { sources } = this.#fetcher;
    this.#deps.metrics.quorums.inc({ kind: 'find', verdict });
    const names = {
      keyspace: this.#quorum.placed.keyspace,
      index: this.#options.selection.index.name,
    };
    return overflowError(sources, names) ?? rangeError(this.#quorum, { sources, verdict });
  }
}
