import type { KeyBounds } from '../../../replication/placement/key-bounds.ts';
import { applyCursors, rangeBounds } from '../../../data/service/read/range-page.ts';
import { checkPage } from '../../../data/service/request/validation.ts';
import type { Call, Entry, RangeResult, RequestArguments } from '../../../data/service/store.ts';
import { withoutReplicaActivity } from '../redact.ts';
import {
  allowsEveryKey,
  intersectBounds,
  planScan,
  rangesOf,
  type Candidate,
} from '../scan-plan.ts';
import { scanRanges, type ScannedBatch } from '../scan-ranges.ts';
import type { UserRequest } from '../user-request.ts';
import { UnfilteredReads } from './unfiltered-reads.ts';
import {
  fillPage,
  minFilteredBatchSize,
  scanBudget,
  toConnection,
  type Stop,
} from './visible-page.ts';
import { withSessionAfterFilter } from './visible-session.ts';
import { readWholePage } from './whole-page.ts';

export interface RangeRead {
  readonly args: RequestArguments<'range'>;
  readonly call: Call;
  /** If true, rows must be deletable as well as readable. */
  readonly isForDeletion?: boolean;
  /** A further condition on rows. */
  readonly filter?: (entry: Entry) => boolean;
}

/**
 * Reads a page of the rows that the user may see. Rows are filtered before they are counted, and `hasNextPage` reflects
 * only visible rows unless the scan budget ran out. Throws FORBIDDEN if the keys alone deny the whole range.
 */
export async function readVisibleRange(
  request: UserRequest,
  read: RangeRead,
): Promise<RangeResult> {
  const { deps, keyspace } = request;
  const { args, call, isForDeletion = false, filter } = read;
  const { limit, reverse } = checkPage(args.first, args.last);
  const requested = rangeBounds(args);
  const bounds = applyCursors(requested, deps.signer, keyspace, args);
  request.sharePolls(call);
  const allowed = await allowedCandidates(request, requested, read);
  if (allowsEveryKey(allowed) && !isForDeletion && !filter)
    return request.confirmRead(
      readWholePage(request, { ...args, kind: 'range' }, call),
      () =>
        allowsEveryKey(planScan(request.rules, request, { operation: 'READ', bounds: requested })),
      () => readVisibleRange(request, read),
    );
  const ranges = rangesOf(allowed).flatMap((range) => intersectBounds(range, bounds) ?? []);
  const reads = new UnfilteredReads(request, call);
  // If the keys alone decide, the ranges hold no hidden key that a cache hit could say anything about.
  const isDecided = allowed.every((candidate) => candidate.isDecided);
  const batches = scanRanges({
    // Reading an empty range still validates the request and yields a receipt.
    ranges: ranges.length > 0 ? ranges : [{ from: '', to: '' }],
    reverse,
    firstBatchSize: Math.max(limit + 1, isDecided ? 0 : minFilteredBatchSize),
    async readPage(page) {
      const { onScanned, finishesIntents } = args;
      const batch = {
        ...page,
        kind: 'range',
        keyspace: keyspace.name,
        onScanned,
        finishesIntents,
      } as const;
      const unfiltered = reads.call(!isDecided || call.refusesStale === true);
      return reads.record(await deps.store.scan(unfiltered, batch));
    },
  });
  const page = await fillPage(request, {
    batches,
    limit,
    isVisible: (entry) =>
      (filter?.(entry) ?? true) &&
      request.mayRead(entry) &&
      (!isForDeletion || request.allows('DELETE', entry)),
    findStop: (batch, scanned) => findStop(request, batch, { scanned, isLate: reads.isLate }),
  });
  // Hidden rows can decide how many ranges are read, and so how many replicas respond.
  const receipt = isDecided ? reads.receipt : withoutReplicaActivity(reads.receipt);
  const visible = page.edges.map(({ entry }) => entry);
  const result = { ...toConnection(page, args, (entry) => reads.release(entry, args)), receipt };
  return withSessionAfterFilter(request, call, { scope: bounds, visible }, result);
}

async function allowedCandidates(
  request: UserRequest,
  bounds: KeyBounds,
  { isForDeletion }: RangeRead,
): Promise<readonly Candidate[]> {
  if (!intersectBounds(bounds, {})) return [];
  const plan = async (operation: 'READ' | 'DELETE', action: 'read' | 'delete') => {
    const planned = () => planScan(request.rules, request, { operation, bounds });
    // Any rule may have been left out because of a cached lookup.
    const candidates = await request.settle(planned, (found) => !isCovered(found, bounds));
    if (candidates.length === 0) throw request.denial({ action });
    return candidates;
  };
  const deletable = isForDeletion ? await plan('DELETE', 'delete') : undefined;
  const readable = await plan('READ', 'read');
  return deletable ?? readable;
}

function isCovered(candidates: readonly Candidate[], { from, to }: KeyBounds): boolean {
  return candidates.some(({ bounds }) => bounds.from === from && bounds.to === to);
}

function findStop(
  { lookups }: UserRequest,
  { edges, cursor, isLast }: ScannedBatch,
  { scanned, isLate }: { scanned: number; isLate: boolean },
): Stop | undefined {
  const isSpent = scanned >= scanBudget.rows || lookups.size >= scanBudget.lookups;
  if (isLast || !(isSpent || isLate)) return undefined;
  const stoppedAt = cursor ?? edges.at(-1)?.cursor;
  return stoppedAt === undefined ? undefined : { cursor: stoppedAt, edges };
}
