import { LRUCache } from 'lru-cache';
import type { Cell } from '../../../causality/cell.ts';
import { decodeCell, type CellText } from '../../../causality/cell-codec.ts';
import { absentCell, SharedCells, type BriefCell, type StoredCell } from '../../replica.ts';
import type { Row } from '../connection/connection.ts';
import { trimmedMark } from '../statements/statements.ts';

/** Separates the fields of a cell that is returned as one string. See `readCells`. */
export const fieldSeparator = '\u001f';

/** Maximum length of a cached cell, and maximum number of entries. */
const cacheLimits = { chars: 1_024, texts: 2_048 } as const;
const cellCache = new LRUCache<string, { readonly text: Required<CellText>; readonly cell: Cell }>({
  max: cacheLimits.texts,
});

/**
 * Decodes a cell through a cache, since a key's replicas usually return the same text in quick succession. Cells are
 * immutable, so sharing them is safe.
 */
function decodeCached(text: Required<CellText>): Cell {
  const { siblings, context, outcomes } = text;
  const cached = cellCache.get(siblings);
  if (cached?.text.context === context && cached.text.outcomes === outcomes) return cached.cell;
  const cell = decodeCell(text);
  if (siblings.length + context.length + outcomes.length > cacheLimits.chars) return cell;
  cellCache.set(siblings, { text, cell });
  return cell;
}

/**
 * Parses the columns (siblings, context, digest, promised, outcomes, emptied) starting at index `from`. Nulls from a
 * left join mean an absent cell, which may still carry the promise floor.
 */
export function parseStoredCell(row: Row, from: number): StoredCell {
  const at = (column: number) => row[from + column] as string | null | undefined;
  const [siblings, context, digest, promised, outcomes] = [at(0), at(1), at(2), at(3), at(4)];
  const emptied = Number(row[from + 5] ?? 0);
  if (siblings === null || siblings === undefined)
    return promised === null || promised === undefined || promised === '0'
      ? absentCell
      : { ...absentCell, promised: Number(promised) };
  return {
    cell: decodeCached({ siblings, context: context ?? '{}', outcomes: outcomes ?? '' }),
    digest: BigInt(digest ?? 0),
    promised: Number(promised),
    ...(emptied === 0 ? {} : { emptied }),
  };
}

/** Parses the results of `readCells`, reusing the cell in `shared` wherever the text is identical. An omitted cell gives its size. */
export function parseCells(
  texts: readonly (string | null)[],
  shared: SharedCells = new SharedCells(),
  indexes?: readonly number[],
): readonly (BriefCell | number)[] {
  return texts.map((text, at) => {
    if (text?.includes(fieldSeparator) === false) return Number(text);
    const index = indexes?.[at] ?? at;
    const cached = shared.cells[index];
    if (cached && shared.texts[index] === text) return cached;
    const cell = parseCell(text);
    shared.texts[index] = text;
    shared.cells[index] = cell;
    return cell;
  });
}

export function parseCell(text: string | null): BriefCell {
  if (text === null) return absentCell;
  const fields = new FieldReader(text);
  const digest = BigInt(fields.next());
  const promised = Number(fields.next());
  const emptied = Number(fields.next());
  const brief = fields.isDone ? { digest, promised } : { cell: fields.cell(), digest, promised };
  return emptied === 0 ? brief : { ...brief, emptied };
}

/** Reads the fields of a row string one by one, several times faster than `split`. */
export class FieldReader {
  readonly #text: string;
  #offset = 0;

  constructor(text: string) {
    this.#text = text;
  }

  get isDone(): boolean {
    return this.#offset > this.#text.length;
  }

  next(): string {
    if (this.isDone) throw new Error('malformed cell in a replica response');
    const start = this.#offset;
    const separator = this.#text.indexOf(fieldSeparator, start);
    const end = separator < 0 ? this.#text.length : separator;
    this.#offset = end + 1;
    return this.#text.slice(start, end);
  }

  /** Decodes the last three fields as a cell. */
  cell(): Cell {
    const text = { siblings: this.next(), context: this.next(), outcomes: this.next() };
    if (!this.isDone) throw new Error('malformed cell in a replica response');
    if (text.outcomes !== trimmedMark) return decodeCell(text);
    const { siblings, context } = decodeCell({ siblings: text.siblings, context: text.context });
    return { siblings, context, isTrimmed: true };
  }
}
