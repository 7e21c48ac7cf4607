import { storedBytes } from '../../causality/cell-codec.ts';
import { StoreError } from '../../../base/errors.ts';
import { listedVersions } from '../../indexing/cell-terms.ts';
import { indexLimits } from '../../indexing/definition.ts';
import { skipReasons, type SkipReason } from '../../indexing/encoding.ts';
import { contains, positionIn, type Selection } from '../../indexing/selection.ts';
import { keyAt, overflowPrefixes, positionOf, skippedTerm } from '../../indexing/terms.ts';
import { keyAfter } from '../../placement/key-bounds.ts';
import { compareKeys } from '../../placement/key-order.ts';
import {
  ReplicaError,
  SharedPages,
  type CallOptions,
  type ScanPage,
  type ScanRequest,
} from '../../replica/replica.ts';
import type { Plan } from '../plan.ts';
import { PageFill } from '../range/page-fill.ts';
import type { Scanner } from '../range/placed-range.ts';
import { PageOrder } from '../range/range-order.ts';
import type { RangeSource } from '../range/range-source.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';
import type { Clock } from '../../../base/runtime/clock.ts';

export interface OverflowQuery {
  readonly selection: Selection;
  /** True in a MERGE keyspace. */
  readonly merges: boolean;
}

type Entries = ScanPage['cells'];

const overflowPage = { limit: 500, bytes: 1_048_576 } as const;
const overflowReasons = skipReasons.filter((name) =>
  overflowPrefixes.some((prefix) => name.startsWith(prefix)),
);

type TimedQuery = OverflowQuery & { readonly clock: Clock; readonly plan: Plan };

/**
 * Makes a replica list the keys that have an overflow entry at the positions of their values. Each replica is completed
 * on its own, because two can list the same cell in different ways, if different releases wrote it. An index without
 * such entries takes no further calls.
 */
export function withOverflow(replica: Scanner, query: TimedQuery): Scanner {
  return {
    // Digests do not cover the added entries, so a digest must never equal that of a completed page.
    async pageDigest(request, options) {
      const digest = await replica.pageDigest(request, options);
      return digest.hasOverflow ? { ...digest, sum: 'incomplete' } : digest;
    },
    async scan(request, options) {
      const first = await replica.scan(request, options);
      if (!first.hasOverflow) return first;
      const added = query.selection.isOneTerm
        ? await listCandidates(replica, query.selection, request, options)
        : [await readMatches(replica, query, request, options)];
      // A write may have replaced an overflow entry by ordinary ones before it was read.
      const second = await replica.scan(request, options);
      const page = mergePages([first, ...added, second], request);
      return first.sum ? { ...page, sum: { sum: 'completed', exhausted: page.exhausted } } : page;
    },
  };
}

/**
 * The overflow entries of each reason are in the order of their keys, like the matches of one term. Returns a page of
 * each as entries of that term. `find` passes those that do not match, as it does stale ones.
 */
function listCandidates(
  replica: Scanner,
  selection: Selection,
  request: ScanRequest,
  options: CallOptions,
): Promise<ScanPage[]> {
  const { from = selection.from, to = selection.to } = request;
  const start = positionOf(selection.from, '');
  const list = async (reason: SkipReason): Promise<ScanPage> => {
    const term = skippedTerm(selection.index, reason);
    const moved = (bound: string): string => {
      if (bound.startsWith(start)) return positionOf(term, bound.slice(start.length));
      return compareKeys(bound, start) < 0 ? term : `${term}~`;
    };
    const scan = { ...request, from: moved(from), to: moved(to), summed: false, shared: undefined };
    const { cells, exhausted } = await replica.scan(scan, options);
    return {
      cells: cells.map(({ key, stored }) => ({ key: start + keyAt(key), stored })),
      exhausted,
    };
  };
  return Promise.all(overflowReasons.map(list));
}

