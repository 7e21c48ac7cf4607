import { lacksRoom } from '../../../data/service/footprint.ts';
import type { RuleVerdict } from '../../../data/rules/decide.ts';
import { forEachWithRoom } from '../../../base/runtime/limiter.ts';
import { policies } from '../../../data/metadata/policies.ts';
import { minConcurrentPages } from '../../../data/service/read/find.ts';
import { checkCount, checkPage } from '../../../data/service/request/validation.ts';
import type {
  Call,
  FindEachResult,
  RangeResult,
  Request,
  Entry,
  Page,
  RequestArguments,
  ResponseSizeMeter,
} from '../../../data/service/store.ts';
import { LookupLimitError } from '../lookups/lookup-memory.ts';
import { QueryFields } from '../query-fields.ts';
import { withoutReplicaActivity } from '../redact.ts';
import { allowsEveryKey, planScan } from '../scan-plan.ts';
import { scanIndex, type ScannedBatch, maxBatchSize } from '../scan-ranges.ts';
import type { UserRequest } from '../user-request.ts';
import { checkVisibleIndex } from '../visible-members.ts';
import { IndexScanLimit } from './index-scan-limit.ts';
import { UnfilteredReads, unfilteredCall } from './unfiltered-reads.ts';
import { fillPage, minFilteredBatchSize, toConnection } from './visible-page.ts';
import { withSessionAfterFilter } from './visible-session.ts';
import { readWholePage, readWholePages } from './whole-page.ts';
import { StoreError } from '../../../base/errors.ts';

type IndexQuery = Request<'findEach'>['queries'][number];
type FirstPages = ReadonlyMap<IndexQuery, Page | undefined>;

/** Rules need the value of every row. */
const withValues = { omitValues: false } as const;
/** Bounds the pages and lookups that wait in memory to be filtered. */
const maxQueriesTogether = 100;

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
  checkPage(args.first, args.last);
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
  const page = await filterPage(request, { args, call, fields, verdict: planned });
  return withSession(request, call, [page], page);
}

interface PlannedQuery {
  readonly args: Request<'find'>;
  readonly call: Call;
  readonly fields: QueryFields;
  readonly verdict: RuleVerdict;
  /** The store's first page, if it has been read. The verdict then rests on lookups that were read after it. */
  readonly firstPage?: Page;
}

async function filterPage(request: UserRequest, query: PlannedQuery): Promise<Page> {
  const { args, call, fields } = query;
  const { limit, reverse } = checkPage(args.first, args.last);
  let { verdict, firstPage } = query;
  // A page of a random size would rarely be requested again.
  const isPadded = verdict === 'UNDECIDED';
  const reads = new UnfilteredReads(request, isPadded ? { ...call, bypassesCache: true } : call);
  const scanLimit = new IndexScanLimit(request, reads, reverse);
  const read = async (batch: RequestArguments<'find'>): Promise<Page> => {
    const found = await request.deps.store.scan(reads.call(), {
      ...batch,
      ...withValues,
      kind: 'find',
    });
    // The query's verdict takes the place of the rules for these rows, so its lookups must be as recent as they are.
    if (verdict === 'ALLOW' && (query.firstPage || request.lookups.size > 0))
      verdict = await request.confirm(() => fields.decide());
    return found;
  };
  const page = await fillPage(request, {
    limit,
    batches: scanIndex(args, {
      firstBatchSize: firstBatchSize(request, verdict, limit),
      async find(batch) {
        const found = firstPage ?? (await read(batch));
        firstPage = undefined;
        return reads.record(found);
      },
    }),
    isVisible: (entry) => (verdict === 'ALLOW' && fields.areIn(entry)) || request.mayRead(entry),
    decideRest: (batch) => decideRest(request, { verdict, fields, batch }),
    findStop: (batch, scanned) => scanLimit.findStop(batch, scanned),
  });
  const receipt = withoutReplicaActivity(reads.receipt);
  return { ...toConnection(page, args, (entry) => reads.release(entry, args)), receipt };
}

function withSession<Result extends object>(
  request: UserRequest,
  call: Call,
  pages: readonly Page[],
  result: Result,
): Promise<Result & { readonly session: string }> {
  const visible: Entry[] = [];
  for (const { edges } of pages) for (const { entry } of edges) visible.push(entry);
  const minStampUs = Math.floor(request.nowMs * 1_000);
  return withSessionAfterFilter(request, call, { scope: {}, visible, minStampUs }, result);
}

