import type { ChangesArguments } from '../../../data/feed/change-event.ts';
import { parseRanges, parseSelector } from '../../../data/feed/selector.ts';
import { keyAfter, type KeyBounds } from '../../../replication/placement/key-bounds.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import type { LiveFilter, Rows } from '../../../data/feed/filter-contract.ts';
import type { RuleVerdict } from '../../../data/rules/decide.ts';
import type { ConsistencyOptions, RequestArguments } from '../../../data/service/store.ts';
import { QueryFields } from '../query-fields.ts';
import { hasRangesByClaims, ownIndexRanges } from '../readable-records.ts';
import { intersectBounds, rangesOf, type Candidate, type Planner } from '../scan-plan.ts';
import { scanIndex, scanRanges } from '../scan-ranges.ts';
import { randomScale } from '../store/index-scan-limit.ts';
import { minFilteredBatchSize } from '../store/visible-page.ts';
import { hasSiblings } from '../store/read-index.ts';
import type { UserRequest } from '../user-request.ts';

interface ReadOptions {
  /** The rows that these cannot allow may be left out. */
  readonly candidates: readonly Candidate[];
  readonly level: ConsistencyOptions;
  readonly reverse?: boolean;
  readonly firstBatchSize?: number;
}

/** The selection of a subscription: a range of keys, a list of keys, or part of an index. */
export interface Watched {
  readonly kind: 'range' | 'keys' | 'index';
  /** The keys that the subscription names one by one. */
  readonly keys: readonly string[];
  /** Disjoint ranges that contain every selected key. */
  readonly bounds: readonly KeyBounds[];
  readonly isWholeKeyspace?: boolean;
  /** Reads the selected rows below the rules. They are in key order, except in an index. */
  readRows(request: UserRequest, options: ReadOptions): Rows;
  /** Returns the verdict on all matches of a query, from the fields that it fixes. Call it inside `settle`. */
  decideMatches?(request: UserRequest, planner?: Planner): RuleVerdict;
}

/** One way to read the rows of a view. */
export interface SeedScan {
  readonly rows: Rows;
  readonly order: 'key' | 'window' | 'none';
  /** The part of the limits on a seed to use. */
  readonly scale: number;
  /** True if it would get no further than an earlier scan that reached a limit. */
  readonly isFallback?: boolean;
}

const defaultBatchSize = 250;
/** Bounds the values that are held in memory. */
const keysPerRead = 64;

/** Throws BAD_USER_INPUT if the arguments are invalid. */
export function parseWatched(keyspace: Keyspace, args: ChangesArguments): Watched {
  const { key, keys, from, to } = parseSelector(keyspace, args);
  const { index } = args;
  if (typeof index === 'string') {
    const queries = parseRanges(args).map((one) => ({ ...one, keyspace: keyspace.name, index }));
    return {
      kind: 'index',
      keys: [],
      bounds: [{}],
      decideMatches: (request, planner) => decideMatches(request, queries, planner),
      readRows: (request, options) => readIndex(request, queries, options),
    };
  }
  if (typeof key === 'string' || !keys) {
    const named = key === undefined ? [] : [key];
    return {
      kind: 'range',
      keys: named,
      bounds: [{ from, to }],
      isWholeKeyspace: !from && to === undefined,
      readRows: (request, options) => readRanges(request, { from, to }, options),
    };
  }
  const bounds = keys.map((one) => ({ from: one, to: keyAfter(one) }));
  return { kind: 'keys', keys, bounds, readRows: readKeys };
}

