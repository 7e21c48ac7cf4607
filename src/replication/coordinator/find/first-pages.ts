import type { Selection } from '../../indexing/selection.ts';
import type {
  SharedPages,
  PageDigest,
  Replica,
  ScanPage,
  ScanRequest,
  SimilarScans,
} from '../../replica/replica.ts';
import type { Deps } from '../deps.ts';
import { respondersOf } from '../range/page-basis.ts';
import type { PlacedRange, Scanner } from '../range/placed-range.ts';
import { RangeFetcher } from '../range/range-fetcher.ts';
import { frontierOf, isSamePage } from '../range/range-frontier.ts';
import { END, PageOrder } from '../range/range-order.ts';
import { RangeQuorum } from '../range/range-quorum.ts';
import {
  checkRangeCapacity,
  rangeError,
  rangeReceipt,
  type RangeOptions,
} from '../range/range-report.ts';
import type { Receipt } from '../receipt.ts';

export interface PageQuery extends RangeOptions {
  readonly selection: Selection;
  /** The half-open range of positions that the page may cover. */
  readonly bounds: { readonly from: string; readonly to: string };
  /** Keeps the query's latest page, whichever replica or read it came from. */
  readonly pages?: SharedPages;
  /** The quorum that must list the page. Default: any. */
  readonly witnesses?: readonly string[] | undefined;
}

/** A page of index entries that a quorum has listed alike. */
export interface FirstPage {
  readonly page: ScanPage;
  readonly receipt: Receipt;
  /** The IDs of the replicas that listed it. */
  readonly replicas: readonly string[];
}

type Queries = readonly [PageQuery, ...PageQuery[]];

/**
 * Reads the first pages of queries that differ only in their bounds, as one page with one digest. Returns undefined for
 * each query on which the responses differ. Rejects like `find`.
 */
export async function readFirstPages(
  deps: Deps,
  placed: PlacedRange,
  queries: Queries,
  sharedSinceMs: number,
): Promise<readonly (FirstPage | undefined)[]> {
  const [{ plan, limit, reverse, trims, selection, witnesses }] = queries;
  const received: (readonly ScanPage[])[] = [];
  const scannerOf = (replica: Replica) => asOnePage(replica, queries, received);
  const quorum = new RangeQuorum({ ...placed, index: selection.index.id, scannerOf }, plan);
  quorum.confineTo(witnesses);
  const order = new PageOrder(reverse);
  const options = { plan, limit, reverse, trims, order, sharedSinceMs };
  const fetcher = new RangeFetcher(deps, quorum, options);
  const { sources } = fetcher;
  const start = { decidedUpTo: undefined, passed: 0, found: 0, bytes: deps.pageBytes };
  checkRangeCapacity(quorum);
  do {
    const verdict = await fetcher.advance(start);
    if (verdict) {
      deps.metrics.quorums.inc({ kind: 'find', verdict }, queries.length);
      throw rangeError(quorum, { sources, verdict });
    }
    fetcher.adoptMatchingPages(start);
  } while (frontierOf(sources, quorum.conditions, order) !== END);
  const [none, nowMs] = [new Set<string>(), deps.clock.monotonicMs()];
  const receipt = rangeReceipt(quorum, plan, { sources, stale: none, repaired: none, nowMs });
  const replicas = respondersOf(sources);
  // A replica that sent no pages counts only if its digest is that of some which were received.
  return (received[0] ?? []).map((page, at) => {
    const isAgreed = received.every(
      ({ [at]: other }) =>
        other?.exhausted === page.exhausted &&
        !other.hasOverflow &&
        isSamePage(other.cells, page.cells),
    );
    return isAgreed ? { page, receipt, replicas } : undefined;
  });
}

/** Returns a scanner whose only page has the digest of all the queries' pages. Their rows go to `received`. */
function asOnePage(
  replica: Replica,
  [first, ...others]: Queries,
  received: (readonly ScanPage[])[],
): Scanner {
  const scansOf = (request: ScanRequest): SimilarScans => {
    const scanOf = ({ bounds: { from, to }, pages }: PageQuery) => ({
      ...request,
      from,
      to,
      shared: pages,
    });
    return [scanOf(first), ...others.map(scanOf)];
  };
  return {
    pageDigest: (request, options) => replica.pageDigests(scansOf(request), options).then(combined),
    async scan(request, options) {
      const pages = await replica.scanMany(scansOf(request), options);
      received.push(pages);
      if (!request.summed) return { cells: [], exhausted: true };
      return { cells: [], exhausted: true, sum: combined(pages.map(({ sum }) => sum)) };
    },
  };
}

/** A replica with overflow entries lists too little, so its digest must not confirm the pages of one without. */
function combined(digests: readonly (PageDigest | undefined)[]): PageDigest {
  const sums = digests.map((one) => `${one?.sum} ${one?.exhausted} ${one?.hasOverflow}`);
  return { sum: sums.join(), exhausted: true };
}
