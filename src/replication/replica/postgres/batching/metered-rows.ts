import { heapBytesOfText, type ReadMeter } from '../../read-meter.ts';
import type { Row } from '../connection/connection.ts';
import type { PendingCall } from './call-kind.ts';

/** Shorter columns are not counted. The limit on calls in flight bounds them. */
const minChars = 1_024;

const isLong = (column: unknown): column is string =>
  typeof column === 'string' && column.length >= minChars;

function bytesOf(row: Row): number {
  let bytes = 0;
  for (const column of row) if (isLong(column)) bytes += heapBytesOfText(column);
  return bytes;
}

/**
 * Charges the rows of one statement to the requests that asked for them. It drops those that do not fit as they arrive,
 * because a whole result can be larger than the heap.
 */
export class MeteredRows {
  readonly #batch: readonly PendingCall[];
  readonly #replica: string;
  readonly #copies: (readonly [ReadMeter, number])[] = [];
  #dropped: Map<Row, PendingCall> | undefined;
  /** The call of each position in the statement, and the index within that call. */
  #owners: readonly (readonly [PendingCall, number])[] | undefined;

  constructor(batch: readonly PendingCall[], replica: string) {
    this.#batch = batch;
    this.#replica = replica;
  }

  readonly onRow = (row: unknown[]): void => {
    const bytes = this.#batch[0]?.kind.cells ? bytesOf(row) : 0;
    if (bytes === 0) return;
    this.#owners ??= this.#batch.flatMap((pending) => {
      const length = pending.kind.cells?.count?.(pending.call) ?? 1;
      return Array.from({ length }, (_, index) => [pending, index] as const);
    });
    const [pending, index = 0] = this.#owners[(row[0] as number) - 1] ?? [];
    if (pending?.meter) this.#charge(row, pending, pending.meter, { index, bytes });
  };

  #charge(
    row: unknown[],
    pending: PendingCall,
    meter: ReadMeter,
    { index, bytes }: { index: number; bytes: number },
  ): void {
    const { kind, call, meterBatch } = pending;
    const name = kind.cells?.nameOf(call, this.#replica, index) ?? '';
    const isWanted =
      !pending.settled &&
      !isRefused(pending) &&
      (!kind.writes || meter.takeForRewrite(pending.key, bytes, meterBatch));
    const copyBytes = isWanted ? meter.take(name, bytes, meterBatch) : undefined;
    if (copyBytes !== undefined) return void this.#copies.push([meter, copyBytes]);
    row.forEach((column, at) => isLong(column) && (row[at] = null));
    (this.#dropped ??= new Map()).set(row, pending);
  }

  /** Returns the calls that have lost a row. It takes the final rows, because a statement can be retried. */
  refusedAmong(rows: readonly Row[]): ReadonlySet<PendingCall | undefined> | undefined {
    const dropped = this.#dropped;
    return dropped && new Set(rows.map((row) => dropped.get(row)));
  }

  release(): void {
    for (const [meter, bytes] of this.#copies) meter.free(bytes);
  }
}

/** Reports whether the call reads several cells for a request that is out of memory, and so is not worth sending. */
export function isRefused({ meter, kind, size }: PendingCall): boolean {
  return meter?.refusal !== undefined && !kind.writes && size > 1;
}
