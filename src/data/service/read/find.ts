import { lacksRoom } from '../footprint.ts';
import type { Cell } from '../../../replication/causality/cell.ts';
import { digestOf } from '../../../replication/causality/cell-codec.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import {
  find as findPage,
  type FindOptions,
  type FoundPage,
} from '../../../replication/coordinator/find/find.ts';
import { countEntries } from '../records/shown-size.ts';
import type { ResolveIntent } from '../../../replication/coordinator/range/resolve-intents.ts';
import { StoreError } from '../../../base/errors.ts';
import type { SkipReason } from '../../../replication/indexing/encoding.ts';
import {
  contains,
  select,
  selectSkipped,
  type Selection,
} from '../../../replication/indexing/selection.ts';
import { skippedTerm, termAt } from '../../../replication/indexing/terms.ts';
import { prefixBounds } from '../../../replication/placement/key-bounds.ts';
import { forEachWithRoom } from '../../../base/runtime/limiter.ts';
import { asFresh, freshPlan } from '../cache/bound.ts';
import { readCachedPage, scannedRange, withBoundForSession } from '../cache/cached-pages.ts';
import type { ReadCache } from '../cache/read-cache.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { IndexFlags } from '../request-flags.ts';
import { currentVersion, shouldOmitValues, toEntry, withoutValues } from '../entry.ts';
import type {
  IndexQuery,
  IndexRef,
  SkippedKeyPage,
  SkippedKeysArguments,
} from '../indexes/index-api.ts';
import type { Index } from '../../metadata/indexes/index-record.ts';
import {
  boundsBetween,
  boundsOfKeyPrefix,
  IndexEdge,
  signPosition,
} from '../indexes/index-cursors.ts';
import {
  checkUsable,
  entryPosition,
  findIndex,
  keyPrefixOf,
  requireIndex,
} from '../indexes/index-lookup.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';
import type { RequestLifecycle } from '../request/request-lifecycle.ts';
import {
  abandonedError,
  requestTimes,
  withLevel,
  type ResolvedLevel,
  type TimeoutRules,
} from '../request/request-plan.ts';
import type { RequestScope } from '../request/request-scope.ts';
import { checkCount, checkPage } from '../request/validation.ts';
import type { Session } from '../sessions/session.ts';
import type { Signer } from '../signing/signer.ts';
import type {
  Call,
  Caller,
  Entry,
  FindEachResult,
  Page,
  RangeResult,
  ReadHorizon,
  RequestArguments,
  ResponseSizeMeter,
} from '../store.ts';
import { floorsWithin, sessionAfterPage } from './range-page.ts';
import { mayTrim, type Reader, type ReadOptions } from './reader.ts';
import { withPageErrors } from './session-errors.ts';
import { mapWithPauses } from '../../../base/runtime/pauses.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { forReading } from '../../../replication/causality/trimmed-cell.ts';
import { SharedCalls } from '../../../replication/coordinator/find/shared-calls.ts';
import type { Demands } from './watch/scan-watch.ts';
import { listKeys, pageAmong, type ListedKeys } from './find-among.ts';

export interface FindDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly signer: Signer;
  readonly reader: Reader;
  readonly cache: ReadCache;
  readonly requests: RequestLifecycle;
  /** Called when a replica has not built an index, which may mean that no gateway is building it. */
  readonly onIndexBuilding: (keyspace: Keyspace) => void;
}

/** Reads one page of an index. A session finds its own writes, and no entry is older than what it has seen. */
export async function find(
  deps: FindDeps,
  call: Call,
  args: RequestArguments<'find'>,
): Promise<RangeResult> {
  const { requests } = deps;
  const scope = await requests.start(call, args.keyspace, {
    path: 'range',
    mayBeStale: true,
    finishesIntents: args.finishesIntents,
  });
  const read = await startIndexRead(deps, scope, args);
  const page = await readQuery(deps, read, args, call.responseSize);
  return requests.finish(scope, await requests.fitSession(scope, sessionAfter(read, [page])), page);
}

