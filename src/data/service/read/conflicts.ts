import { valueBytes } from '../../../replication/coordinator/range/page-fill.ts';
import { combineReceipts, type Receipt } from '../../../replication/coordinator/receipt.ts';
import { discardReads } from '../../../replication/replica/read-meter.ts';
import { checkPage } from '../request/validation.ts';
import { withOptions, withoutBound, withTimeLeft } from '../call.ts';
import { isInConflict } from '../entry.ts';
import { requestTimes, type TimeoutRules } from '../request/request-plan.ts';
import type { Call, RangeResult, RequestArguments } from '../store.ts';
import { range, type RangeDeps } from './range.ts';

const scanBatchSize = 1_000;
const timeBudgetFraction = 0.5;

/**
 * Scans for keys in conflict, in byte order. Stops when the page is full or half of the timeout has passed, so a short
 * page may still have `hasNextPage`. Throws the errors of `range`.
 */
export async function findConflicts(
  deps: RangeDeps & { readonly timeouts: TimeoutRules },
  call: Call,
  args: RequestArguments<'conflicts'>,
): Promise<RangeResult> {
  const { clock } = deps.coordinator;
  const { limit } = checkPage(args.first, undefined);
  const { startMs, deadlineMs } = requestTimes(call, clock, deps.timeouts);
  const edges: RangeResult['edges'][number][] = [];
  const receipts: Receipt[] = [];
  let { after } = args;
  let { session } = call.options;
  // Only the keys in conflict count toward the response size.
  const unmetered = { ...withoutBound(call), responseSize: undefined };
  for (;;) {
    const leftMs = Math.ceil(deadlineMs - clock.monotonicMs());
    const pageCall = withTimeLeft(withOptions(unmetered, { session }), leftMs);
    const batch = { ...args, first: scanBatchSize, after };
    const page = await range(deps, pageCall, batch);
    const { conflicts, hasMore, endCursor } = takeConflicts(page, limit - edges.length);
    edges.push(...conflicts);
    if (!args.omitValues)
      for (const { entry } of conflicts) call.responseSize?.add(valueBytes(entry.cell));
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
