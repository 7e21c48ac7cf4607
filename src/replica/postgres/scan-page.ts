import { SharedPages, type ScanPage } from '../replica.ts';
import { Fields } from './rows.ts';
import { rowMark } from './statements/scan-statements.ts';

type Cells = ScanPage['cells'];

/**
 * What stands in a page as `scanCells` puts it together. A page like the latest one from the replicas
 * that were asked for the same is not read again; one that differs does in a few rows, and only those
 * are.
 */
export function cellsOf(text: string | null, latest: SharedPages = new SharedPages()): Cells {
  if (text === null) return [];
  if (text === latest.text) return latest.cells;
  const rows = text.split(rowMark);
  const cells = latest.text === '' ? rows.map(cellOf) : readBeside(latest, rows);
  return Object.assign(latest, { text, rows, cells }).cells;
}

function readBeside(latest: SharedPages, rows: readonly string[]): Cells {
  const before = new Map(latest.rows.map((row, at) => [row, latest.cells[at]]));
  return rows.map((row) => before.get(row) ?? cellOf(row));
}

function cellOf(row: string): Cells[number] {
  const fields = new Fields(row);
  const digest = BigInt(fields.next());
  const promised = Number(fields.next());
  const emptied = Number(fields.next());
  const quoted = fields.next();
  const stored = { cell: fields.cell(), digest, promised };
  return {
    key: quoted.includes('\\') ? (JSON.parse(quoted) as string) : quoted.slice(1, -1),
    stored: emptied === 0 ? stored : { ...stored, emptied },
  };
}