/** Like `find` for each query. The pages are read concurrently, and share their replica calls. */
export async function findEach(
  deps: FindDeps & { readonly timeouts: TimeoutRules },
  call: Call,
  args: RequestArguments<'findEach'>,
): Promise<FindEachResult> {
  const { requests, coordinator, timeouts } = deps;
  const { queries } = args;
  checkCount(queries.length, 'queries');
  const scope = await requests.start(call, args.keyspace, {
    path: 'range',
    mayBeStale: true,
    times: requestTimes(call, coordinator.clock, timeouts, queries.length - 1),
  });
  const calls = queries.length > 1 ? new SharedCalls(coordinator.clock.monotonicMs()) : undefined;
  const read = { ...(await startIndexRead(deps, scope, args)), calls };
  const pages: Page[] = [];
  const maxRunning = concurrentPages(
    coordinator.pageBytes / rowBytesOf(deps, scope.keyspace),
    queries,
  );
  const run = async ([at, query]: [number, IndexQuery]): Promise<void> => {
    if (call.isAbandoned?.()) throw abandonedError();
    pages[at] = await readQuery(deps, read, query, call.responseSize);
  };
  // On a small heap, the pages of one request can also exceed a replica's limit on calls in flight.
  await forEachWithRoom(queries.entries(), maxRunning, run, lacksRoom);
  for (const { receipt } of pages) requests.record(scope, receipt);
  const session = await requests.fitSession(scope, sessionAfter(read, pages));
  return requests.finish(scope, session, { pages });
}

/** The number of full pages that one request may have in flight. */
export const minConcurrentPages = 8;
const maxConcurrentPages = 100;

/** Assumes the largest value until a replica has sent some. Its guard cuts off the pages that far exceed its estimate. */
function rowBytesOf({ cluster }: FindDeps, keyspace: Keyspace): number {
  const { targets } = cluster.placeScan(keyspace);
  const known = targets.flatMap(({ replica }) => replica.plausibleRowBytes(keyspace) ?? []);
  return Math.min(keyspace.maxValueBytes, known.length > 0 ? Math.max(...known) : Infinity);
}

/** Allows more pages if they are short. `rowsPerPage` is the number of values that fill a page. */
function concurrentPages(rowsPerPage: number, queries: readonly IndexQuery[]): number {
  const rows = Math.max(1, ...queries.map(({ first, last }) => checkPage(first, last).limit));
  const fitting = Math.floor((minConcurrentPages * rowsPerPage) / rows);
  return Math.min(queries.length, maxConcurrentPages, Math.max(minConcurrentPages, fitting));
}

/** The state that the queries of one request share. */
interface IndexRead {
  readonly keyspace: Keyspace;
  readonly index: Index;
  readonly readOptions: ReadOptions & ResolvedLevel;
  /** Reads the session's keys that have a prefix, once. Undefined at a level that ignores the session. */
  readonly knownCells: ((keyPrefix: string) => Promise<KnownCells | undefined>) | undefined;
  /** The keys of `flags.among`. */
  readonly among?: ListedKeys;
  readonly flags: IndexFlags;
  readonly calls?: SharedCalls | undefined;
}

async function startIndexRead(
  deps: FindDeps,
  scope: RequestScope,
  args: IndexRef & IndexFlags,
): Promise<IndexRead> {
  const { keyspace, resolved, session } = scope;
  const index = await resolveIndex(deps, scope, args.index);
  const readOptions = { ...resolved, session };
  if (args.among) {
    const among = await listKeys(deps, args.among, { keyspace, index, readOptions });
    return { keyspace, index, readOptions, knownCells: undefined, among, flags: args };
  }
  if (resolved.level.floor === 'none')
    return { keyspace, index, readOptions, knownCells: undefined, flags: args };
  const readings = new Map<string, Promise<KnownCells | undefined>>();
  const knownCells = (keyPrefix: string): Promise<KnownCells | undefined> => {
    const reading =
      readings.get(keyPrefix) ??
      readSessionKeys(deps, { keyspace, keyPrefix }, withBoundForSession(readOptions));
    readings.set(keyPrefix, reading);
    return reading;
  };
  return { keyspace, index, readOptions, knownCells, flags: args };
}

