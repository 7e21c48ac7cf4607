import { hash } from 'node:crypto';
import type { RecordShape } from '../../../../data/models/model.ts';
import { prefixOfRecord } from '../../../../data/models/partition.ts';
import type { Notify } from '../notices.ts';

/** Returns the ID for the next row that has none. `cells` are the row as the file has it, and `json` is its record. */
export type NextId = (row: { line: number; cells: unknown; json: string }) => string;

/**
 * Generates the IDs of a model with `partitionBy` for one pass over a file. An ID depends only on the row's position and
 * cells, so a repeated or resumed import reaches the same records, also after a push has changed a default. The
 * position keeps equal rows apart, and sorts the records of a partition as in the file.
 */
export function createRowIds(shape: RecordShape, notify: Notify): NextId {
  let position = 0;
  return ({ line, cells, json }) => {
    if (position === 0) notify('generated IDs', line, notice);
    const order = (position++).toString(16).padStart(12, '0');
    const digest = hash('sha256', JSON.stringify(cells)).slice(0, 32);
    return `${prefixOfRecord(shape, json)}${order}-${digest}`;
  };
}

const notice =
  'a row without an ID gets one from its position and its values. Repeating the import adds nothing, but a row that has changed or moved becomes another record.';