/** Reads all overflow entries, because any of them can be the first match, and returns the first matches. */
async function readMatches(
  replica: Scanner,
  query: TimedQuery,
  request: ScanRequest,
  options: CallOptions,
): Promise<ScanPage> {
  const { selection, clock, plan } = query;
  const matches = new FirstMatches(request.reverse);
  let [keys, bytes] = [0, 0];
  let shared = new SharedPages();
  for (const prefix of overflowPrefixes) {
    const start = skippedTerm(selection.index) + prefix;
    const scan = { ...request, ...overflowPage, to: `${start}~`, reverse: false, summed: false };
    for (let next: string | undefined = start; next !== undefined;) {
      const isLong = keys > indexLimits.overflowKeys || bytes > indexLimits.overflowBytes;
      // A typed query needs the other half of its time for a plan without this index.
      if (isLong && clock.monotonicMs() > (plan.startMs + plan.deadlineMs) / 2)
        throw new OverflowTimeError();
      const page: ScanPage = await replica.scan({ ...scan, from: next, shared }, options);
      keys += page.cells.length;
      for (const { stored } of page.cells) bytes += storedBytes(stored.cell);
      const found = await matchesIn(page, query, request);
      // Pages that share a cache are charged as one, so a page with a kept cell must be the last of its cache.
      if (matches.add(found)) shared = new SharedPages();
      const last = page.exhausted ? undefined : page.cells.at(-1);
      next = last && keyAfter(last.key);
    }
  }
  return matches.page;
}

/** Returns the entries within the request's bounds. A version needs only its lowest one, where `find` places it. */
async function matchesIn(
  { cells }: ScanPage,
  { selection, merges, clock }: TimedQuery,
  { from = selection.from, to = selection.to }: ScanRequest,
): Promise<Entries> {
  const entries: Entries[number][] = [];
  for (const { key: at, stored } of cells) {
    const listed = withPauses(clock, () => listedVersions({ merges }, stored.cell));
    for (const { value } of listed instanceof Promise ? await listed : listed) {
      const position = value === null ? undefined : positionIn(selection, keyAt(at), [value]);
      if (position && contains({ from, to }, position)) entries.push({ key: position, stored });
    }
  }
  return entries;
}

/** Keeps as many of the first entries as a query can hold. */
class FirstMatches {
  readonly #order: PageOrder;
  #cells: Entries = [];
  /** The first position that was left out. */
  #end: string | undefined;

  constructor(reverse: boolean) {
    this.#order = new PageOrder(reverse);
  }

  get page(): ScanPage {
    return { cells: this.#cells, exhausted: this.#end === undefined };
  }

  /** Returns whether any of the entries came early enough. */
  add(entries: Entries): boolean {
    const [order, end] = [this.#order, this.#end];
    const added = entries.filter(({ key }) => end === undefined || order.compare(key, end) < 0);
    if (added.length === 0) return false;
    const sorted = [...this.#cells, ...added].sort((a, b) => order.compare(a.key, b.key));
    const fill = new PageFill({
      limit: indexLimits.overflowKeys,
      bytes: indexLimits.overflowBytes,
    });
    for (const { stored } of sorted) fill.add(stored.cell);
    this.#cells = sorted.slice(0, fill.count);
    this.#end = sorted[fill.count]?.key ?? end;
    return true;
  }
}

/** Returns the entries up to the position that all pages have reached. */
function mergePages(pages: readonly ScanPage[], { reverse }: ScanRequest): ScanPage {
  const order = new PageOrder(reverse);
  const [end] = pages
    .flatMap(({ cells, exhausted }) => (exhausted ? [] : (cells.at(-1)?.key ?? [])))
    .sort((a, b) => order.compare(a, b));
  const byPosition = new Map(
    pages.flatMap(({ cells }) => cells.map((one) => [one.key, one] as const)),
  );
  const cells = [...byPosition.values()]
    .filter(({ key }) => end === undefined || order.compare(key, end) <= 0)
    .sort((a, b) => order.compare(a.key, b.key));
  return { cells, exhausted: end === undefined };
}

class OverflowTimeError extends ReplicaError {
  constructor() {
    super('REFUSED', 'the overflow entries of the index take too long to read', false);
  }
}

/** Returns the error of a query that ran out of time for a replica's overflow entries. */
export function overflowError(
  sources: readonly RangeSource[],
  { keyspace, index }: { readonly keyspace: string; readonly index: string },
): StoreError | undefined {
  if (!sources.some(({ error }) => error instanceof OverflowTimeError)) return undefined;
  const { listEntries, listElements } = indexLimits;
  const message = `The query of index "${index}" in keyspace "${keyspace}" timed out, because it has to sort many keys that have oversized data. Raise "timeoutMs", or give a value for every field of the index. "quorate index skipped --reason TOO_MANY_ELEMENTS" lists the keys. Shorten their lists to at most ${listEntries} elements, or ${listElements} if the index's other values are long. If an earlier release wrote the keys, create or drop any index of the keyspace, which indexes them again.`;
  return new StoreError('READ_TIMEOUT', message, { keyspace, field: 'index', value: index });
}