async function readQuery(
  deps: FindDeps,
  read: IndexRead,
  query: IndexQuery,
  responseSize: ResponseSizeMeter | undefined,
): Promise<Page> {
  const { signer, coordinator } = deps;
  const { keyspace, readOptions, flags } = read;
  const selection = select(read.index, query);
  const page = await readPage(deps, read, selection, query);
  flags.onScanned?.(page.rows.length + page.foreignRows);
  const omitValues = shouldOmitValues(keyspace, flags);
  const reverse = query.last !== undefined;
  const edges: IndexEdge[] = [];
  const merging = entriesOf(coordinator.clock, keyspace, { page, reverse });
  for (const { entry, position } of merging instanceof Promise ? await merging : merging) {
    if (!stillMatches(selection, entry, query)) continue;
    if (!omitValues) countEntries(responseSize, entry);
    edges.push(new IndexEdge(omitValues ? withoutValues(entry) : entry, position, signer));
  }
  const result = {
    edges,
    hasNextPage: reverse ? query.before !== undefined : page.more,
    hasPreviousPage: reverse ? page.more : query.after !== undefined,
    receipt: withLevel(keyspace, readOptions, page.receipt),
  };
  const upTo = scannedUpTo(page, edges.length);
  if (!upTo) return result;
  const scanCursor = signPosition(signer, keyspace, upTo);
  return { ...result, [reverse ? 'startCursor' : 'endCursor']: scanCursor };
}

function entriesOf(
  clock: Clock,
  keyspace: Keyspace,
  { page, reverse }: { page: IndexPage; reverse: boolean },
) {
  const nowMs = clock.nowMs();
  const rows = reverse ? page.rows.toReversed() : page.rows;
  return mapWithPauses(clock, rows, ({ key, cell, position }) => ({
    entry: toEntry(keyspace, key, { cell, nowMs }),
    position,
  }));
}

/** If rows have expired, the page may have no edge to continue from. */
function scannedUpTo({ rows, more, upTo }: IndexPage, edges: number): string | undefined {
  const hasLostRows = more && edges < rows.length;
  return upTo ?? (hasLostRows ? rows.at(-1)?.position : undefined);
}

function sessionAfter({ keyspace, readOptions }: IndexRead, pages: readonly Page[]): Session {
  const rows: Entry[] = [];
  for (const { edges } of pages) for (const { entry } of edges) rows.push(entry);
  return sessionAfterPage(readOptions, { keyspace, bounds: {}, rows });
}

/** The version that matched may have expired while the rest of the page was read. */
function stillMatches(selection: Selection, entry: Entry, query: IndexQuery): boolean {
  const mayExpire = entry.cell.siblings.some(({ expiresAtMs }) => expiresAtMs !== undefined);
  return !mayExpire || placeEntry(selection, entry, query) !== undefined;
}

export function placeEntry(
  selection: Selection,
  entry: Entry,
  query: IndexQuery,
): string | undefined {
  if (!query.ignoresSiblings || entry.live.length < 2) return entryPosition(selection, entry);
  const current = currentVersion(entry);
  return entryPosition(selection, { ...entry, live: current ? [current] : entry.live.slice(0, 1) });
}

