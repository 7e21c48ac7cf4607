import { decodeCell, digestOf } from '../../../causality/cell-codec.ts';
import { deletedAtMs } from '../../../causality/deleted-at.ts';
import { encodeOutcomes } from '../../../causality/outcomes.ts';
import { tokenOf } from '../../../placement/token.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import { fullRing, type BucketDigest } from '../../buckets.ts';
import type {
  BucketRequest,
  Tombstone,
  TombstoneRequest,
  KeyDigestPage,
  KeyRequest,
  KeyspaceSummary,
  RecordTrim,
  RepairClaim,
  RepairProgress,
  SummaryRequest,
} from '../../digest-source.ts';
import { refName } from '../../cell-ref.ts';
import { alone, byPosition, type CallKind } from '../batching/call-kind.ts';
import {
  addressColumns,
  epochOf,
  keyOf,
  oldestEpochOf,
  rejectionOf,
  serverDeadlineMs,
  type CellCall,
} from './cell-calls.ts';
import type { Row } from '../connection/connection.ts';
import {
  bucketDigests,
  bucketingValues,
  fillTokens,
  keyDigests,
  rowsWithoutToken,
  scopeValues,
  summarizeKeyspaces,
} from '../statements/digest-statements.ts';
import {
  claimRepair,
  collectCells,
  listTombstones,
  reportRepair,
  trimRecords,
} from '../statements/tombstone-statements.ts';

export function bucketsKind(
  request: BucketRequest,
): CallKind<undefined, ReadonlyMap<number, BucketDigest>> {
  const { tokens, bucketing, recordsUpToUs } = request;
  const isFullRing = tokens.from === fullRing.from && tokens.to === fullRing.to;
  const bounds = isFullRing ? [] : [tokens.from, tokens.to];
  return alone({
    name: 'bucket_digests',
    statement: bucketDigests(request, isFullRing),
    values: [...scopeValues(request), ...bucketingValues(bucketing), recordsUpToUs, ...bounds],
    reply: (rows) =>
      new Map(
        rows.map(([bucket, count, digest, trimmable]) => [
          Number(bucket),
          {
            digest: BigInt(digest as string),
            count: count as number,
            ...(trimmable !== null && { trimmable: trimmable as number[] }),
          },
        ]),
      ),
  });
}

export function keysKind(request: KeyRequest): CallKind<undefined, KeyDigestPage> {
  const { tokens, after, limit } = request;
  return alone({
    name: 'key_digests',
    statement: keyDigests(request, after !== undefined),
    values: [
      ...scopeValues(request),
      tokens.map(({ from }) => from),
      tokens.map(({ to }) => to),
      limit,
      ...(after === undefined ? [] : [tokenOf(after), after]),
    ],
    reply: (rows) => ({
      keys: rows.map(([key, digest]) => ({
        key: key as string,
        digest: BigInt(digest as string),
      })),
      exhausted: rows.length < limit,
    }),
  });
}

export function summariesKind(
  request: SummaryRequest,
): CallKind<undefined, readonly KeyspaceSummary[]> {
  const { after, limit, maxRows, recordsUpToUs } = request;
  return alone({
    name: 'summarize_keyspaces',
    statement: summarizeKeyspaces,
    values: [after?.tenant ?? '', after?.storageName ?? '', limit, maxRows, recordsUpToUs],
    reply: (rows) =>
      rows.map(([tenant, storageName, digest, count, deadSince, isTrimmable, emptyFor]) => ({
        tenant: tenant as string,
        storageName: storageName as string,
        digest: (digest as string | null) ?? undefined,
        rows: count as number,
        deadSinceMs: deadSince === null ? undefined : Number(deadSince),
        ...(isTrimmable === true && { isTrimmable }),
        ...(emptyFor !== null && { emptyForMs: Number(emptyFor) }),
      })),
  });
}

export function tombstonesKind(
  request: TombstoneRequest,
): CallKind<undefined, readonly Tombstone[]> {
  const { tenant, storageName, beforeMs, limit, after } = request;
  const bound = after === undefined ? [] : [after.deadSinceMs, after.key];
  return alone({
    name: 'gone_keys',
    statement: listTombstones(after !== undefined),
    values: [tenant, storageName, Math.floor(beforeMs), limit, ...bound],
    reply: (rows) =>
      rows.map(([key, deadSince]) => ({ key: key as string, deadSinceMs: Number(deadSince) })),
  });
}

