import { ballotOf, emptyCell, registerOf } from '../../../src/replication/causality/cell.ts';
import { digestOf, storedBytes } from '../../../src/replication/causality/cell-codec.ts';
import { deletedAtMs } from '../../../src/replication/causality/deleted-at.ts';
import { withoutRecordsUpTo } from '../../../src/replication/causality/record-retention.ts';
import { compareKeys } from '../../../src/replication/placement/key-order.ts';
import { RING_SIZE, tokenOf } from '../../../src/replication/placement/token.ts';
import {
  bucketOf,
  emptyBucket,
  withRow,
  type BucketDigest,
  type TokenRange,
} from '../../../src/replication/replica/buckets.ts';
import type {
  BucketRequest,
  CollectOptions,
  DigestScope,
  Tombstone,
  TombstoneRequest,
  KeyDigestPage,
  KeyRequest,
  RepairClaim,
  RepairProgress,
  KeyspaceSummary,
  SummaryRequest,
} from '../../../src/replication/replica/digest-source.ts';
import { refName, type CellRef } from '../../../src/replication/replica/cell-ref.ts';
import type { RowSample, SampleRequest } from '../../../src/replication/replica/size-sampler.ts';
import { emptyForMs } from './memory-empty-rows.ts';
import type { MemoryRow } from './memory-rows.ts';

/** Implements `DigestSource.bucketDigests`. */
export function computeBucketDigests(
  rows: Iterable<MemoryRow>,
  request: BucketRequest,
): ReadonlyMap<number, BucketDigest> {
  const buckets = new Map<number, BucketDigest>();
  for (const row of rows) {
    const { ref, cell } = row;
    if (!isInScope(row, request) || !isInRanges([request.tokens], ref.key)) continue;
    const bucket = bucketOf(request.bucketing, ref.key);
    const before = buckets.get(bucket) ?? emptyBucket;
    const due = isTrimmable(row, request.recordsUpToUs) && {
      trimmable: [...(before.trimmable ?? []), tokenOf(ref.key)],
    };
    buckets.set(bucket, { ...before, ...withRow(before, ref.key, digestOf(cell)), ...due });
  }
  return buckets;
}

function isTrimmable({ cell }: MemoryRow, upToUs: number | undefined): boolean {
  return upToUs !== undefined && withoutRecordsUpTo(cell, upToUs) !== cell;
}

/** Implements `DigestSource.keyDigests`. */
export function listKeyDigests(rows: Iterable<MemoryRow>, request: KeyRequest): KeyDigestPage {
  const { tokens, after, limit, onlyUnmarked } = request;
  const keys = [...rows]
    .filter(({ cell }) => !onlyUnmarked || (ballotOf(cell) > 0 && !registerOf(cell)?.isChosen))
    .filter((row) => isInScope(row, request) && isInRanges(tokens, row.ref.key))
    .map(({ ref, cell }) => ({ key: ref.key, digest: digestOf(cell) }))
    .filter(({ key }) => after === undefined || compareByToken(key, after) > 0)
    .sort((a, b) => compareByToken(a.key, b.key))
    .slice(0, limit);
  return { keys, exhausted: keys.length < limit };
}

/** Implements `SizeSampler.sampleSizes`. */
export function sampleRows(
  all: Iterable<MemoryRow>,
  requests: readonly SampleRequest[],
): readonly RowSample[] {
  const byKeyspace = Map.groupBy(all, ({ ref }) => `${ref.tenant}\0${ref.storageName}`);
  return requests.map(({ tenant, storageName, start, limit, listsKeys }) => {
    const sorted = (byKeyspace.get(`${tenant}\0${storageName}`) ?? [])
      .map(({ ref, cell }) => ({ key: ref.key, distance: (tokenOf(ref.key) - start) >>> 0, cell }))
      .sort((a, b) => a.distance - b.distance);
    const rows = sorted
      .slice(0, limit)
      .filter(({ cell }) => cell.context.size > 0)
      .map(({ key, cell }) => [key, Buffer.byteLength(key) + storedBytes(cell)] as const);
    return {
      span: sorted[limit]?.distance ?? RING_SIZE,
      count: rows.length,
      bytes: rows.reduce((sum, [, bytes]) => sum + bytes, 0),
      rows: listsKeys ? rows : [],
    };
  });
}

