import { ballotOf } from '../../../causality/cell.ts';
import {
  digestOf,
  encodeCell,
  encodeAppended,
  type CellText,
} from '../../../causality/cell-codec.ts';
import { encodeOutcomes } from '../../../causality/outcomes.ts';
import type { Cell } from '../../../causality/cell.ts';
import { deletedAtMs } from '../../../causality/deleted-at.ts';
import { tokenOf } from '../../../placement/token.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import { lostRecords } from '../../../causality/lost-records.ts';
import { isLockChange } from '../../../transactions/lock-changes.ts';
import { refName } from '../../cell-ref.ts';
import type { CellTerms } from '../../index-store.ts';
import {
  ReplicaError,
  DeadlinePassedError,
  StaleIndexesError,
  type CellRef,
  type KeepResult,
  type StoredCell,
  type SwapRequest,
  type SwapResult,
} from '../../replica.ts';
import { oldestEpoch } from '../../topology-fence.ts';
import { charsOf } from '../../guard/traffic.ts';
import { alone, byPosition, costOfChars, type CallKind } from '../batching/call-kind.ts';
import type { Connection, Row } from '../connection/connection.ts';
import { encodeIntent } from './intent-calls.ts';
import { parseStoredCell } from './rows.ts';
import { ping, type Statement } from '../statements/statements.ts';
import * as writes from '../statements/write-statements.ts';
import { charsOfTerms, termValues } from './terms.ts';

/**
 * A call on one cell. Deadlines are on the gateway's monotonic clock, and are converted to server time when the batch
 * is sent.
 */
export interface CellCall {
  readonly ref: CellRef;
  readonly deadlineMs: number;
  readonly applyByMs?: number | undefined;
}
export interface WriteCall extends CellCall {
  readonly next: Cell;
  readonly stamp: string;
  readonly terms?: CellTerms | undefined;
  readonly request?: SwapRequest;
  /** Set if the call was postponed. */
  readonly removedBytes?: number;
}
export interface SwapCall extends WriteCall {
  readonly request: SwapRequest;
}

/** The reply to a write that changed nothing, because it removes too many index entries to share its statement. */
export interface Postponed {
  /** How much shorter its terms are than the stored ones. */
  readonly removedBytes: number;
}

export const keyOf = ({ ref }: CellCall): string => refName(ref);
export const epochOf = ({ ref }: CellCall): number | undefined => ref.epoch;

/** A cell with this many characters is sent alone, so that it does not delay other calls. */
const soloStatementChars = 1_000_000;
/** For a stored cell with this many characters, a swap sends only the appended versions. */
export const deltaThresholdChars = 100_000;

/** This many terms count as another row of a batch, which bounds the index entries that one statement writes. */
const termsPerRow = 16;
/** So do this many characters, which bounds the time that encoding a statement takes. */
const charsPerRow = 16_384;
/** A new term counts as several if it is longer than this, because `removesTooMuch` lets it replace several. */
const charsPerNewTerm = 64;
const bytesPerRemovedTerm = 16;

function rowsOf({ next, terms, removedBytes = 0 }: WriteCall): number {
  const chars = charsOf(next);
  if (chars >= soloStatementChars) return Infinity;
  const added = Math.max(terms?.terms.length ?? 0, charsOfTerms(terms) / charsPerNewTerm);
  const removed = removedBytes / bytesPerRemovedTerm;
  return 1 + Math.floor((added + removed) / termsPerRow + chars / charsPerRow);
}

export const cellWriteDefaults = {
  writes: true,
  locksRow: true,
  isLogged: true,
  keyOf,
  epochOf,
  sizeOf: ({ next, terms, removedBytes = 0 }: WriteCall) =>
    costOfChars(charsOf(next) + charsOfTerms(terms) + removedBytes),
  rowsOf,
  isLarge: ({ next }: WriteCall) => charsOf(next) >= deltaThresholdChars,
  sendByMs: effectDeadline,
} as const;

export function callKinds(clock: Clock) {
  return {
    swap: swapKind(clock, false),
    indexedSwap: swapKind(clock, true),
    keepNewest: keepNewestKind(clock, false),
    indexedKeepNewest: keepNewestKind(clock, true),
    shrinkingSwap: shrinkingKind(swapKind(clock, true), writes.swapShrinkingCells),
    shrinkingKeepNewest: shrinkingKind(
      keepNewestKind(clock, true),
      writes.keepNewestShrinkingCells,
    ),
  };
}

