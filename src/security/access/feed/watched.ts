import type { ChangesArguments } from '../../../data/feed/change-event.ts';
import { parseConditions, parseSelector } from '../../../data/feed/selector.ts';
import { keyAfter, type KeyBounds } from '../../../replication/placement/key-bounds.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import type { Entry, RequestArguments } from '../../../data/service/store.ts';
import { QueryFields } from '../query-fields.ts';
import { ownIndexRanges } from '../readable-records.ts';
import { rangesOf, type Candidate } from '../scan-plan.ts';
import { scanIndex, scanRanges } from '../scan-ranges.ts';
import { hasSiblings } from '../store/read-index.ts';
import type { UserRequest } from '../user-request.ts';

export type Rows = AsyncIterable<{ readonly entries: readonly Entry[]; readonly isLast: boolean }>;

/** The selection of a subscription: a range of keys, a list of keys, or part of an index. */
export interface Watched {
  readonly kind: 'range' | 'keys' | 'index';
  /** The keys that the subscription names one by one. */
  readonly keys: readonly string[];
  /** Disjoint ranges that contain every selected key. */
  readonly bounds: readonly KeyBounds[];
  /** Reads at least the selected rows that the candidates may allow. They are in key order, except in an index. */
  readRows(request: UserRequest, candidates: readonly Candidate[]): Rows;
  /** Like `readRows`, but in no order, through the indexes that the rules choose. Undefined if they choose none. */
  readOwnRows?(request: UserRequest): Rows | undefined;
  /** Returns true if the fields that a query fixes make all its matches visible. Call it inside `settle`. */
  allowsMatches?(request: UserRequest): boolean;
}

const firstBatchSize = 250;
/** Bounds the values that are held in memory. */
const keysPerRead = 64;

/** Throws BAD_USER_INPUT if the arguments are invalid. */
export function parseWatched(keyspace: Keyspace, args: ChangesArguments): Watched {
  const { key, keys, from, to } = parseSelector(keyspace, args);
  const { index } = args;
  if (typeof index === 'string') {
    const query = { ...parseConditions(args), keyspace: keyspace.name, index };
    return {
      kind: 'index',
      keys: [],
      bounds: [{}],
      allowsMatches: (request) =>
        !hasSiblings(request) && new QueryFields(request, query).decide() === 'ALLOW',
      readRows: (request) => readIndex(request, query),
    };
  }
  if (typeof key === 'string' || !keys) {
    const named = key === undefined ? [] : [key];
    const isWhole = !from && to === undefined;
    return {
      kind: 'range',
      keys: named,
      bounds: [{ from, to }],
      readRows: readRanges,
      ...(isWhole && { readOwnRows }),
    };
  }
  const bounds = keys.map((one) => ({ from: one, to: keyAfter(one) }));
  return { kind: 'keys', keys, bounds, readRows: readKeys };
}

function readIndex(request: UserRequest, query: RequestArguments<'find'>): Rows {
  return scanIndex(query, {
    firstBatchSize,
    find: (page) =>
      request.deps.unlimitedStore.find(request.caller, page, ruleReadOptions(request)),
  });
}

function readOwnRows(request: UserRequest): Rows | undefined {
  const queries = ownIndexRanges(request);
  if (!queries) return undefined;
  request.deps.coordinator.metrics.rulePlans.inc({ kind: 'subscription' });
  return (async function* () {
    for (const query of queries) yield* readIndex(request, query);
  })();
}

function readRanges(request: UserRequest, candidates: readonly Candidate[]): Rows {
  const { deps, caller, keyspace } = request;
  return scanRanges({
    ...{ ranges: rangesOf(candidates), reverse: false, firstBatchSize },
    readPage: (page) =>
      deps.unlimitedStore.range(
        caller,
        { ...page, keyspace: keyspace.name },
        ruleReadOptions(request),
      ),
  });
}

/** Each candidate of a list covers exactly one key. */
async function* readKeys(request: UserRequest, candidates: readonly Candidate[]): Rows {
  const { deps, caller, keyspace } = request;
  const remaining = [...new Set(candidates.flatMap(({ bounds }) => bounds.from ?? []))];
  while (remaining.length > 0) {
    const batch = { keyspace: keyspace.name, keys: remaining.splice(0, keysPerRead) };
    const { entries } = await deps.unlimitedStore.getMany(caller, batch, ruleReadOptions(request));
    yield {
      entries: entries.filter(({ live }) => live.length > 0),
      isLast: remaining.length === 0,
    };
  }
}

function ruleReadOptions({ deps, keyspace }: UserRequest) {
  return { level: deps.lookupReader.levelFor(keyspace) };
}
