import { createHash, hash } from 'node:crypto';
import { derivedId } from '../../../../data/models/derived-id.ts';
import type { RecordShape } from '../../../../data/models/model.ts';
import { prefixOfRecord } from '../../../../data/models/partition.ts';
import type { Row } from '../row.ts';

/** Returns whether a row of this model may lack its ID. */
export function generatesIds({ isGenerated, partitionBy }: RecordShape): boolean {
  return isGenerated === true || partitionBy !== undefined;
}

/** Returns the ID for the next row that has none. `cells` are its named values, in any order, and `json` is its record. */
export type NextId = (row: { cells: readonly unknown[]; json: string }) => string;

/**
 * Generates the IDs that one file lacks. Unless it is derived, an ID depends only on the import ID and on the
 * row's position and cells, so a repeated import reaches the same records, also after a push has changed a default. The
 * position separates equal rows of one file, and the import ID those of different files.
 */
export class RowIds {
  readonly #givenId: string | undefined;
  #importId: string | undefined;
  #hasGenerated = false;

  /** The default import ID is a digest of all rows. The first pass computes it, so the IDs of that pass are not final. */
  constructor(importId?: string) {
    this.#givenId = this.#importId = importId;
  }

  /** Discards the digest of a pass that could not read all rows. */
  reset(): void {
    this.#importId = this.#givenId;
  }

  /** Undefined if every row has its own ID. Read it after a complete pass. */
  get importId(): string | undefined {
    return this.#hasGenerated ? this.#importId : undefined;
  }

  /** Reads the file once. */
  pass(shape: RecordShape, read: (nextId: NextId) => AsyncIterable<Row>): AsyncIterable<Row> {
    let position = 0;
    const rows = read(({ cells, json }) => {
      // The check refuses a row that lacks one of the fields.
      if (shape.derivedFrom) return derivedId(shape, json) ?? `row ${++position}`;
      this.#hasGenerated = true;
      const order = (position++).toString(16).padStart(12, '0');
      const values = cells.map((cell) => JSON.stringify(cell)).sort();
      const digest = hash('sha256', JSON.stringify([this.#importId, values])).slice(0, 32);
      return `${prefixOfRecord(shape, json)}${order}-${digest}`;
    });
    const needsDigest = generatesIds(shape) && this.#importId === undefined;
    return needsDigest ? this.#digest(rows) : rows;
  }

  async *#digest(rows: AsyncIterable<Row>): AsyncGenerator<Row, void, void> {
    const digest = createHash('sha256');
    for await (const row of rows) {
      digest.update(`${row.key}\0`);
      yield row;
    }
    this.#importId = digest.digest('hex').slice(0, 16);
  }
}
