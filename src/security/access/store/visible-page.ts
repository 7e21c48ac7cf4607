import type { RuleVerdict } from '../../../data/rules/decide.ts';
import type { PageArguments } from '../../../data/service/indexes/index-api.ts';
import { LazyEdge } from '../../../data/service/read/lazy-edge.ts';
import { shownBytesOf } from '../../../data/service/records/shown-size.ts';
import type { Entry, RangeResult } from '../../../data/service/store.ts';
import type { ScannedBatch, ScannedEdge } from '../scan-ranges.ts';
import type { UserRequest } from '../user-request.ts';

/** A page ends early, with a cursor, once it has scanned this many rows or read this many lookups. */
export const scanBudget = { rows: 10_000, lookups: 1_000 };
/** The fewest rows in the first batch, if some may be hidden. Tiny batches would let latency count the hidden rows. */
export const minFilteredBatchSize = 100;

/** The place at which a scan ends early. */
export interface Stop {
  readonly cursor: string;
  /** The edges of the last batch that precede the cursor. */
  readonly edges: readonly ScannedEdge[];
}

export interface PageScan {
  readonly batches: AsyncIterable<ScannedBatch>;
  readonly limit: number;
  readonly isVisible: (entry: Entry) => boolean;
  /** Returns the verdict on the batch and all later rows, if it is known without checking them. */
  readonly decideRest?: (batch: ScannedBatch) => RuleVerdict;
  /** Called after each batch has been checked, with the number of rows so far. Returns undefined to continue. */
  readonly findStop: (batch: ScannedBatch, scanned: number) => Stop | undefined;
}

export interface VisiblePage {
  /** In scan order. */
  readonly edges: readonly ScannedEdge[];
  readonly hasMore: boolean;
  /** The cursor at which the scan budget ran out. */
  readonly stoppedAt?: string;
}

/** Filters rows before counting them. `hasMore` reflects only visible rows, unless the scan was stopped. */
export async function fillPage(request: UserRequest, scan: PageScan): Promise<VisiblePage> {
  const { batches, limit, isVisible, decideRest, findStop } = scan;
  const { pageBytes } = request.deps.coordinator;
  const edges: ScannedEdge[] = [];
  // A key can move within an index between two batches.
  const keys = new Set<string>();
  let [scanned, bytes] = [0, 0];
  const isFull = (): boolean => edges.length === limit || bytes >= pageBytes;
  for await (const batch of batches) {
    const rest = decideRest?.(batch);
    if (rest === 'DENY') break;
    const verdicts = await request.checkEach(batch.entries, isVisible);
    scanned += batch.entries.length;
    const stop = findStop(batch, scanned);
    for (const edge of (stop ?? batch).edges.filter((_, index) => verdicts[index])) {
      const { key } = edge.entry;
      if (keys.has(key)) continue;
      if (isFull()) return { edges, hasMore: true };
      if (!request.holdHidden(edge.entry) && edges.length > 0) return { edges, hasMore: true };
      edges.push(edge);
      keys.add(key);
      bytes += shownBytesOf(edge.entry);
    }
    if (stop) return { edges, hasMore: true, stoppedAt: stop.cursor };
    if (isFull() && rest === 'ALLOW' && batch.hasNextRow) return { edges, hasMore: true };
  }
  return { edges, hasMore: false };
}

/** Returns the page in ascending order, with each entry passed through `release`. */
export function toConnection(
  page: VisiblePage,
  { last, after, before }: PageArguments,
  release: (entry: Entry) => Entry,
): Omit<RangeResult, 'receipt' | 'session'> {
  const reverse = last !== undefined;
  const edges = reverse ? page.edges.toReversed() : page.edges;
  return {
    edges: edges.map((edge) => new LazyEdge(release(edge.entry), edge, cursorOf)),
    hasNextPage: reverse ? before !== undefined : page.hasMore,
    hasPreviousPage: reverse ? page.hasMore : after !== undefined,
    ...(page.stoppedAt && { [reverse ? 'startCursor' : 'endCursor']: page.stoppedAt }),
  };
}

const cursorOf = (edge: ScannedEdge): string => edge.cursor;
