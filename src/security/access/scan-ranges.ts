import type { KeyBounds } from '../../replication/placement/key-bounds.ts';
import type { Entry, RangeArguments, Page, RequestArguments } from '../../data/service/store.ts';

export type ScannedEdge = Page['edges'][number];

/** The rows of one store read, in scan order. */
export interface ScannedBatch {
  readonly edges: readonly ScannedEdge[];
  readonly entries: readonly Entry[];
  /** The store's cursor for the end of the batch. Undefined if the scan is complete, or between two ranges. */
  readonly cursor: string | undefined;
  readonly isLast: boolean;
  /** True if the store has seen another row of this range. False if it only stopped before the end. */
  readonly hasNextRow: boolean;
}

export interface Scan {
  /** Disjoint, in key order. */
  readonly ranges: readonly KeyBounds[];
  readonly reverse: boolean;
  readonly firstBatchSize: number;
  readonly readPage: (page: Omit<RangeArguments, 'keyspace'>) => Promise<Page>;
}

export const maxBatchSize = 1_000;

/** Reads several ranges as one. Batches grow, so a filter that rejects most rows needs few round trips. */
export async function* scanRanges(scan: Scan): AsyncGenerator<ScannedBatch> {
  const { reverse, readPage } = scan;
  const ranges = reverse ? scan.ranges.toReversed() : scan.ranges;
  let size = Math.min(scan.firstBatchSize, maxBatchSize);
  for (const bounds of ranges) {
    let cursor: string | undefined;
    do {
      const paging = reverse ? { last: size, before: cursor } : { first: size, after: cursor };
      const page = await readPage({ ...bounds, ...paging });
      const edges = reverse ? page.edges.toReversed() : page.edges;
      cursor = nextCursor(page, reverse);
      if (cursor !== undefined) size = Math.min(size * 4, maxBatchSize);
      const isLast = cursor === undefined && bounds === ranges.at(-1);
      const hasNextRow = cursor !== undefined && (page.startCursor ?? page.endCursor) === undefined;
      yield { edges, entries: edges.map(({ entry }) => entry), cursor, isLast, hasNextRow };
    } while (cursor !== undefined);
  }
}

/** Reads an index selection between the cursors in `args`. It reads backward if `args.last` is set. */
export function scanIndex(
  args: RequestArguments<'find'>,
  scan: { firstBatchSize: number; find: (args: RequestArguments<'find'>) => Promise<Page> },
): AsyncGenerator<ScannedBatch> {
  return scanRanges({
    ranges: [{}],
    reverse: args.last !== undefined,
    firstBatchSize: scan.firstBatchSize,
    readPage: ({ first, last, after = args.after, before = args.before }) =>
      scan.find({ ...args, first, last, after, before }),
  });
}

function nextCursor(page: Page, reverse: boolean): string | undefined {
  if (reverse)
    return page.hasPreviousPage ? (page.startCursor ?? page.edges[0]?.cursor) : undefined;
  return page.hasNextPage ? (page.endCursor ?? page.edges.at(-1)?.cursor) : undefined;
}
