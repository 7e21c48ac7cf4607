import { emptyCell } from '../../../causality/cell.ts';
import type { StoredKeyspace } from '../../index-store.ts';
import type { ReplacedCell, ScanQuery, ScanStep } from '../../undo-log.ts';
import type { Row } from '../connection/connection.ts';
import type { Statement } from '../statements/statements.ts';
import { findWindow, readReplaced, scanWindow } from '../statements/undo-statements.ts';
import { parseCell, parseChangedKey, rangeBounds, requireText } from './change-rows.ts';

interface LogReader {
  readonly run: (statement: Statement, values: readonly unknown[]) => Promise<readonly Row[]>;
  readonly pageRows: number;
  readonly pageBytes: number;
}

/** The most log rows that one statement passes. */
const stepRows = 100_000;

export async function scanLog(
  { run, pageRows, pageBytes }: LogReader,
  { ranges, ageMs, window }: ScanQuery,
): Promise<ScanStep> {
  const [bounds = []] = window ? [[window.after, window.last]] : await run(findWindow, [ageMs]);
  const [after, last] = [Number(bounds[0]), Number(bounds[1])];
  const until = Math.min(last, after + stepRows);
  const keys = [[...new Set(ranges.map((range) => range.storageName))], rangeBounds(ranges)];
  const result = await run(scanWindow, [...keys, after, until, pageRows, pageBytes, ageMs]);
  const [found, incarnation, statusAgeMs, isComplete] = result[0]?.slice(8) ?? [];
  const rows = (found === null ? [] : result).map((row) => ({
    ...parseChangedKey(row),
    seq: Number(row[0]),
    cell: parseCell(row),
    isLock: row[7] === false,
  }));
  const isCut = Number(found) > rows.length || rows.length === pageRows;
  const passed = isCut ? (rows.at(-1)?.seq ?? after) : until;
  return {
    rows,
    window: { incarnation: requireText(incarnation), after: passed, last },
    isComplete: isComplete === true && incarnation === (window?.incarnation ?? incarnation),
    statusAgeMs: Number(statusAgeMs),
  };
}

export async function readReplacedCells(
  { run, pageBytes }: LogReader,
  { tenant, storageName }: StoredKeyspace,
  seqs: readonly number[],
): Promise<readonly ReplacedCell[]> {
  const rows = await run(readReplaced, [tenant, storageName, seqs, pageBytes]);
  return rows.map((row) => ({
    seq: Number(row[0]),
    key: requireText(row[3]),
    cell: row[4] === null ? undefined : row[4] === '' ? emptyCell : parseCell(row),
  }));
}
