import { positionOf } from '../../../indexing/terms.ts';
import type { Bucketing } from '../../buckets.ts';
import { IndexNotReadyError, type ReplicaError } from '../../replica.ts';
import {
  countLimits,
  type CountRequest,
  type RowCounts,
  type Tally,
  type TermRange,
} from '../../row-counter.ts';
import { byPosition, type CallKind } from '../batching/call-kind.ts';
import { formatArray } from '../connection/array-text.ts';
import type { Row } from '../connection/connection.ts';
import {
  countColumns,
  countRows,
  type CountColumn,
  type CountShape,
} from '../statements/count-statement.ts';
import { missingIdentityError } from './cell-calls.ts';

type CountKind = CallKind<CountRequest, RowCounts>;

const rowsPerCostUnit = 200;
/** A key has at most 1,024 bytes. */
const afterAllKeys = '\u{10ffff}'.repeat(257);
/** Only calls with the same kind object are batched. */
const kinds = new Map<string, CountKind>();

export function countKind({ terms, maxEntries, limit }: CountRequest): CountKind {
  const { shared } = countLimits;
  const source = terms ? (maxEntries ? 'entries' : 'terms') : 'keys';
  const isGrouped = terms?.ranges[0]?.groupAfter !== undefined;
  const isSmall = limit <= shared.limit && (maxEntries ?? 0) <= shared.maxEntries;
  const name = `${source} ${isGrouped} ${isSmall}`;
  const kind = kinds.get(name) ?? createKind({ source, isGrouped }, isSmall);
  kinds.set(name, kind);
  return kind;
}

function createKind(shape: CountShape, isSmall: boolean): CountKind {
  return {
    name: 'count',
    statement: countRows(shape),
    writes: false,
    incarnationColumn: 1,
    keyOf: ({ tenant, storageName }) => `${tenant}\0${storageName}`,
    epochOf: ({ epoch }) => epoch,
    isLarge: () => !isSmall,
    sizeOf: ({ limit }) => 1 + limit / rowsPerCostUnit,
    ...(isSmall ? { mayRepeatKeys: true, maxBatchSize: 32 } : { alone: true, maxBatchSize: 1 }),
    values(calls) {
      const inputs = calls.map(toInput);
      const format = (value: unknown) =>
        Array.isArray(value) ? formatArray(value) : (value ?? null);
      return countColumns.map((name) => inputs.map((input) => format(input[name])));
    },
    replies: byPosition(toCounts),
  };
}

function toInput(request: CountRequest): Record<CountColumn, unknown> {
  const { from: low = '', to: high, limit, maxEntries = 0, bucketing } = request;
  const { indexes = [], ranges = [], doubtful = [] } = request.terms ?? {};
  const boundsOf = ({ from, to }: TermRange) => [from, to];
  const scanned = maxEntries ? [...doubtful, ...ranges] : [];
  return {
    tenant: request.tenant,
    keyspace: request.storageName,
    low,
    high: high ?? afterAllKeys,
    most: limit,
    now_ms: Math.floor(request.nowMs),
    merges: request.merges,
    has_words: request.terms?.hasWords,
    needs_dependencies: request.needsDependencies,
    arcs: arcsOf(bucketing),
    is_modulo: 'divisor' in bucketing,
    max_entries: maxEntries,
    left_out: request.except,
    splits: 'splitKeys' in bucketing ? bucketing.splitKeys : [],
    listed: request.listedBuckets,
    indexes,
    ranges: ranges.flatMap(boundsOf),
    doubtful: doubtful.flatMap(boundsOf),
    group_after: ranges.map(({ groupAfter }) => groupAfter),
    lows: scanned.map(({ from, isOneTerm }) => (isOneTerm ? positionOf(from, low) : from)),
    highs: scanned.map(({ from, to, isOneTerm }) =>
      isOneTerm && high !== undefined ? positionOf(from, high) : to,
    ),
    mosts: scanned.map(({ isOneTerm }) => (isOneTerm ? limit : maxEntries)),
  };
}

function arcsOf(bucketing: Bucketing): number {
  if ('arcs' in bucketing) return bucketing.arcs;
  if ('divisor' in bucketing) return bucketing.divisor;
  return 'arcsPerRange' in bucketing ? bucketing.arcsPerRange : 1;
}

type TallyColumns = readonly [string, string, number, (Tally['groups'] | null)?];

function toCounts(row: Row | undefined): RowCounts | ReplicaError {
  if (!row) return missingIdentityError();
  const [, , isReady, tallies, others, stoppedAt, isPartial, expiresAtMs, bytes, listedKeys] = row;
  if (isReady !== true) return new IndexNotReadyError();
  return {
    tallies: ((tallies ?? []) as readonly TallyColumns[]).map(([key, digest, count, groups]) => {
      return { key, digest, count, groups: groups ?? undefined };
    }),
    others: (others ?? []) as readonly string[],
    listedKeys: (listedKeys ?? undefined) as RowCounts['listedKeys'],
    stoppedAt: (stoppedAt ?? undefined) as string | undefined,
    isPartial: isPartial === true,
    expiresAtMs: Number(expiresAtMs ?? Infinity),
    bytes: Number(bytes),
  };
}
