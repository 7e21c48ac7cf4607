import type { RuleVerdict } from '../../../data/rules/decide.ts';
import { forEachWithRoom } from '../../../base/runtime/limiter.ts';
import { joinTokens } from '../../../data/service/join-tokens.ts';
import { policies } from '../../../data/metadata/policies.ts';
import { isOverloaded, minConcurrentPages } from '../../../data/service/read/find.ts';
import { checkCount, checkPage } from '../../../data/service/request/validation.ts';
import type { Call, FindEachResult, RangeResult, Request } from '../../../data/service/store.ts';
import { LookupLimitError } from '../lookups/lookup-memory.ts';
import { QueryFields } from '../query-fields.ts';
import { withoutReplicaActivity } from '../redact.ts';
import { allowsEveryKey, planScan } from '../scan-plan.ts';
import { scanIndex, type ScannedBatch } from '../scan-ranges.ts';
import type { UserRequest } from '../user-request.ts';
import { checkVisibleIndex } from '../visible-members.ts';
import { IndexScanLimit } from './index-scan-limit.ts';
import { UnfilteredReads } from './unfiltered-reads.ts';
import { fillPage, minFilteredBatchSize, toConnection } from './visible-page.ts';
import { withSessionAfterFilter } from './visible-session.ts';
import { readWholePage, readWholePages } from './whole-page.ts';

/**
 * Reads a page of the index entries that the user may see. Unlike a range, it also scans keys that their name alone
 * denies, because an index is not ordered by key. Throws FORBIDDEN if the keys alone deny the whole keyspace.
 *
 * A query that the rules allow is still filtered. The store passes hidden keys whose entries are stale or cut, and
 * they must not reach its cursor, receipt or session.
 */
export async function findVisible(
  request: UserRequest,
  args: Request<'find'>,
  call: Call,
): Promise<RangeResult> {
  const { deps } = request;
  const { limit, reverse } = checkPage(args.first, args.last);
  const fields = new QueryFields(request, args);
  request.sharePolls(call);
  const planned = await request.settle(
    () => planQuery(request, fields),
    (plan) => plan === 'NO_KEY' || plan === 'DENY',
  );
  if (planned === 'NO_KEY') throw request.denial({ action: 'read', isWholeKeyspace: true });
  checkVisibleIndex(request.keyspace, args.index);
  if (planned === 'EVERY_KEY')
    return request.confirmRead(
      readWholePage(request, args, call),
      () => allowsEveryKey(readableKeys(request)),
      () => findVisible(request, args, call),
    );
  let verdict = planned;
  // A page of a random size would rarely be requested again.
  const isPadded = verdict === 'UNDECIDED';
  const reads = new UnfilteredReads(request, isPadded ? { ...call, bypassesCache: true } : call);
  const scanLimit = new IndexScanLimit(request, reads, reverse);
  // Rules need the value of every row.
  const unfiltered = { ...args, omitValues: false, allowsBareKeys: false };
  const page = await fillPage(request, {
    limit,
    batches: scanIndex(unfiltered, {
      firstBatchSize: firstBatchSize(request, verdict, limit),
      async find(batch) {
        const found = await deps.store.scan(reads.call(), { ...batch, kind: 'find' });
        // The query's verdict takes the place of the rules for these rows, so its lookups must be as recent as they are.
        if (verdict === 'ALLOW' && request.lookups.size > 0)
          verdict = await request.confirm(() => fields.decide());
        return reads.record(found);
      },
    }),
    isVisible: (entry) => (verdict === 'ALLOW' && fields.areIn(entry)) || request.mayRead(entry),
    decideRest: (batch) => decideRest(request, { verdict, fields, batch }),
    findStop: (batch, scanned) => scanLimit.findStop(batch, scanned),
  });
  const receipt = withoutReplicaActivity(reads.receipt);
  const visible = page.edges.map(({ entry }) => entry);
  const minStampUs = Math.floor(deps.coordinator.clock.nowMs() * 1_000);
  const result = { ...toConnection(page, args, (entry) => reads.release(entry, args)), receipt };
  return withSessionAfterFilter(request, call, { scope: {}, visible, minStampUs }, result);
}

/**
 * Runs each query as a `find` would, with its own lookups and their limits. They share the rules and the deadline. If
 * the user may read every key, they stay one call of the store.
 */
export async function findEachVisible(
  request: UserRequest,
  args: Request<'findEach'>,
  call: Call,
): Promise<FindEachResult> {
  const { store } = request.deps;
  const { queries, ...shared } = args;
  checkCount(queries.length, 'queries');
  checkVisibleIndex(request.keyspace, args.index);
  request.sharePolls(call);
  // This request has read no lookups, so a rule that needs one that is not cached leaves the decision to each query.
  const isAllowed = () => allowsEveryKey(readableKeys(request));
  if (isAllowed())
    return request.confirmRead(readWholePages(request, args, call), isAllowed, () =>
      findEachVisible(request, args, call),
    );
  const pages: RangeResult[] = [];
  const run = async ([at, query]: [number, (typeof queries)[number]]): Promise<void> => {
    const own = request.fork();
    try {
      pages[at] = await findVisible(own, { ...query, ...shared, kind: 'find' }, call);
    } finally {
      own.releaseLookups();
    }
  };
  const lacksRoom = (error: unknown) => error instanceof LookupLimitError || isOverloaded(error);
  await forEachWithRoom(queries.entries(), minConcurrentPages, run, lacksRoom);
  const sessions = pages.map(({ session }) => session);
  const session = (await joinTokens(store, request.caller, sessions)) ?? call.options.session ?? '';
  return { pages, session };
}

function readableKeys(request: UserRequest) {
  return planScan(request.rules, request, { operation: 'READ', bounds: {} });
}

/** Returns the verdict on the query's matches, unless the keys alone decide the whole keyspace. */
function planQuery(
  request: UserRequest,
  fields: QueryFields,
): RuleVerdict | 'NO_KEY' | 'EVERY_KEY' {
  const candidates = readableKeys(request);
  if (candidates.length === 0) return 'NO_KEY';
  return allowsEveryKey(candidates) ? 'EVERY_KEY' : fields.decide();
}

function firstBatchSize(request: UserRequest, verdict: RuleVerdict, limit: number): number {
  // The store still validates the request, and gives its receipt.
  if (verdict === 'DENY') return 1;
  // Without siblings, this is the page that an API key reads, so they share it in the cache.
  if (verdict === 'ALLOW') return hasSiblings(request) ? limit + 1 : Math.max(limit, 1);
  // With a fixed size, one more hidden row would predictably cost one more round trip.
  const extraRows = Math.floor(request.deps.coordinator.random.next() * minFilteredBatchSize);
  return Math.max(limit + 1, minFilteredBatchSize) + extraRows;
}

function decideRest(
  request: UserRequest,
  { verdict, fields, batch }: { verdict: RuleVerdict; fields: QueryFields; batch: ScannedBatch },
): RuleVerdict {
  const [entry] = batch.entries;
  if (!entry || !fields.isSameIndex(entry)) return 'UNDECIDED';
  return verdict === 'ALLOW' && hasSiblings(request) ? 'UNDECIDED' : verdict;
}

/** A key in conflict matches if one sibling does, and is visible only if all are. */
export function hasSiblings({ keyspace }: UserRequest): boolean {
  const { merges, isLww } = policies[keyspace.conflicts];
  return !merges && !isLww;
}