export async function listSkippedKeys(
  deps: FindDeps,
  caller: Caller,
  args: SkippedKeysArguments,
): Promise<SkippedKeyPage> {
  const { minimumReadLevel } = await deps.directory.require(caller.tenant, args.keyspace);
  const isStronger = minimumReadLevel === 'ALL' || minimumReadLevel === 'EACH_QUORUM';
  const options = { level: isStronger ? minimumReadLevel : 'QUORUM' } as const;
  const scope = await deps.requests.start({ caller, options }, args.keyspace, { path: 'range' });
  const read = await startIndexRead(deps, scope, args);
  const { keyspace, index } = read;
  const { rows, more, upTo } = await readPage(deps, read, selectSkipped(index, args.reason), args);
  const last = upTo ?? rows.at(-1)?.position;
  return {
    nodes: rows.map(({ key, position }) => ({
      key,
      reason: termAt(position).slice(skippedTerm(index).length) as SkipReason,
    })),
    hasNextPage: more,
    endCursor: last && signPosition(deps.signer, keyspace, last),
  };
}

/**
 * Rereads the directory before rejecting a name, because another gateway may have just created the index, or replaced
 * one whose build failed.
 */
async function resolveIndex(
  { directory }: FindDeps,
  { keyspace, resolved }: RequestScope,
  name: string,
): Promise<Index> {
  const cached = findIndex(keyspace, name);
  if (cached && !cached.failure) return cached;
  const latest = await directory.reload(keyspace.tenant, keyspace.name, resolved.plan.deadlineMs);
  const current = latest?.storageName === keyspace.storageName ? latest : keyspace;
  return checkUsable(requireIndex(current, name));
}

async function readPage(
  deps: FindDeps,
  { keyspace, readOptions, knownCells, among, flags, calls }: IndexRead,
  selection: Selection,
  args: IndexQuery,
): Promise<IndexPage> {
  const { limit, reverse } = checkPage(args.first, args.last);
  const keyPrefix = keyPrefixOf(keyspace, selection.index, args);
  const narrowed = boundsOfKeyPrefix(selection, { equal: args.equal, keyPrefix });
  const bounds = boundsBetween(deps.signer, { keyspace, selection: narrowed }, args);
  const { clock } = deps.coordinator;
  const positionOf = (key: string, cell: Cell): string | undefined =>
    placeEntry(
      selection,
      toEntry(keyspace, key, { cell, nowMs: clock.nowMs(), ignoresLosers: true }),
      args,
    );
  const scan = { limit, reverse, bounds, keyPrefix, positionOf, calls };
  if (among) return pageAmong(deps.coordinator, among, scan);
  const { from, to } = selection.exact ?? selection;
  const { merges, isLww } = policies[keyspace.conflicts];
  const placement = args.ignoresSiblings && !merges && !isLww ? '\0current' : '';
  const known = knownCells && (await knownCells(keyPrefix));
  const variant = `${from}\0${to}\0${keyPrefix}${placement}`;
  const read = (demands?: Demands): Promise<FoundPage> => {
    const options =
      demands?.sinceMs === undefined ? readOptions : reflecting(readOptions, demands.sinceMs);
    const own = { ...scan, known, witnesses: demands?.witnesses };
    return readForSession(deps, { keyspace, selection, variant }, own, options);
  };
  if (!flags.watch) return read();
  const plan = readOptions.bound
    ? freshPlan(readOptions.plan, readOptions.bound)
    : readOptions.plan;
  const { sinceMs } = horizonOf(readOptions);
  return flags.watch.read(deps, {
    keyspace,
    selection,
    keyPrefix,
    bounds,
    reverse,
    plan,
    sinceMs,
    isBounded: readOptions.bound?.maxAgeMs !== undefined,
    known,
    read,
  });
}

function horizonOf({ reuse, plan: { startMs } }: ReadOptions): ReadHorizon {
  return reuse?.horizon ?? { startMs, sinceMs: startMs };
}

/** Returns the options for a page that is no older than this time, and advances the query's horizon to it. */
function reflecting(options: ReadOptions, sinceMs: number): ReadOptions {
  const { reuse, bound } = options;
  const horizon = horizonOf(options);
  horizon.sinceMs = Math.max(horizon.sinceMs, sinceMs);
  return {
    ...options,
    reuse: reuse && { ...reuse, horizon },
    bound: bound && { ...bound, maxAgeMs: undefined },
  };
}

