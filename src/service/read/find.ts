import type { Cell } from '../../causality/cell.ts';
import { digestOf } from '../../causality/cell-codec.ts';
import type { Deps } from '../../coordinator/deps.ts';
import { find as findPage, type FindOptions, type FoundPage } from '../../coordinator/find/find.ts';
import { valueBytes } from '../../coordinator/range/page-fill.ts';
import type { ResolveIntent } from '../../coordinator/range/resolve-intents.ts';
import { StoreError } from '../../errors.ts';
import type { SkipReason } from '../../indexing/encoding.ts';
import { contains, select, selectSkipped, type Selection } from '../../indexing/selection.ts';
import { skippedTerm, termAt } from '../../indexing/terms.ts';
import { asFresh } from '../cache/bound.ts';
import { readCachedPage, scannedRange, withBoundForSession } from '../cache/cached-pages.ts';
import type { ReadCache } from '../cache/read-cache.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { shouldOmitValues, toEntry, withoutValues } from '../entry.ts';
import type {
  FindArguments,
  Index,
  PageArguments,
  SkippedKeyPage,
  SkippedKeysArguments,
} from '../indexes/index-api.ts';
import { boundsBetween, IndexEdge, signPosition } from '../indexes/index-cursors.ts';
import { checkUsable, entryPosition, findIndex, requireIndex } from '../indexes/index-lookup.ts';
import type { Directory } from '../keyspaces/directory.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import { policies } from '../policies.ts';
import type { RequestLifecycle } from '../request/request-lifecycle.ts';
import { withLevel } from '../request/request-plan.ts';
import type { RequestScope } from '../request/request-scope.ts';
import { checkPage } from '../request/validation.ts';
import type { Signer } from '../signing/signer.ts';
import type { Call, Caller, Entry, RangeResult } from '../store.ts';
import { floorsWithin, sessionAfterPage } from './range-page.ts';
import type { Reader, ReadOptions } from './reader.ts';
import { withPageErrors } from './session-errors.ts';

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
  { caller, options }: Call,
  args: FindArguments,
): Promise<RangeResult> {
  const { requests, signer, coordinator } = deps;
  const scope = await requests.start(caller, args.keyspace, {
    options,
    path: 'range',
    mayBeStale: true,
  });
  const { keyspace, resolved } = scope;
  const selection = select(await resolveIndex(deps, scope, args.index), args);
  const readOptions = { ...resolved, session: scope.session };
  const page = await readPage(deps, { keyspace, selection }, { args, readOptions });
  const nowMs = coordinator.clock.nowMs();
  const omitValues = shouldOmitValues(keyspace, options);
  const reverse = args.last !== undefined;
  const rows = (reverse ? page.rows.toReversed() : page.rows)
    .map(({ key, cell, position }) => ({
      position,
      entry: toEntry(keyspace, key, { cell, nowMs }),
    }))
    .filter(({ entry }) => stillMatches(selection, entry));
  if (!omitValues) for (const { entry } of rows) options.responseSize?.add(valueBytes(entry.cell));
  const session = sessionAfterPage(readOptions, {
    keyspace,
    bounds: {},
    rows: rows.map(({ entry }) => entry),
  });
  // If rows have expired, the page may have no edge to continue from.
  const hasLostRows = page.more && rows.length < page.rows.length;
  const upTo = page.upTo ?? (hasLostRows ? page.rows.at(-1)?.position : undefined);
  const scanCursor = upTo && signPosition(signer, keyspace, upTo);
  return requests.finish(scope, await requests.fitSession(scope, session), {
    ...(scanCursor ? { [reverse ? 'startCursor' : 'endCursor']: scanCursor } : {}),
    edges: rows.map(
      ({ entry, position }) =>
        new IndexEdge(omitValues ? withoutValues(entry) : entry, position, signer),
    ),
    hasNextPage: reverse ? args.before !== undefined : page.more,
    hasPreviousPage: reverse ? page.more : args.after !== undefined,
    receipt: withLevel(keyspace, resolved, page.receipt),
  });
}

