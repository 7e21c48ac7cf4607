import { checkPage } from '../../service/request/validation.ts';
import type { ConsistencyOptions, RangeResult, Request } from '../../service/store.ts';
import { withoutReplicaActivity } from '../redact.ts';
import { allowsEveryKey, planScan } from '../scan-plan.ts';
import { scanIndex } from '../scan-ranges.ts';
import type { UserRequest } from '../user-request.ts';
import { IndexScanLimit } from './index-scan-limit.ts';
import { UnfilteredReads } from './unfiltered-reads.ts';
import { fillPage, minFilteredBatchSize, toConnection } from './visible-page.ts';
import { sessionAfterFilter } from './visible-session.ts';

/**
 * Reads a page of the index entries that the user may see. Unlike a range, it also scans keys that their name alone
 * denies, because an index is not ordered by key. Throws FORBIDDEN if the keys alone deny the whole keyspace.
 */
export async function findVisible(
  request: UserRequest,
  args: Request<'find'>,
  options: ConsistencyOptions,
): Promise<RangeResult> {
  const { deps } = request;
  const { clock, random } = deps.coordinator;
  const { limit, reverse } = checkPage(args.first, args.last);
  const candidates = await request.settle(
    () => planScan(request.rules, request, { operation: 'READ', bounds: {} }),
    (found) => !allowsEveryKey(found),
  );
  if (candidates.length === 0) throw request.denial({ action: 'read', isWholeKeyspace: true });
  if (allowsEveryKey(candidates)) return deps.store.scan(request.call(options), args);
  const reads = new UnfilteredReads(request, options);
  const scanLimit = new IndexScanLimit(request, reads, reverse);
  // With a fixed size, one more hidden row would predictably cost one more round trip.
  const extraRows = Math.floor(random.next() * minFilteredBatchSize);
  const page = await fillPage(request, {
    limit,
    batches: scanIndex(args, {
      firstBatchSize: Math.max(limit + 1, minFilteredBatchSize) + extraRows,
      find: async (batch) =>
        reads.record(await deps.store.scan(reads.call(), { ...batch, kind: 'find' })),
    }),
    isVisible: (entry) => request.allows('READ', entry),
    findStop: (batch, scanned) => scanLimit.findStop(batch, scanned),
  });
  const receipt = withoutReplicaActivity(reads.receipt);
  const visible = page.edges.map(({ entry }) => entry);
  const read = { scope: {}, visible, minStampUs: Math.floor(clock.nowMs() * 1_000) };
  return {
    ...toConnection(page, args, (entry) => reads.release(entry)),
    receipt,
    session: await sessionAfterFilter(request, options, read),
  };
}
