import { StoreError } from '../../base/errors.ts';
import type { Model, ModelIndex } from '../../data/models/model.ts';
import { fixedFieldsOf } from '../../data/models/protected-fields.ts';
import { withOptions, withTimeLeft } from '../../data/service/call.ts';
import type { IndexQuery } from '../../data/service/indexes/index-api.ts';
import { requireIndex } from '../../data/service/indexes/index-lookup.ts';
import { placeEntry } from '../../data/service/read/find.ts';
import {
  maxRestarts,
  ScanWatch,
  type Restarts,
  BrokenWatch,
} from '../../data/service/read/watch/scan-watch.ts';
import type { IndexFlags } from '../../data/service/request-flags.ts';
import { requestTimes } from '../../data/service/request/request-plan.ts';
import { checkPage } from '../../data/service/request/validation.ts';
import type { Call, FindEachResult, Page, ResponseSizeMeter } from '../../data/service/store.ts';
import { PageOrder } from '../../replication/coordinator/range/range-order.ts';
import { select } from '../../replication/indexing/selection.ts';
import { type ReadDeps, findPages } from './reads.ts';
import { countEntries } from '../../data/service/records/shown-size.ts';

interface IndexPagesRequest {
  readonly model: Model;
  readonly index: ModelIndex;
  readonly queries: readonly IndexQuery[];
}

/**
 * Reads the pages of an index's own field, or of a relation, with the cursors of `find`. Most take one statement on
 * each replica. If one takes more, the records that moved past it meanwhile are added.
 */
export async function readIndexPages(
  { store, clock, timeouts }: Omit<ReadDeps, 'caller'>,
  call: Call,
  { model, index, queries }: IndexPagesRequest,
): Promise<FindEachResult> {
  const target = { keyspace: model.name, index: index.name };
  const find = (own: Call, flags?: IndexFlags) =>
    findPages(store, own, { ...target, ...flags, queries });
  const free = index.fields.slice(Math.min(...queries.map(({ equal = [] }) => equal.length)));
  if (free.every((name) => fixedFieldsOf(model.shape).includes(name))) return find(call);
  const { deadlineMs } = requestTimes(call, clock, timeouts, queries.length - 1);
  const later = (own: Call): Call =>
    withTimeLeft({ ...own, refusesStale: true }, Math.floor(deadlineMs - clock.monotonicMs()));
  const paid = { bytes: 0 };
  const metered = (): Call => ({
    ...call,
    responseSize: call.responseSize && beyond(paid, call.responseSize),
  });
  const restarts: Restarts = { count: 0, suspects: [] };
  for (; restarts.count <= maxRestarts; restarts.count++) {
    const watch = new ScanWatch(restarts);
    const found = await find(restarts.count > 0 ? later(metered()) : metered(), { watch }).catch(
      unlessBroken,
    );
    const changed = found && (await watch.changedKeys(deadlineMs));
    if (!changed) continue;
    const among = withoutKeysOfAll(changed, found.pages);
    if (among.length === 0) return found;
    const moved = await find(later(withOptions(metered(), { session: found.session })), { among });
    // The rules have ended a page early, so it may lack some of the keys.
    if (moved.pages.some((page) => page.startCursor ?? page.endCursor)) continue;
    const pages = found.pages.map((page, at) =>
      merged(page, moved.pages[at] ?? page, queries[at] ?? {}, index),
    );
    const { responseSize } = metered();
    for (const { entry } of pages.flatMap(({ edges }) => edges)) countEntries(responseSize, entry);
    return { pages, session: moved.session };
  }
  throw new StoreError(
    'READ_TIMEOUT',
    `The query of ${model.name} could not rule out that it missed a record, because its replicas kept changing or failing. Retry it.`,
    { keyspace: model.name },
  );
}

function unlessBroken(error: unknown): undefined {
  if (!(error instanceof BrokenWatch)) throw error;
}

function withoutKeysOfAll(keys: readonly string[], pages: readonly Page[]): readonly string[] {
  if (keys.length === 0) return keys;
  const listed = pages.map(({ edges }) => new Set(edges.map(({ entry }) => entry.key)));
  return keys.filter((key) => !listed.every((page) => page.has(key)));
}

/** Returns a meter for pages that replace earlier ones, whose bytes the response has been charged for. */
function beyond(paid: { bytes: number }, meter: ResponseSizeMeter): ResponseSizeMeter {
  let total = 0;
  return {
    isForUser: meter.isForUser,
    add(bytes, hiddenBytes) {
      total += bytes;
      meter.add(Math.max(0, total - paid.bytes), hiddenBytes);
      paid.bytes = Math.max(total, paid.bytes);
    },
  };
}

/** Returns the records of both pages, up to where the first one that has more ends. */
function merged(page: Page, moved: Page, query: IndexQuery, { name }: ModelIndex): Page {
  const { limit, reverse } = checkPage(query.first, query.last);
  const keyspace = moved.edges[0]?.entry.keyspace;
  if (!keyspace) return page;
  const hasMore = reverse ? 'hasPreviousPage' : 'hasNextPage';
  const [selection, order] = [select(requireIndex(keyspace, name), query), new PageOrder(reverse)];
  const lasts = [page, moved]
    .filter((one) => one[hasMore])
    .map(({ edges }) => edges.at(reverse ? 0 : -1));
  if (lasts.includes(undefined)) return page;
  const sorted = [...moved.edges, ...page.edges]
    .map((edge) => ({ edge, position: placeEntry(selection, edge.entry, query) ?? '' }))
    .sort((a, b) => order.compare(a.position, b.position))
    .map(({ edge }) => edge);
  const end = sorted.findIndex((edge) => lasts.includes(edge));
  const seen = new Set<string>();
  const all = sorted
    .slice(0, end < 0 ? undefined : end + 1)
    .filter(({ entry: { key } }) => !seen.has(key) && seen.add(key));
  const edges = reverse ? all.slice(0, limit).reverse() : all.slice(0, limit);
  const { receipt, hasNextPage, hasPreviousPage } = page;
  return {
    receipt,
    edges,
    hasNextPage,
    hasPreviousPage,
    [hasMore]: end >= 0 || all.length > limit,
  };
}
