import type { Clock } from '../../../../base/runtime/clock.ts';
import { readMeterOf } from '../../read-meter.ts';
import {
  absentCell,
  responseDropped,
  type PrepareResult,
  type ReplicaError,
} from '../../replica.ts';
import type { Batcher } from '../batching/batcher.ts';
import { byPosition, type CallKind } from '../batching/call-kind.ts';
import { noSizeLimit, omittedCellDefaults, sizeLimitFor } from '../batching/result-size.ts';
import type { Row } from '../connection/connection.ts';
import { prepareBallots } from '../statements/write-statements.ts';
import {
  addressColumns,
  epochOf,
  keyOf,
  oldestEpochOf,
  rejectionOf,
  serverDeadlineMs,
  tokenColumn,
  type CellCall,
} from './cell-calls.ts';
import { parseStoredCell } from './rows.ts';

interface PrepareCall extends CellCall {
  readonly ballot: number;
}

/** A number is the size of a cell that was omitted. The replica has then promised nothing. */
type Reply = PrepareResult | number;

/** A round keeps each replica's cell. */
const nameOf = (call: PrepareCall, replica: string): string => `${keyOf(call)}\0${replica}`;

/** Returns the function that runs a replica's prepare. A request pays for an omitted cell before it is sent. */
export function createPreparer(batcher: Batcher, replica: string, clock: Clock) {
  const first = prepareKind(clock, sizeLimitFor);
  const second = { ...prepareKind(clock, () => noSizeLimit), ...omittedCellDefaults };
  return async (call: PrepareCall): Promise<PrepareResult> => {
    const meter = readMeterOf(call.ref.tenant);
    const batch = meter?.batch;
    const reply = await batcher.call(first, call, call.deadlineMs);
    if (typeof reply !== 'number') return reply;
    const isPaid =
      !meter ||
      (meter.takeForRewrite(keyOf(call), reply, batch) &&
        meter.prepay(nameOf(call, replica), reply, batch));
    if (!isPaid) throw responseDropped();
    return batcher.call(second, call, call.deadlineMs, batch) as Promise<PrepareResult>;
  };
}

export function prepareKind(
  clock: Clock,
  sizeLimit: (keys: number) => number,
): CallKind<PrepareCall, Reply> {
  return {
    name: 'prepare',
    statement: prepareBallots,
    writes: true,
    locksRow: true,
    incarnationColumn: 9,
    xidColumn: 10,
    keyOf,
    epochOf,
    values: (calls, connection) => [
      ...addressColumns(calls),
      calls.map(({ ballot }) => ballot),
      calls.map((call) => serverDeadlineMs(call, { connection, clock })),
      tokenColumn(calls),
      oldestEpochOf(calls),
      sizeLimit(calls.length),
    ],
    cells: { nameOf },
    replies: byPosition(parseReply),
  };
}

function parseReply(row: Row | undefined): Reply | ReplicaError {
  const stored = row ? parseStoredCell(row, 3) : absentCell;
  return (
    rejectionOf(row) ?? (row?.[11] as number | null) ?? { promised: row?.[1] === true, stored }
  );
}
