import type { Clock } from '../../../../base/runtime/clock.ts';
import type { EmptyRowPage, EmptyRowRequest, EmptyRowVerdict } from '../../empty-row-store.ts';
import { alone, byPosition, type CallKind } from '../batching/call-kind.ts';
import { listEmptyRows, reapEmptyRows } from '../statements/empty-row-statements.ts';
import {
  addressColumns,
  epochOf,
  keyOf,
  oldestEpochOf,
  rejectionOf,
  serverDeadlineMs,
  type CellCall,
} from './cell-calls.ts';

export function emptyRowsKind(request: EmptyRowRequest): CallKind<undefined, EmptyRowPage> {
  const { tenant, storageName, minAgeMs, after = '', limit } = request;
  return alone({
    name: 'empty_rows',
    statement: listEmptyRows,
    values: [tenant, storageName, minAgeMs, after, limit],
    reply: (rows) => ({
      rows: rows
        .filter(([, , isOld]) => isOld === true)
        .map(([key, promised]) => ({ key: key as string, promised: Number(promised) })),
      next: rows[0]?.[3] === limit ? (rows.at(-1)?.[0] as string) : undefined,
    }),
  });
}

export function reapEmptyRowKind(clock: Clock): CallKind<CellCall & EmptyRowVerdict, boolean> {
  return {
    name: 'reap_empty_row',
    statement: reapEmptyRows,
    writes: true,
    locksRow: true,
    xidColumn: 3,
    keyOf,
    epochOf,
    values: (calls, connection) => [
      ...addressColumns(calls),
      calls.map(({ promised }) => promised),
      calls.map(({ minAgeMs }) => minAgeMs),
      calls.map(({ isNeeded }) => isNeeded),
      calls.map((call) => serverDeadlineMs(call, { connection, clock })),
      oldestEpochOf(calls),
    ],
    replies: byPosition((row) => rejectionOf(row) ?? row?.[1] === true),
  };
}
