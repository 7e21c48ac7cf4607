/**
 * Reads the pages that the rules allow in full. The store ends a page by the size of the stored values, so it is
 * continued to where it would end without the members of removed fields.
 */
import { joinTokens } from '../../../data/service/join-tokens.ts';
import { countEntries, shownBytesOf } from '../../../data/service/records/shown-size.ts';
import { checkPage } from '../../../data/service/request/validation.ts';
import type {
  Call,
  FindEachResult,
  Page,
  RangeResult,
  Request,
} from '../../../data/service/store.ts';
import type { UserRequest } from '../user-request.ts';
import { UnfilteredReads } from './unfiltered-reads.ts';

type PageRequest = Request<'range' | 'find'>;

interface Continuation {
  readonly args: PageRequest;
  readonly call: Call;
  readonly reads: UnfilteredReads;
}

export function readWholePage(
  request: UserRequest,
  args: PageRequest,
  call: Call,
): Promise<RangeResult> {
  const reads = readsIfShown(request, call);
  const reading = request.deps.store.scan(request.remaining(call), args);
  if (!reads) return reading;
  return reading.then((page) =>
    isCutBySize(page, args)
      ? continuePage(request, { args, call, reads }, page, page.session)
      : page,
  );
}

export async function readWholePages(
  request: UserRequest,
  batch: Request<'findEach'>,
  call: Call,
): Promise<FindEachResult> {
  const reads = readsIfShown(request, call);
  const found = await request.deps.store.scan(request.remaining(call), batch);
  if (!reads) return found;
  const { queries, ...shared } = batch;
  const pages = [...found.pages];
  let session: string | undefined;
  for (const [at, page] of found.pages.entries()) {
    const args = { ...queries[at], ...shared, kind: 'find' } as const;
    if (!isCutBySize(page, args)) continue;
    const whole = await continuePage(
      request,
      { args, call, reads },
      page,
      session ?? found.session,
    );
    [pages[at], session] = [whole, whole.session];
  }
  return session === undefined ? found : { pages, session };
}

/** Returns undefined unless the user gets the page as it is. A typed query cuts its own pages from these. */
function readsIfShown(request: UserRequest, call: Call): UnfilteredReads | undefined {
  return (
    request.keyspace.model && call.responseSize?.isForUser && new UnfilteredReads(request, call)
  );
}

function isCutBySize(page: Page, args: PageRequest): boolean {
  const { limit, reverse } = checkPage(args.first, args.last);
  const hasMore = reverse ? page.hasPreviousPage : page.hasNextPage;
  const isStopped = (page.startCursor ?? page.endCursor) !== undefined;
  return hasMore && !isStopped && page.edges.length > 0 && page.edges.length < limit;
}

function requestAfter({ edges }: Page, args: PageRequest, size: number): PageRequest {
  return args.last === undefined
    ? { ...args, first: size, after: edges.at(-1)?.cursor }
    : { ...args, last: size, before: edges[0]?.cursor };
}

/** The result has the receipt of the first read, which does not show that there were others. */
async function continuePage(
  request: UserRequest,
  { args, call, reads }: Continuation,
  first: Page,
  session: string,
): Promise<RangeResult> {
  const { store, coordinator } = request.deps;
  const { limit, reverse } = checkPage(args.first, args.last);
  const inScanOrder = <T>(items: readonly T[]): T[] => (reverse ? items.toReversed() : [...items]);
  const edges = inScanOrder(first.edges);
  // A key can move within an index between two reads.
  const keys = new Set(edges.map(({ entry }) => entry.key));
  let bytes = edges.reduce((sum, { entry }) => sum + shownBytesOf(entry), 0);
  const sessions = [session];
  let [page, rest, isFull] = [first, args, false];
  while (!isFull && isCutBySize(page, rest) && !reads.isLate) {
    rest = requestAfter(page, args, limit - edges.length);
    const next = await store.scan(request.remaining({ ...call, responseSize: undefined }), rest);
    page = reads.record(next);
    sessions.push(next.session);
    for (const edge of inScanOrder(page.edges).filter(({ entry }) => !keys.has(entry.key))) {
      bytes += shownBytesOf(edge.entry);
      isFull = bytes > coordinator.pageBytes || !request.holdHidden(edge.entry);
      if (isFull) break;
      countEntries(call.responseSize, edge.entry);
      edges.push(edge);
      keys.add(edge.entry.key);
    }
  }
  const { startCursor, endCursor } = isFull ? first : page;
  return {
    edges: inScanOrder(edges),
    hasNextPage: reverse ? first.hasNextPage : isFull || page.hasNextPage,
    hasPreviousPage: reverse ? isFull || page.hasPreviousPage : first.hasPreviousPage,
    ...(startCursor !== undefined && { startCursor }),
    ...(endCursor !== undefined && { endCursor }),
    receipt: first.receipt,
    session: (await joinTokens(store, request.caller, sessions)) ?? session,
  };
}
