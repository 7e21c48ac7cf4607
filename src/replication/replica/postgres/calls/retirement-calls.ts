import type { Clock } from '../../../../base/runtime/clock.ts';
import type { DeadCell, DeadCellRequest } from '../../retirement.ts';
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
import { listDeadCells, retireCells } from '../statements/retirement-statements.ts';

export function deadCellsKind({
  byMs,
  after,
  limit,
}: DeadCellRequest): CallKind<undefined, readonly DeadCell[]> {
  const cursor = after && [after.ref.tenant, after.ref.storageName, after.ref.key];
  return alone({
    name: 'ended_cells',
    statement: listDeadCells(after !== undefined),
    values: [Math.floor(byMs), limit, ...(cursor ? [after.deadSinceMs, ...cursor] : [])],
    reply: (rows) =>
      rows.map(([tenant, storageName, key, digest, deadSince, hasExpired]) => ({
        ref: { tenant: tenant as string, storageName: storageName as string, key: key as string },
        digest: BigInt(digest as string),
        deadSinceMs: Number(deadSince),
        hasExpired: hasExpired === true,
      })),
  });
}

export interface RetireCall extends CellCall {
  readonly dead: DeadCell;
}

/** The reply is null if the call was postponed. See `postponedCalls`. */
export function retireKind(clock: Clock): CallKind<RetireCall, boolean | null> {
  return {
    name: 'retire',
    statement: retireCells,
    writes: true,
    locksRow: true,
    xidColumn: 3,
    keyOf,
    epochOf,
    values: (calls, connection) => [
      ...addressColumns(calls),
      calls.map(({ dead }) => dead.digest),
      calls.map((call) => serverDeadlineMs(call, { connection, clock })),
      calls.map(({ dead }) => dead.hasExpired),
      oldestEpochOf(calls),
    ],
    replies: byPosition(
      (row) =>
        (row?.[2] === false ? rejectionOf(row) : undefined) ??
        (row ? (row[1] as boolean | null) : false),
    ),
  };
}
