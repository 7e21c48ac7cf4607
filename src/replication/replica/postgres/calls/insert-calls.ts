import { ballotOf, intentOf } from '../../../causality/cell.ts';
import { digestOf, encodeCell } from '../../../causality/cell-codec.ts';
import { deletedAtMs } from '../../../causality/deleted-at.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import { DeadlinePassedError, type SwapRequest, type SwapResult } from '../../replica.ts';
import type { CallKind } from '../batching/call-kind.ts';
import { DuplicateRowError } from '../connection/errors.ts';
import { insertCells, insertIndexedCells, lateMark } from '../statements/insert-statement.ts';
import { explainNotApplied } from './accept-calls.ts';
import {
  addressColumns,
  cellWriteDefaults,
  oldestEpochOf,
  serverTimeMs,
  effectDeadline,
  tokenColumn,
  type SwapCall,
} from './cell-calls.ts';
import { termValues } from './terms.ts';

/**
 * Reports whether the swap can use `insertKind`. A write with an idempotency record has just read its key, so the key is
 * probably new. Other swaps often expect no row only because they have not looked.
 */
export function isPlainInsert(request: SwapRequest): boolean {
  const { expected, next, acceptedBy, promises, retires, emptied } = request;
  if (expected !== 0n || !next.outcomes || retires || emptied) return false;
  return ballotOf(next) === 0 && !intentOf(next) && acceptedBy === undefined && !promises;
}

/** A reply of undefined means that nothing was written, and that the caller must fall back to an ordinary swap. */
export function insertKind(
  clock: Clock,
  isIndexed = false,
): CallKind<SwapCall, SwapResult | undefined> {
  return {
    name: 'insert',
    statement: isIndexed ? insertIndexedCells : insertCells,
    ...cellWriteDefaults,
    clockColumn: 1,
    xidColumn: 2,
    values: (calls, connection) => {
      const texts = calls.map(({ next }) => encodeCell(next));
      const offsetMs = serverTimeMs(0, { connection, clock });
      return [
        ...addressColumns(calls),
        calls.map((call) => effectDeadline(call) + offsetMs),
        texts.map(({ siblings }) => siblings),
        texts.map(({ context }) => context),
        texts.map(({ outcomes }) => outcomes),
        calls.map(({ next }) => digestOf(next)),
        calls.map(({ stamp }) => stamp),
        tokenColumn(calls),
        calls.map(({ next }) => deletedAtMs(next) ?? null),
        ...(isIndexed ? termValues(calls) : []),
        oldestEpochOf(calls),
        [...new Set(calls.flatMap(({ request }) => request.mintedBy ?? []))],
      ];
    },
    replies: ([row], calls) =>
      calls.map(({ request }, index) => {
        if (!row) return undefined;
        const found = (row[0] as Record<number, string | null> | null)?.[index + 1];
        if (found === undefined) return { status: 'swapped' };
        return found === lateMark ? new DeadlinePassedError() : explainNotApplied(found, request);
      }),
  };
}

/** Only an ordinary swap tolerates an index entry without its cell, as a manual `truncate cells` leaves it. */
export function ignoreStrayEntry(error: unknown): undefined {
  if (error instanceof DuplicateRowError) return undefined;
  throw error;
}