/** Sends postponed calls apart from other writes, with a statement that postpones none. */
function shrinkingKind<Call, Reply>(
  kind: CallKind<Call, Reply | Postponed>,
  statement: Statement,
): CallKind<Call, Reply> {
  return { ...(kind as CallKind<Call, Reply>), name: 'shrink', statement, isLarge: () => true };
}

export function isPostponed(reply: object): reply is Postponed {
  return 'removedBytes' in reply;
}

function toPostponed(removedBytes: unknown): Postponed | undefined {
  return typeof removedBytes === 'number' ? { removedBytes } : undefined;
}

function swapKind(clock: Clock, isIndexed: boolean): CallKind<SwapCall, SwapResult | Postponed> {
  return {
    name: 'swap',
    statement: isIndexed ? writes.swapIndexedCells : writes.swapCells,
    ...cellWriteDefaults,
    clockColumn: 10,
    xidColumn: 11,
    values: (calls, connection) => [
      ...cellColumns(calls, { connection, clock }),
      calls.map(({ next }) => ballotOf(next)),
      calls.map(({ next }) => encodeOutcomes(next.outcomes)),
      calls.map(({ request }) => request.mintedBy ?? request.acceptedBy ?? ''),
      calls.map(({ request }) => request.expected),
      calls.map(({ request }) => request.acceptedBy !== undefined),
      calls.map(expectedEmptied),
      calls.map(({ request }) => request.promises ?? 0),
      calls.map(({ request }) => request.retires === true),
      calls.map(({ next }) => encodeIntent(next)),
      calls.map(isLockSwap),
      ...(isIndexed ? termValues(calls) : []),
      oldestEpochOf(calls),
      lostRecordsColumn(calls),
    ],
    cells: { nameOf: keyOf },
    replies: byPosition(swapReply),
  };
}

function keepNewestKind(
  clock: Clock,
  isIndexed: boolean,
): CallKind<WriteCall, KeepResult | Postponed> {
  return {
    name: 'keep_newest',
    statement: isIndexed ? writes.keepNewestIndexedCells : writes.keepNewestCells,
    ...cellWriteDefaults,
    clockColumn: 4,
    xidColumn: 5,
    // The greatest stamp wins in any order, so only that call needs to be sent.
    coalescing: {
      // Otherwise a call with stale terms would fail the others.
      canMerge: (a, b) => a.terms?.version === b.terms?.version,
      isGreater: (call, than) => call.stamp > than.stamp,
      replyToOther: ({ next }, reply) =>
        isPostponed(reply) ? reply : { stored: false, ...(reply.stored ? { by: next } : {}) },
    },
    values: (calls, connection) => [
      ...cellColumns(calls, { connection, clock }),
      ...(isIndexed ? termValues(calls) : []),
      oldestEpochOf(calls),
    ],
    replies: byPosition(
      (row) => rejectionOf(row, 6) ?? toPostponed(row?.[7]) ?? { stored: row?.[1] === true },
    ),
  };
}

/** Checks that the database responds and is still the same incarnation. */
export const pingKind: CallKind<undefined, undefined> = {
  ...alone({ name: 'ping', statement: ping, values: [], reply: () => undefined }),
  incarnationColumn: 0,
};

export function isLockSwap({ request: { previous, next } }: SwapCall): boolean {
  return previous !== undefined && isLockChange(previous, next);
}

function lostRecordsColumn(calls: readonly SwapCall[]): readonly string[] {
  const texts = calls.map(({ request, next }) =>
    encodeOutcomes(lostRecords(request.previous, next)),
  );
  return texts.some((text) => text !== '') ? texts : [];
}

/** Returns the `emptied` count that the row must have, or null if the swap mints no dot. */
function expectedEmptied({ request }: SwapCall): number | null {
  return request.mintedBy === undefined ? null : (request.emptied ?? 0);
}

export function addressColumns(calls: readonly Pick<CellCall, 'ref'>[]): readonly unknown[] {
  return [
    calls.map(({ ref }) => ref.tenant),
    calls.map(({ ref }) => ref.storageName),
    calls.map(({ ref }) => ref.key),
  ];
}