export function claimKind(claim: RepairClaim): CallKind<undefined, number | undefined> {
  const { tenant, storageName, owner, partitions, leaseMs, everyMs } = claim;
  return alone({
    name: 'claim_repair',
    statement: claimRepair,
    writes: true,
    values: [tenant, storageName, owner, partitions, leaseMs, everyMs],
    reply: ([row]) => (row ? Number(row[0]) : undefined),
  });
}

export function reportKind(progress: RepairProgress): CallKind<undefined, boolean> {
  const { tenant, storageName, owner, reached, leaseMs } = progress;
  const { compared, different, repaired, bytes, failed } = progress;
  return alone({
    name: 'note_repair',
    statement: reportRepair,
    writes: true,
    values: [
      ...[tenant, storageName, owner, reached, leaseMs],
      ...[compared, different, repaired, Math.round(bytes), failed],
    ],
    reply: (rows) => rows.length > 0,
  });
}

/** Reads rows that an earlier version wrote without a token, and returns the parameters for `fillKind`. */
export function withoutTokenKind(
  limit: number,
): CallKind<undefined, readonly (readonly unknown[])[]> {
  return alone({
    name: 'without_token',
    statement: rowsWithoutToken,
    values: [limit],
    reply: (unsorted) => {
      // Sort as batches do, so that rows are locked in the same order.
      const rows = unsorted.toSorted((a, b) => (refNameOfRow(a) < refNameOfRow(b) ? -1 : 1));
      const column = (read: (row: Row) => unknown): readonly unknown[] => rows.map(read);
      return [
        ...[0, 1, 2].map((index) => column((row) => row[index])),
        column((row) => tokenOf(row[2] as string)),
        column(
          (row) =>
            deletedAtMs(decodeCell({ siblings: row[3] as string, context: row[4] as string })) ??
            null,
        ),
        column((row) => row[5]),
      ];
    },
  });
}

function refNameOfRow([tenant, storageName, key]: Row): string {
  return refName({ tenant: String(tenant), storageName: String(storageName), key: String(key) });
}

export function fillKind(columns: readonly (readonly unknown[])[]): CallKind<undefined, number> {
  return alone({
    name: 'fill_tokens',
    statement: fillTokens,
    writes: true,
    values: columns,
    reply: ([row]) => Number(row?.[0] ?? 0),
  });
}

export interface CollectCall extends CellCall {
  readonly expected: bigint;
  readonly isHandedOver: boolean;
}

/** The reply is null if the call was postponed. See `postponedCalls`. */
export function collectKind(clock: Clock): CallKind<CollectCall, boolean | null> {
  return {
    name: 'collect',
    statement: collectCells,
    writes: true,
    locksRow: true,
    xidColumn: 3,
    keyOf,
    epochOf,
    values: (calls, connection) => [
      ...addressColumns(calls),
      calls.map(({ expected }) => expected),
      calls.map((call) => serverDeadlineMs(call, { connection, clock })),
      calls.map(({ isHandedOver }) => isHandedOver),
      oldestEpochOf(calls),
    ],
    replies: byPosition((row) => rejectionOf(row) ?? (row?.[1] as boolean | null)),
  };
}

export function trimKind(clock: Clock): CallKind<CellCall & RecordTrim, boolean> {
  return {
    name: 'trim_records',
    statement: trimRecords,
    writes: true,
    locksRow: true,
    xidColumn: 3,
    keyOf,
    epochOf,
    values: (calls, connection) => [
      ...addressColumns(calls),
      calls.map(({ expected }) => expected),
      calls.map((call) => serverDeadlineMs(call, { connection, clock })),
      calls.map(({ next }) => encodeOutcomes(next.outcomes)),
      calls.map(({ next }) => digestOf(next)),
      oldestEpochOf(calls),
    ],
    replies: byPosition((row) => rejectionOf(row) ?? row?.[1] === true),
  };
}