/**
 * Runs each query as a `find` would, with its own lookups and their limits. They share the rules and the deadline. If
 * the user may read every key, they stay one call of the store, and so do the first pages of those that are allowed.
 */
export async function findEachVisible(
  request: UserRequest,
  args: Request<'findEach'>,
  call: Call,
): Promise<FindEachResult> {
  const { queries, ...shared } = args;
  checkCount(queries.length, 'queries');
  checkVisibleIndex(request.keyspace, args.index);
  request.sharePolls(call);
  const isAllowed = () => allowsEveryKey(readableKeys(request));
  if (await request.settle(isAllowed, () => false))
    return request.confirmRead(readWholePages(request, args, call), isAllowed, () =>
      findEachVisible(request, args, call),
    );
  const pages: Page[] = [];
  let firstPages: FirstPages | undefined = new Map();
  for (let start = 0; start < queries.length; start += maxQueriesTogether) {
    const some = queries.slice(start, start + maxQueriesTogether);
    firstPages &&= await withOwnLookups(request, call, (own) =>
      readFirstPages(own, { ...shared, queries: some }, call),
    );
    const run = ([at, query]: [number, IndexQuery]): Promise<void> =>
      withOwnLookups(request, call, async (own) => {
        const [one, firstPage] = [
          { ...query, ...shared, kind: 'find' } as const,
          firstPages?.get(query),
        ];
        pages[start + at] = await (firstPage
          ? filterPage(own, {
              args: one,
              call,
              fields: new QueryFields(own, one),
              verdict: 'ALLOW',
              firstPage,
            })
          : findVisible(own, one, call));
      });
    await forEachWithRoom(some.entries(), minConcurrentPages, run, lacksRoomWithLookups);
  }
  return withSession(request, call, pages, { pages });
}

function withOwnLookups<T>(
  request: UserRequest,
  call: Call,
  work: (own: UserRequest) => Promise<T>,
): Promise<T> {
  const own = request.fork();
  own.sharePolls(call);
  return work(own).finally(() => own.releaseLookups());
}

function lacksRoomWithLookups(error: unknown): boolean {
  return error instanceof LookupLimitError || lacksRoom(error);
}

/**
 * Returns the unfiltered first pages of the queries that the rules allow both before and after the read. It returns
 * undefined, and no error, if together they exceed the size of one page or the memory: hidden rows may be the cause.
 */
async function readFirstPages(
  request: UserRequest,
  args: Request<'findEach'>,
  call: Call,
): Promise<FirstPages | undefined> {
  const { keyspace, index } = args;
  const all = args.queries.map((query) => ({
    query,
    fields: new QueryFields(request, { ...query, keyspace, index }),
  }));
  const isAllowed = ({ fields }: { fields: QueryFields }) => fields.decide() === 'ALLOW';
  // Pages that are read again must count only once.
  const scanned: number[] = [];
  try {
    const allowed = await request.settle(
      () => all.filter(isAllowed),
      () => false,
    );
    if (allowed.length === 0) return new Map();
    const queries = allowed.map(({ query }) => {
      const { limit, reverse } = checkPage(query.first, query.last);
      const size = Math.min(firstBatchSize(request, 'ALLOW', limit), maxBatchSize);
      return reverse ? { ...query, last: size } : { ...query, first: size };
    });
    const responseSize = limitedTo(request.deps.coordinator.pageBytes);
    const unfiltered = { ...unfilteredCall(request.remaining(call)), responseSize };
    const batch = {
      ...args,
      ...withValues,
      queries,
      onScanned: (rows: number) => scanned.push(rows),
    };
    const { pages } = await request.deps.store.scan(unfiltered, batch);
    const confirmed = await request.confirm(() => allowed.map(isAllowed));
    for (const rows of scanned) args.onScanned?.(rows);
    return new Map(allowed.map(({ query }, at) => [query, confirmed[at] ? pages[at] : undefined]));
  } catch (error) {
    if (lacksRoom(error) || (error instanceof StoreError && error.code === 'LIMIT_EXCEEDED'))
      return undefined;
    throw error;
  }
}

function limitedTo(maxBytes: number): ResponseSizeMeter {
  let total = 0;
  return {
    add(bytes) {
      total += bytes;
      if (total > maxBytes)
        throw new StoreError('LIMIT_EXCEEDED', 'The pages are too large to read together.');
    },
  };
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