/** Takes the page from the cache if it reflects the session's keys. */
async function readForSession(
  deps: FindDeps,
  target: IndexSelection & { readonly variant: string },
  scan: IndexScan,
  readOptions: ReadOptions,
): Promise<FoundPage> {
  const { keyspace, selection, variant } = target;
  const { limit, reverse, bounds, keyPrefix, positionOf, known, witnesses } = scan;
  const page = await readCachedPage(deps, {
    limit,
    reverse,
    keyspace,
    readOptions,
    bounds,
    index: selection.index,
    keyBounds: prefixBounds(keyPrefix),
    variant: witnesses ? `${variant}\0\0${witnesses.toSorted().join()}` : variant,
    keepsPlace: ({ key, position }, cell) => positionOf(key, cell) === position,
    read: (options) => readIndex(deps, target, { ...scan, known: undefined }, options),
  });
  if (!known) return page;
  const checks = reflectsEach(deps.coordinator.clock, page, scan);
  if (!(checks instanceof Promise ? await checks : checks).includes(false)) return page;
  const covered = await readIndex(deps, target, scan, withBoundForSession(readOptions));
  return readOptions.bound ? asFresh(covered) : covered;
}

interface IndexSelection {
  readonly keyspace: Keyspace;
  readonly selection: Selection;
}

type IndexPage = Omit<FoundPage, 'listing'>;
type KnownCells = ReadonlyMap<string, Cell>;
type IndexScan = Pick<
  FindOptions,
  'limit' | 'reverse' | 'bounds' | 'keyPrefix' | 'positionOf' | 'known' | 'calls' | 'witnesses'
>;

/** Reports for each of the session's keys whether a page that was read without it would be the same with it. */
function reflectsEach(clock: Clock, { rows, basis }: FoundPage, scan: IndexScan) {
  const { known = [], bounds, reverse, positionOf } = scan;
  const evaluated = new Map(
    [...rows, ...(basis?.others ?? [])].map(({ key, cell }) => [key, cell]),
  );
  const { from, to = bounds.to } = scannedRange(bounds, { reverse, next: basis?.next });
  return mapWithPauses(clock, [...known], ([key, cell]) => {
    const own = evaluated.get(key);
    if (own) return digestOf(forReading(own)) === digestOf(forReading(cell));
    const position = positionOf(key, cell);
    return position === undefined || !contains({ from, to }, position);
  });
}

async function readIndex(
  deps: FindDeps,
  { keyspace, selection }: IndexSelection,
  scan: IndexScan,
  readOptions: ReadOptions,
): Promise<FoundPage> {
  const { coordinator, cluster, reader } = deps;
  const resolve: ResolveIntent = (key, cell) => reader.resolved(keyspace, key, cell, readOptions);
  const { merges } = policies[keyspace.conflicts];
  const options = {
    ...scan,
    plan: readOptions.plan,
    selection,
    merges,
    resolve,
    trims: mayTrim(readOptions),
  };
  try {
    const placed = cluster.placeRange(keyspace, prefixBounds(scan.keyPrefix));
    return await withPageErrors(readOptions, findPage(coordinator, placed, options));
  } catch (error) {
    if (error instanceof StoreError && error.code === 'INDEX_BUILDING')
      deps.onIndexBuilding(keyspace);
    throw error;
  }
}

/**
 * Reads the keys that the session lists. A version that it has seen may be on one replica only, where a quorum's index
 * would miss it. The session's other keys are on a majority.
 */
async function readSessionKeys(
  { reader }: FindDeps,
  { keyspace, keyPrefix }: { keyspace: Keyspace; keyPrefix: string },
  readOptions: ReadOptions,
): Promise<KnownCells | undefined> {
  const bounds = prefixBounds(keyPrefix);
  const keys = floorsWithin(readOptions.session, { keyspace, bounds }).map(({ key }) => key);
  if (keys.length === 0) return undefined;
  const reads = await reader.readMany({ keyspace, keys }, { readOptions });
  return new Map([...reads].map(([key, { entry }]) => [key, entry.cell]));
}