/** The version that matched may have expired while the rest of the page was read. */
function stillMatches(selection: Selection, entry: Entry): boolean {
  const mayExpire = entry.cell.siblings.some(({ expiresAtMs }) => expiresAtMs !== undefined);
  return !mayExpire || entryPosition(selection, entry) !== undefined;
}

export async function listSkippedKeys(
  deps: FindDeps,
  caller: Caller,
  args: SkippedKeysArguments,
): Promise<SkippedKeyPage> {
  const { minimumReadLevel } = await deps.directory.require(caller.tenant, args.keyspace);
  const isStronger = minimumReadLevel === 'ALL' || minimumReadLevel === 'EACH_QUORUM';
  const options = { level: isStronger ? minimumReadLevel : 'QUORUM' } as const;
  const scope = await deps.requests.start(caller, args.keyspace, { options, path: 'range' });
  const { keyspace, resolved, session } = scope;
  const index = await resolveIndex(deps, scope, args.index);
  const selection = selectSkipped(index, args.reason);
  const request = { args, readOptions: { ...resolved, session } };
  const { rows, more, upTo } = await readPage(deps, { keyspace, selection }, request);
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
  { keyspace, selection }: IndexSelection,
  { args, readOptions }: { args: PageArguments; readOptions: ReadOptions },
): Promise<FoundPage> {
  const size = checkPage(args.first, args.last);
  const bounds = boundsBetween(deps.signer, { keyspace, selection }, args);
  const { clock } = deps.coordinator;
  const positionOf = (key: string, cell: Cell): string | undefined =>
    entryPosition(selection, toEntry(keyspace, key, { cell, nowMs: clock.nowMs() }));
  const scan = { ...size, bounds, positionOf };
  const read = (options: ReadOptions, known?: KnownCells): Promise<FoundPage> =>
    readIndex(deps, { keyspace, selection }, { ...scan, known }, options);
  const { from, to } = selection.exact ?? selection;
  const sessionOptions = withBoundForSession(readOptions);
  const known =
    readOptions.level.floor === 'none'
      ? undefined
      : await readSessionKeys(deps, keyspace, sessionOptions);
  const page = await readCachedPage(deps, {
    ...size,
    keyspace,
    readOptions,
    bounds,
    index: selection.index,
    variant: `${from}\0${to}`,
    keepsPlace: ({ key, position }, cell) => positionOf(key, cell) === position,
    read,
  });
  if (!known || reflectsAll(page, { ...scan, known })) return page;
  const covered = await read(sessionOptions, known);
  return readOptions.bound ? asFresh(covered) : covered;
}

interface IndexSelection {
  readonly keyspace: Keyspace;
  readonly selection: Selection;
}

type KnownCells = ReadonlyMap<string, Cell>;
type IndexScan = Pick<FindOptions, 'limit' | 'reverse' | 'bounds' | 'positionOf' | 'known'>;

/** Reports whether a page that was read without the session's keys would be the same with them. */
function reflectsAll({ rows, basis }: FoundPage, scan: IndexScan): boolean {
  const { known = [], bounds, reverse, positionOf } = scan;
  const evaluated = new Map(
    [...rows, ...(basis?.others ?? [])].map(({ key, cell }) => [key, cell]),
  );
  const { from, to = bounds.to } = scannedRange(bounds, { reverse, next: basis?.next });
  return [...known].every(([key, cell]) => {
    const own = evaluated.get(key);
    if (own) return digestOf(own) === digestOf(cell);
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
  const options = { ...scan, plan: readOptions.plan, selection, merges, resolve };
  try {
    return await withPageErrors(
      readOptions,
      findPage(coordinator, cluster.placeScan(keyspace), options),
    );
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
  keyspace: Keyspace,
  readOptions: ReadOptions,
): Promise<KnownCells | undefined> {
  const keys = floorsWithin(readOptions.session, { keyspace, bounds: {} }).map(({ key }) => key);
  if (keys.length === 0) return undefined;
  const reads = await reader.readMany({ keyspace, keys }, { readOptions });
  return new Map([...reads].map(([key, { entry }]) => [key, entry.cell]));
}
