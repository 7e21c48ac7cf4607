import { Gathering } from '../../../base/runtime/gathering.ts';
import type {
  CallOptions,
  PageDigest,
  Replica,
  ScanPage,
  ScanRequest,
} from '../../replica/replica.ts';
import type { Deps } from '../deps.ts';
import type { PlacedRange, Scanner } from '../range/placed-range.ts';
import { readFirstPages, type FirstPage, type PageQuery } from './first-pages.ts';

/** Lets the queries of one request on one index, such as those for the parents of a relation, share replica calls. */
export class SharedCalls {
  /** The queries take their turn among the replicas as of this time, so that all choose the same ones. */
  readonly startMs: number;
  readonly #firstPages = new Gathering<PageQuery, FirstPage | undefined>();
  readonly #pages = new Gathering<ScanRequest, ScanPage>();
  readonly #digests = new Gathering<ScanRequest, PageDigest>();

  constructor(startMs: number) {
    this.startMs = startMs;
  }

  /**
   * Reads the first page with one quorum for all queries that cover the same keys. Returns undefined if the query needs
   * its own. The keys of `placed` must have the same primaries, and all queries the same plan.
   */
  firstPage(deps: Deps, placed: PlacedRange, query: PageQuery): Promise<FirstPage | undefined> {
    const name = `${placed.epoch} ${query.limit} ${query.reverse} ${query.witnesses?.join()} ${placed.from ?? ''}`;
    return this.#firstPages.add(name, query, async (queries) =>
      queries.length > 1 ? readFirstPages(deps, placed, queries, this.startMs) : [undefined],
    );
  }

  /** Returns the scanner for a query with its own quorum. The calls that start together are sent as one. */
  scannerOf(replica: Replica): Scanner {
    const nameOf = (
      { reverse, epoch, distinct }: ScanRequest,
      { deadlineMs }: CallOptions,
    ): string => `${reverse} ${epoch} ${!distinct} ${deadlineMs} ${replica.id}`;
    return {
      scan: (request, options) =>
        this.#pages.add(nameOf(request, options), request, (all) => replica.scanMany(all, options)),
      pageDigest: (request, options) =>
        this.#digests.add(nameOf(request, options), request, (all) =>
          replica.pageDigests(all, options),
        ),
    };
  }
}
