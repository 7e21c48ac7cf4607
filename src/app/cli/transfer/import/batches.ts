import type { RecordShape } from '../../../../data/models/model.ts';
import type { Row } from '../row.ts';

/** Rows that fit in one `putMany` request. */
export interface Batch<T extends Row = Row> {
  readonly rows: readonly T[];
  /** Zero-based index of the batch's first row. */
  readonly startRow: number;
  /** Index after the batch's last row. */
  readonly endRow: number;
  /** If true, the earlier batches must be stored first. */
  readonly waits: boolean;
}

const maxWrites = 500;
/** Half the gateway's default body limit, to leave space for escaping. */
const maxBytes = 500_000;
/** An estimate for the context, the idempotency key and the member names of one write. */
const itemBytes = 200;
/** A searchable text takes an index entry for every few characters. Full batches of it would make other writes time out. */
const searchableWeight = 32;

/**
 * Groups rows into batches. A row for which `isLeftOut` returns true is counted, but not included. A row for which
 * `mustWait` returns true starts a batch that waits.
 */
export async function* splitIntoBatches<T extends Row>(
  rows: AsyncIterable<T> | Iterable<T>,
  isLeftOut: (index: number, row: T) => boolean = () => false,
  mustWait: (row: T, previous: T) => boolean = () => false,
  shape?: RecordShape,
): AsyncGenerator<Batch<T>, void, void> {
  let batch: T[] = [];
  let [writes, bytes, startRow, count] = [0, 0, 0, 0];
  let waits = false;
  for await (const row of rows) {
    if (isLeftOut(count++, row)) continue;
    const size = row.versions.reduce(
      (sum, json) =>
        sum + Buffer.byteLength(json) + itemBytes + searchableWeight * searchableChars(shape, json),
      Buffer.byteLength(row.key),
    );
    const isFull = writes + row.versions.length > maxWrites || bytes + size > maxBytes;
    const previous = batch.at(-1);
    const isDependent = previous !== undefined && mustWait(row, previous);
    if (batch.length > 0 && (isFull || isDependent)) {
      yield { rows: batch, startRow, endRow: count - 1, waits };
      [batch, waits] = [[], isDependent];
      [writes, bytes, startRow] = [0, 0, count - 1];
    }
    batch.push(row);
    writes += row.versions.length;
    bytes += size;
  }
  if (batch.length > 0) yield { rows: batch, startRow, endRow: count, waits };
}

function searchableChars(shape: RecordShape | undefined, json: string): number {
  const fields = shape?.fields.filter(({ isSearchable }) => isSearchable) ?? [];
  if (fields.length === 0) return 0;
  const record = JSON.parse(json) as Readonly<Record<string, unknown>> | null;
  const texts = fields.map(({ name }) => record?.[name]).filter((one) => typeof one === 'string');
  return texts.reduce((sum, { length }) => sum + length, 0);
}