/** Returns the epoch that a write batch is fenced by: its oldest, or the maximum integer if no call has one. */
export function oldestEpochOf(calls: readonly CellCall[]): number {
  return oldestEpoch(calls.map(({ ref }) => ref)) ?? Number.MAX_SAFE_INTEGER;
}

function cellColumns(
  calls: readonly WriteCall[],
  context: { connection: Connection; clock: Clock },
): readonly unknown[] {
  const texts = calls.map(encodeForWrite);
  return [
    ...addressColumns(calls),
    texts.map(({ siblings }) => siblings),
    texts.map(({ context }) => context),
    calls.map(({ next }) => digestOf(next)),
    calls.map(({ stamp }) => stamp),
    calls.map((call) => serverDeadlineMs(call, context)),
    tokenColumn(calls),
    calls.map(({ next }) => deletedAtMs(next) ?? null),
  ];
}

/**
 * Encodes a cell for writing, sending only the appended versions of a large cell if possible. Versions are sorted by
 * dot, so newly minted ones usually come last. Otherwise repeated large writes to a key would resend all earlier
 * versions.
 */
function encodeForWrite({ next, request }: WriteCall): Required<CellText> {
  const previous = request?.previous;
  if (!previous || charsOf(previous) < deltaThresholdChars) return encodeCell(next);
  const previousCount = previous.siblings.length;
  const isAppend =
    next.siblings.length > previousCount &&
    previous.siblings.every((sibling, index) => sibling === next.siblings[index]);
  return isAppend ? encodeAppended(next, previousCount) : encodeCell(next);
}

export function tokenColumn(calls: readonly CellCall[]): readonly number[] {
  return calls.map(({ ref }) => tokenOf(ref.key));
}

/**
 * Converts the call's deadline to server time, so that a frozen server does not apply an abandoned write when it
 * resumes.
 */
export function serverDeadlineMs(
  call: CellCall,
  context: { connection: Connection; clock: Clock },
): number {
  return serverTimeMs(effectDeadline(call), context);
}

export function effectDeadline({ deadlineMs, applyByMs = deadlineMs }: CellCall): number {
  return Math.min(deadlineMs, applyByMs);
}

/** Converts a time on the gateway's monotonic clock to Unix ms on the replica's clock. */
export function serverTimeMs(
  atMs: number,
  { connection, clock }: { connection: Connection; clock: Clock },
): number {
  return clock.nowMs() + (atMs - clock.monotonicMs()) + connection.clockOffsetMs;
}

function swapReply(
  row: Row | undefined,
  { request }: SwapCall,
): SwapResult | Postponed | ReplicaError {
  const rejection = rejectionOf(row, 12);
  if (rejection || !row) return rejection ?? missingIdentityError();
  return row[1] === true
    ? { status: 'swapped' }
    : (toPostponed(row[13]) ?? explainFailedSwap(parseStoredCell(row, 4), request));
}

export function explainFailedSwap(current: StoredCell, request: SwapRequest): SwapResult {
  const advances = ballotOf(request.next) > ballotOf(current.cell);
  if (
    current.digest === request.expected &&
    advances &&
    current.promised > ballotOf(request.next)
  ) {
    return { status: 'promised', promised: current.promised, current };
  }
  return { status: 'mismatch', current };
}

/**
 * Returns the error that a write's result row reports, if any. Column 2 is false if the deadline had passed, column 3
 * if the incarnation differs, and `currentColumn` if the call's terms are stale.
 */
export function rejectionOf(
  row: Row | undefined,
  currentColumn?: number,
): ReplicaError | undefined {
  if (!row) return missingIdentityError();
  if (row[2] === false) return new DeadlinePassedError();
  if (row[3] === false) return new ReplicaError('REFUSED', 'replica incarnation changed', false);
  if (currentColumn !== undefined && row[currentColumn] === false) return new StaleIndexesError();
  return undefined;
}

/** Statements return a row for every call, so a missing row means that the `replica` table is empty. */
export function missingIdentityError(): ReplicaError {
  return new ReplicaError(
    'REFUSED',
    'the database has no replica identity (table "replica" is empty)',
    false,
  );
}
