import { valueBytes } from '../../../replication/coordinator/range/page-fill.ts';
import { combineReceipts, type Receipt } from '../../../replication/coordinator/receipt.ts';
import { discardReads } from '../../../replication/replica/read-meter.ts';
import { checkPage } from '../request/validation.ts';
import { isInConflict } from '../entry.ts';
import { requestTimes, withTimeLeft, type TimeoutRules } from '../request/request-plan.ts';
import type { Call, ConflictsArguments, ConsistencyOptions, RangeResult } from '../store.ts';
import { withoutBound } from '../cache/bound.ts';
import { range, type RangeDeps } from './range.ts';

const scanBatchSize = 1_000;
const timeBudgetFraction = 0.5;

/**
 * Scans for keys in conflict, in byte order. Stops when the page is full or half of the timeout has passed, so a short
 * page may still have `hasNextPage`. Throws the errors of `range`.
 */
export async function findConflicts(
  deps: RangeDeps & { readonly timeouts: TimeoutRules },
  { caller, options }: Call,
  args: ConflictsArguments,
): Promise<RangeResult> {
  const { clock } = deps.coordinator;
  const { limit } = checkPage(args.first, undefined);
  const { startMs, deadlineMs } = requestTimes(options, clock, deps.timeouts);
  const edges: RangeResult['edges'][number][] = [];
  const receipts: Receipt[] = [];
  let { after } = args;
  let session = options.session;
  for (;;) {
    const leftMs = Math.ceil(deadlineMs - clock.monotonicMs());
    // Only the keys in conflict count toward the response size.
    const pageOptions: ConsistencyOptions = {
      ...withTimeLeft(withoutBound(options), leftMs),
      session,
      responseSize: undefined,
    };
    const batch = { ...args, first: scanBatchSize, after };
    const page = await range(deps, { caller, options: pageOptions }, batch);
    const { conflicts, hasMore, endCursor } = takeConflicts(page, limit - edges.length);
    edges.push(...conflicts);
    if (!options.omitValues)
      for (const { entry } of conflicts) options.responseSize?.add(valueBytes(entry.cell));
    discardReads();
    receipts.push(page.receipt);
    session = page.session;
    after = endCursor ?? after;
    const isLate = clock.monotonicMs() - startMs >= (deadlineMs - startMs) * timeBudgetFraction;
    if (hasMore && !isLate && edges.length < limit) continue;
    const { level, overlapping } = page.receipt;
    return {
      edges,
      hasNextPage: hasMore,
      hasPreviousPage: args.after !== undefined,
      ...(after === undefined ? {} : { endCursor: after }),
      receipt: { ...combineReceipts(receipts), level, overlapping },
      session: page.session,
    };
  }
}

/** Returns the first `limit` conflicts of a page, and the cursor to continue from. */
function takeConflicts({ edges, hasNextPage, endCursor }: RangeResult, limit: number) {
  const found = edges.filter(({ entry }) => isInConflict(entry));
  const conflicts = found.slice(0, limit);
  if (conflicts.length < found.length)
    return { conflicts, hasMore: true, endCursor: conflicts.at(-1)?.cursor };
  return { conflicts, hasMore: hasNextPage, endCursor: endCursor ?? edges.at(-1)?.cursor };
}
