import { ballotOf } from '../../../causality/cell.ts';
import { digestOf, encodeCell } from '../../../causality/cell-codec.ts';
import { deletedAtMs } from '../../../causality/deleted-at.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import type { StoredCell, SwapRequest, SwapResult } from '../../replica.ts';
import { charsOf } from '../../guard/traffic.ts';
import type { CallKind } from '../batching/call-kind.ts';
import {
  effectDeadline,
  addressColumns,
  cellWriteDefaults,
  deltaThresholdChars,
  explainFailedSwap,
  isLockSwap,
  oldestEpochOf,
  serverTimeMs,
  type SwapCall,
} from './cell-calls.ts';
import type { Row } from '../connection/connection.ts';
import { encodeIntent } from './intent-calls.ts';
import { parseCell } from './rows.ts';
import * as sql from '../statements/accept-statement.ts';
import { termValues } from './terms.ts';

/** Undefined means that nothing was written and the caller must fall back to an ordinary swap. */
type Reply = SwapResult | undefined;

const swapped: Reply = { status: 'swapped' };

/**
 * Reports whether the swap can use `acceptKind`. An accept has just read or written its row, so `expected` is usually
 * right; other swaps often guess.
 */
export function isPlainAccept(request: SwapRequest): boolean {
  const { acceptedBy, mintedBy, expected, stamp, retires, next } = request;
  const isAccept = acceptedBy !== undefined && mintedBy === undefined && expected !== 0n;
  return isAccept && !stamp && !retires && charsOf(next) < deltaThresholdChars;
}

/** Handles swaps that satisfy `isPlainAccept`, with a cheaper statement. */
export function acceptKind(clock: Clock, isIndexed = false): CallKind<SwapCall, Reply> {
  return {
    name: 'swap',
    statement: isIndexed ? sql.acceptIndexedCells : sql.acceptCells,
    single: isIndexed ? sql.acceptOneIndexedCell : sql.acceptOneCell,
    ...cellWriteDefaults,
    clockColumn: 2,
    xidColumn: 3,
    values: (calls, connection) => {
      const texts = calls.map(({ next }) => encodeCell(next));
      return [
        ...addressColumns(calls),
        texts.map(({ siblings }) => siblings),
        texts.map(({ context }) => context),
        texts.map(({ outcomes }) => outcomes),
        calls.map(({ next }) => digestOf(next)),
        calls.map(({ next }) => deletedAtMs(next) ?? null),
        calls.map(({ next }) => ballotOf(next)),
        calls.map(({ request }) => request.promises ?? 0),
        calls.map(({ request }) => request.expected),
        calls.map(({ next }) => encodeIntent(next)),
        calls.map(isLockSwap),
        ...(isIndexed ? termValues(calls) : []),
        oldestEpochOf(calls),
        commonIncarnation(calls),
        serverTimeMs(Math.min(...calls.map(effectDeadline)), { connection, clock }),
      ];
    },
    replies,
  };
}

/** Returns the incarnation that every call expects, or '' (which matches no replica) if they differ. */
function commonIncarnation(calls: readonly SwapCall[]): string {
  const incarnation = calls[0]?.request.acceptedBy ?? '';
  return calls.every(({ request }) => request.acceptedBy === incarnation) ? incarnation : '';
}

function replies([row]: readonly Row[], calls: readonly SwapCall[]): readonly Reply[] {
  const [applied = [], others] = (row ?? []) as [
    number[]?,
    (Record<number, string | null> | null)?,
  ];
  const results = calls.map(({ request }, index) =>
    explainNotApplied(others?.[index + 1], request),
  );
  for (const position of applied) results[position - 1] = swapped;
  return results;
}

/**
 * If the row matches and has no higher promise, it is locked or empty, or the terms are stale or remove too many
 * entries. An ordinary swap decides.
 */
export function explainNotApplied(text: string | null | undefined, request: SwapRequest): Reply {
  if (text === null || text === undefined) return undefined;
  const result = explainFailedSwap(parseCell(text) as StoredCell, request);
  return result.status === 'mismatch' && result.current.digest === request.expected
    ? undefined
    : result;
}
