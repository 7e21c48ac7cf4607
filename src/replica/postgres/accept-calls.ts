import { ballotOf } from '../../causality/cell.ts';
import { digestOf, encodeCell } from '../../causality/cell-codec.ts';
import { goneAt } from '../../causality/gone.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { StoredCell, SwapRequest, SwapResult } from '../replica.ts';
import { charsOf } from '../traffic.ts';
import type { CallKind } from './batching/call-kind.ts';
import {
  actsUntil,
  addressColumns,
  carrying,
  longChars,
  notSwapped,
  oldestOf,
  serverTimeMs,
  type SwapCall,
} from './calls.ts';
import type { Row } from './connection.ts';
import { cellIn } from './rows.ts';
import { acceptCells, acceptOneCell } from './statements/accept-statement.ts';

/** Undefined: nothing was written, and an ordinary swap must follow. */
type Reply = SwapResult | undefined;

const swapped: Reply = { status: 'swapped' };

/** An accept has just read its row, or written it. What other swaps expect is often a guess. */
export function isPlainAccept(request: SwapRequest): boolean {
  const { acceptedBy, mintedBy, expected, stamp, retires, next } = request;
  const isAccept = acceptedBy !== undefined && mintedBy === undefined && expected !== 0n;
  return isAccept && !stamp && !retires && charsOf(next) < longChars;
}

/** Swaps that `isPlainAccept` is true of, by a cheaper statement. */
export function acceptKind(clock: Clock): CallKind<SwapCall, Reply> {
  return {
    name: 'swap',
    statement: acceptCells,
    single: acceptOneCell,
    ...carrying,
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
        calls.map(({ next }) => goneAt(next) ?? null),
        calls.map(({ next }) => ballotOf(next)),
        calls.map(({ request }) => request.promises ?? 0),
        calls.map(({ request }) => request.expected),
        oldestOf(calls),
        askedOf(calls),
        serverTimeMs(Math.min(...calls.map(actsUntil)), { connection, clock }),
      ];
    },
    replies,
  };
}

/** The incarnation that all of the calls are for; where they differ, one that no replica has. */
function askedOf(calls: readonly SwapCall[]): string {
  const by = calls[0]?.request.acceptedBy ?? '';
  return calls.every(({ request }) => request.acceptedBy === by) ? by : '';
}

function replies([row]: readonly Row[], calls: readonly SwapCall[]): readonly Reply[] {
  const [taken = [], others] = (row ?? []) as [number[]?, (Record<number, string | null> | null)?];
  const answers = calls.map(({ request }, at) => notTaken(others?.[at + 1], request));
  for (const position of taken) answers[position - 1] = swapped;
  return answers;
}

/** Where the row is the expected one and has promised no more, it was locked: an ordinary swap waits for it. */
function notTaken(text: string | null | undefined, request: SwapRequest): Reply {
  if (text === null || text === undefined) return undefined;
  const result = notSwapped(cellIn(text) as StoredCell, request);
  return result.status === 'mismatch' && result.current.digest === request.expected
    ? undefined
    : result;
}
