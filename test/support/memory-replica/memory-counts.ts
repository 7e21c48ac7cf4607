import { hash } from 'node:crypto';
import { ballotOf, intentOf, registerOf } from '../../../src/replication/causality/cell.ts';
import { digestOf, encodeCell } from '../../../src/replication/causality/cell-codec.ts';
import { deletedAtMs } from '../../../src/replication/causality/deleted-at.ts';
import { forReading } from '../../../src/replication/causality/trimmed-cell.ts';
import { indexLimits } from '../../../src/replication/indexing/definition.ts';
import { positionOf } from '../../../src/replication/indexing/terms.ts';
import { countedPaths } from '../../../src/replication/merging/stored-document.ts';
import { isWithin } from '../../../src/replication/placement/key-bounds.ts';
import { compareKeys } from '../../../src/replication/placement/key-order.ts';
import { bucketOf } from '../../../src/replication/replica/buckets.ts';
import {
  countLimits,
  type CountRequest,
  type RowCounts,
  type Tally,
  type TermRange,
} from '../../../src/replication/replica/row-counter.ts';
import type { MemoryRow } from './memory-rows.ts';

/** Implements `RowCounter` for the listed rows of a keyspace, in key order. */
export function countRows(all: readonly MemoryRow[], request: CountRequest): RowCounts {
  const { limit, maxEntries, bucketing, listedBuckets, except } = request;
  const entries = maxEntries ? rowsOfEntries(all, request) : undefined;
  const found = new Set(entries ?? all);
  const rows = all
    .filter((row) => found.has(row) && isWithin(row.ref.key, request))
    .slice(0, limit);
  const [tallies, others] = [new Map<string | number, Tally>(), [] as string[]];
  let [expiresAtMs, bytes] = [Infinity, 0];
  for (const row of rows) {
    const { key } = row.ref;
    const bucket = bucketOf(bucketing, key);
    const kind =
      except.includes(key) || listedBuckets?.includes(bucket) === false
        ? undefined
        : kindOf(row, request);
    if (kind === 'other') others.push(key);
    if (kind === undefined || kind === 'other') continue;
    const unit = listedBuckets ? key : bucket;
    const tally = tallies.get(unit) ?? { key, digest: '', count: 0 };
    const digest = hash('sha1', `${tally.digest} ${key} ${digestOf(row.cell)}`);
    tallies.set(unit, { ...tally, key, digest });
    if (kind === 'tombstone') continue;
    let { groups } = tally;
    for (const value of valuesOf(row, request))
      groups = { ...groups, [value]: (groups?.[value] ?? 0) + 1 };
    tallies.set(unit, { key, digest, count: tally.count + 1, groups });
    bytes += encodeCell(row.cell).siblings.length;
    expiresAtMs = Math.min(expiresAtMs, deletedAtMs(row.cell) ?? Infinity);
  }
  const stoppedAt = rows[limit - 1]?.ref.key;
  const isPartial = entries !== undefined && entries.length === maxEntries;
  const listedKeys =
    entries && entries.length <= countLimits.listedKeys
      ? entries.map(({ ref }) => ref.key)
      : undefined;
  return {
    tallies: [...tallies.values()],
    others,
    listedKeys,
    stoppedAt,
    isPartial,
    expiresAtMs,
    bytes,
  };
}

function rowsOfEntries(all: readonly MemoryRow[], request: CountRequest): readonly MemoryRow[] {
  const { terms = { ranges: [], doubtful: [] }, limit, maxEntries } = request;
  const inRange = (range: TermRange) => {
    const rows = all
      .flatMap((row) =>
        termsIn(row, [range]).map((term) => [positionOf(term, row.ref.key), row] as const),
      )
      .sort(([a], [b]) => compareKeys(a, b))
      .map(([, row]) => row);
    return range.isOneTerm
      ? rows.filter(({ ref }) => isWithin(ref.key, request)).slice(0, limit)
      : rows;
  };
  return [...terms.doubtful, ...terms.ranges].flatMap(inRange).slice(0, maxEntries);
}

const termsIn = ({ terms = [] }: MemoryRow, ranges: readonly TermRange[]) =>
  terms.filter((term) => ranges.some((range) => isWithin(term, range)));

function kindOf(row: MemoryRow, request: CountRequest) {
  const { terms, nowMs } = request;
  const { cell } = row;
  if (terms) {
    if (termsIn(row, terms.doubtful).length > 0) return 'other';
    const sizes = termsIn(row, terms.ranges).map((term) => Buffer.byteLength(term));
    if (sizes.length === 0) return undefined;
    const isLong =
      Math.max(...sizes) >= indexLimits.termBytes ||
      sizes.reduce((a, b) => a + b) > countLimits.groupedBytes;
    if (isLong && terms.ranges[0]?.groupAfter !== undefined) return 'other';
  }
  if (intentOf(cell) || forReading(cell).outcomes) return 'other';
  if ((deletedAtMs(cell) ?? Infinity) <= nowMs) return 'tombstone';
  return isSurelyLive(row, request) && (!terms || hasOnlyVisibleTerms(row, request))
    ? 'plain'
    : 'other';
}

function isSurelyLive({ cell }: MemoryRow, { needsDependencies }: CountRequest): boolean {
  const roots = cell.siblings.flatMap(({ parts }) => parts?.dots[0]?.join() ?? []);
  return (
    Buffer.byteLength(encodeCell(cell).siblings) <= countLimits.rowBytes &&
    new Set(roots).size <= 1 &&
    cell.siblings.every(
      ({ value, parts, dependencies, dependsOnQuorum, expiresAtMs = deletedAtMs(cell) }) =>
        value !== null &&
        expiresAtMs === deletedAtMs(cell) &&
        parts?.runs[0]?.[0] !== -1 &&
        !(needsDependencies && (dependencies?.length || dependsOnQuorum)),
    )
  );
}

function hasOnlyVisibleTerms({ cell, terms = [] }: MemoryRow, request: CountRequest): boolean {
  const { siblings } = cell;
  const { indexes = [], hasWords } = request.terms ?? {};
  const hasLongNumber = /(65(?!00[0-8])|44(?!99[1-9]))\d{4,}[.:]/.test(terms.join(' '));
  if (hasLongNumber && siblings.some((one) => countedPaths(one).length > 0)) return false;
  if (siblings.length === 1) return true;
  const isReplaced =
    siblings.length === 2 &&
    siblings[1] === registerOf(cell) &&
    siblings[0]?.replaces?.[0] === siblings[1]?.writeId;
  if (request.merges && (ballotOf(cell) === 0 || isReplaced)) return true;
  if (hasWords) return false;
  return (
    terms.filter((term) => indexes.includes(term.split(/[:!]/, 1)[0] ?? '')).length ===
    indexes.length
  );
}

function valuesOf(row: MemoryRow, { terms }: CountRequest): ReadonlySet<string> {
  const ends: Record<string, string> = { 7: '\u0002', 6: '.', 4: ':' };
  const grouped = terms?.ranges.filter(({ groupAfter }) => groupAfter !== undefined) ?? [];
  const rests = grouped.flatMap((range) =>
    termsIn(row, [range]).map((term) => term.slice(range.groupAfter?.length)),
  );
  return new Set(
    rests.map((rest) => rest.slice(0, rest.indexOf(ends[rest.charAt(0)] ?? rest.charAt(0)) + 1)),
  );
}
