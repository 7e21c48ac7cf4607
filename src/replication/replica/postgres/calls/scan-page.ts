import { SharedPages, type ScanPage } from '../../replica.ts';
import { detached } from '../../../../base/runtime/detached.ts';
import { FieldReader } from './rows.ts';
import { rowSeparator } from '../statements/scan-statements.ts';

type Cells = ScanPage['cells'];

/** Beyond this, each row is copied, so that a caller that keeps one row of a page does not keep them all. */
const maxSharedChars = 65_536;

/** Parses a page from `scanCells`. Rows identical to those in `shared` are reused instead of decoded again. */
export function parsePage(text: string | null, shared: SharedPages = new SharedPages()): Cells {
  if (text === null) return [];
  if (text === shared.text) return shared.cells;
  const isLarge = text.length > maxSharedChars;
  const rows = text.split(rowSeparator);
  let places: ReadonlyMap<string, number> | undefined;
  const placeOf = (row: string, at: number): number => {
    if (shared.rows[at] === row) return at;
    places ??= new Map(shared.rows.map((known, index) => [known, index]));
    return places.get(row) ?? -1;
  };
  const cells = rows.map((row, at) => {
    const place = shared.rows.length > 0 ? placeOf(row, at) : -1;
    if (place < 0) return parseRow((rows[at] = isLarge ? detached(row) : row));
    rows[at] = shared.rows[place] ?? row;
    return shared.cells[place] ?? parseRow(row);
  });
  return Object.assign(shared, { text: isLarge ? '' : text, rows, cells }).cells;
}

/** Keys are often kept longer than their values. */
function keyOf(quoted: string, row: string): string {
  const key = quoted.slice(1, -1);
  return row.length > 512 ? detached(key) : key;
}

function parseRow(row: string): Cells[number] {
  const fields = new FieldReader(row);
  const digest = BigInt(fields.next());
  const promised = Number(fields.next());
  const emptied = Number(fields.next());
  const quoted = fields.next();
  const stored = { cell: fields.cell(), digest, promised };
  return {
    key: quoted.includes('\\') ? (JSON.parse(quoted) as string) : keyOf(quoted, row),
    stored: emptied === 0 ? stored : { ...stored, emptied },
  };
}