/** Yields the scans that can seed a view, cheapest first. A later one serves after a refusal or a limit. */
export function* seedScans(
  view: {
    request: UserRequest;
    watched: Watched;
    candidates: readonly Candidate[];
    candidatesToScan: readonly Candidate[];
  },
  { filter, fits }: { filter: LiveFilter | undefined; fits?: unknown },
  named: ConsistencyOptions | undefined,
): Generator<SeedScan> {
  const { request, watched } = view;
  const { deps, keyspace } = request;
  const { metrics, random } = deps.coordinator;
  const candidates = filter ? view.candidates : view.candidatesToScan;
  const options = { candidates, level: named ?? { level: deps.lookupReader.levelFor(keyspace) } };
  const isWide = watched.isWholeKeyspace === true || fits !== undefined;
  const own = (isWide || !!filter) && candidates.length > 0 && ownIndexRanges(request);
  const scanOwn = (ranges: Queries): SeedScan => {
    metrics.rulePlans.inc({ kind: 'subscription' });
    return { rows: readIndex(request, ranges, options), order: 'none', scale: 1 };
  };
  const window = scannableWindow(request, filter);
  // Most records may be public, and a window then ends sooner.
  const isOwnFirst = own && isWide && (!window || hasRangesByClaims(request));
  if (isOwnFirst) yield scanOwn(own);
  // See `IndexScanLimit` for why an index whose bounds the user chooses has no fixed limit.
  if (window) {
    const { part, reverse, size } = window;
    // The next batch is four times as large, so this one should suffice even if half of the rows are hidden.
    const firstBatchSize = Math.max(Math.ceil(2.5 * size), minFilteredBatchSize);
    const ordered = parseWatched(keyspace, { ...part, keyspace: keyspace.name });
    const rows = ordered.readRows(request, { ...options, reverse, firstBatchSize });
    yield { rows, order: 'window', scale: randomScale(random) };
  }
  const selected = { rows: watched.readRows(request, options), isFallback: true };
  if (watched.kind === 'index') yield { ...selected, order: 'none', scale: randomScale(random) };
  else yield { ...selected, order: 'key', scale: 1 };
  if (own && !isOwnFirst) yield scanOwn(own);
}

/** An index lists a record in conflict at the place of each version, and then lacks the window's order. */
function scannableWindow(request: UserRequest, filter: LiveFilter | undefined) {
  if (!filter?.window?.scan || filter.related.length > 0 || hasSiblings(request)) return undefined;
  return { ...filter.window.scan, size: filter.window.size };
}

export function needsRows({ isDecided, rule: { condition } }: Candidate): boolean {
  if (isDecided || !condition) return false;
  const { variables, lookups } = condition;
  return variables.has('value') || variables.has('now') || lookups.length > 0;
}

type Queries = readonly RequestArguments<'find'>[];

/** A departure has no value that the rules could check. */
function decideMatches(request: UserRequest, queries: Queries, planner?: Planner): RuleVerdict {
  const verdicts = queries.map((query) =>
    new QueryFields(request, query, planner).decideUnchecked(),
  );
  if (verdicts.every((one) => one === 'DENY')) return 'DENY';
  return verdicts.every((one) => one === 'ALLOW') && !hasSiblings(request) ? 'ALLOW' : 'UNDECIDED';
}

async function* readIndex(request: UserRequest, queries: Queries, options: ReadOptions): Rows {
  const { level, reverse, firstBatchSize = defaultBatchSize } = options;
  for (const query of queries)
    yield* scanIndex(reverse ? { ...query, last: firstBatchSize } : query, {
      firstBatchSize,
      find: (page) => request.deps.unlimitedStore.find(request.caller, page, level),
    });
}

function readRanges(request: UserRequest, bounds: KeyBounds, options: ReadOptions): Rows {
  const { deps, caller, keyspace } = request;
  const { candidates, level, reverse = false, firstBatchSize = defaultBatchSize } = options;
  const ranges = rangesOf(candidates).flatMap((one) => intersectBounds(one, bounds) ?? []);
  return scanRanges({
    ...{ ranges, reverse, firstBatchSize },
    readPage: (page) =>
      deps.unlimitedStore.range(caller, { ...page, keyspace: keyspace.name }, level),
  });
}

/** Each candidate of a list covers exactly one key. */
async function* readKeys(request: UserRequest, { candidates, level }: ReadOptions): Rows {
  const { deps, caller, keyspace } = request;
  const remaining = [...new Set(candidates.flatMap(({ bounds }) => bounds.from ?? []))];
  while (remaining.length > 0) {
    const batch = { keyspace: keyspace.name, keys: remaining.splice(0, keysPerRead) };
    const { entries } = await deps.unlimitedStore.getMany(caller, batch, level);
    yield {
      entries: entries.filter(({ live }) => live.length > 0),
      isLast: remaining.length === 0,
    };
  }
}