/** Implements `DigestSource.summarizeKeyspaces`. */
export function summarizeRows(
  rows: Iterable<MemoryRow>,
  { after, limit, maxRows, recordsUpToUs }: SummaryRequest,
  nowMs: number,
): readonly KeyspaceSummary[] {
  const nameOf = ({ tenant, storageName }: Omit<CellRef, 'key'>) => `${tenant}\0${storageName}`;
  return [...Map.groupBy(rows, ({ ref }) => nameOf(ref))]
    .filter(([name]) => !after || compareKeys(name, nameOf(after)) > 0)
    .sort(([a], [b]) => compareKeys(a, b))
    .slice(0, limit)
    .map(([, held]) => {
      const { tenant, storageName } = held[0]!.ref;
      const present = held.filter(({ cell }) => cell.context.size > 0);
      const digests = present.map(({ ref, cell }) => `${ref.key}\0${digestOf(cell)}`).sort();
      const ends = present.flatMap(({ cell }) => deletedAtMs(cell) ?? []);
      const deadSinceMs = ends.length > 0 ? Math.min(...ends) : undefined;
      const digest = held.length > maxRows ? undefined : digests.join('\0');
      const due = held.some((row) => isTrimmable(row, recordsUpToUs)) && {
        isTrimmable: true as const,
      };
      const oldest = held.reduce((max, row) => Math.max(max, emptyForMs(row, nowMs)), -Infinity);
      const empty = oldest > -Infinity && { emptyForMs: oldest };
      return { tenant, storageName, digest, rows: present.length, deadSinceMs, ...due, ...empty };
    });
}

/** Implements `TombstoneStore.listTombstones`. */
export function findTombstones(
  rows: Iterable<MemoryRow>,
  request: TombstoneRequest,
): readonly Tombstone[] {
  const { tenant, storageName, beforeMs, after, limit } = request;
  const order = (a: Tombstone, b: Tombstone): number =>
    a.deadSinceMs - b.deadSinceMs || compareKeys(a.key, b.key);
  return [...rows]
    .filter(({ ref }) => ref.tenant === tenant && ref.storageName === storageName)
    .map(({ ref, cell }) => ({ key: ref.key, deadSinceMs: deletedAtMs(cell) ?? Infinity }))
    .filter(
      (tombstone) => tombstone.deadSinceMs <= beforeMs && (!after || order(tombstone, after) > 0),
    )
    .sort(order)
    .slice(0, limit);
}

/** Implements `TombstoneStore.collect`. */
export function purgeRow(
  rows: Map<string, MemoryRow>,
  ref: CellRef,
  expected: bigint,
  { isHandedOver, nowMs }: CollectOptions & { nowMs: number },
): boolean {
  const row = rows.get(refName(ref));
  if (!row || digestOf(row.cell) !== expected) return false;
  const promised = Math.max(row.promised, ballotOf(row.cell));
  const emptied = (row.emptied ?? 0) + (isHandedOver ? 1 : 0);
  if (promised === 0 && emptied === 0) rows.delete(refName(ref));
  else
    rows.set(refName(ref), {
      ref,
      cell: emptyCell,
      stamp: '',
      promised,
      emptied,
      emptySinceMs: nowMs,
    });
  return true;
}

function isInScope({ ref, cell }: MemoryRow, scope: DigestScope): boolean {
  const { keys, modulo } = scope;
  if (ref.tenant !== scope.tenant || ref.storageName !== scope.storageName) return false;
  if (cell.context.size === 0) return false;
  if (keys?.from !== undefined && compareKeys(ref.key, keys.from) < 0) return false;
  if (keys?.to !== undefined && compareKeys(ref.key, keys.to) >= 0) return false;
  return !modulo || tokenOf(ref.key) % modulo.divisor === modulo.remainder;
}

function isInRanges(ranges: readonly TokenRange[], key: string): boolean {
  const token = tokenOf(key);
  return ranges.some(({ from, to }) => token >= from && token < to);
}

function compareByToken(a: string, b: string): number {
  return tokenOf(a) - tokenOf(b) || compareKeys(a, b);
}

interface Pass {
  readonly owner: string;
  readonly untilMs: number;
  readonly finishedMs: number;
  readonly reached: number;
  readonly partitions: number;
}

/** In-memory equivalent of the `repairs` table. */
export class MemoryRepairLeases {
  readonly #passes = new Map<string, Pass>();

  claim(claim: RepairClaim, nowMs: number): number | undefined {
    const name = `${claim.tenant}\0${claim.storageName}`;
    const { owner, partitions } = claim;
    const before = this.#passes.get(name);
    const isUnfinished = before !== undefined && before.reached < before.partitions;
    if (before) {
      const isFree = before.untilMs < nowMs || before.owner === owner;
      const isDue = isUnfinished || before.finishedMs < nowMs - claim.everyMs;
      if (!isFree || !isDue) return undefined;
    }
    const reached = isUnfinished && before.partitions === partitions ? before.reached : 0;
    const untilMs = nowMs + claim.leaseMs;
    const finishedMs = before?.finishedMs ?? -Infinity;
    this.#passes.set(name, { owner, untilMs, finishedMs, reached, partitions });
    return reached;
  }

  report(report: RepairProgress, nowMs: number): boolean {
    const name = `${report.tenant}\0${report.storageName}`;
    const pass = this.#passes.get(name);
    if (pass?.owner !== report.owner) return false;
    const isFinished = report.reached >= pass.partitions;
    this.#passes.set(name, {
      ...pass,
      reached: report.reached,
      untilMs: isFinished ? nowMs : nowMs + report.leaseMs,
      finishedMs: isFinished ? nowMs : pass.finishedMs,
    });
    return true;
  }
}
