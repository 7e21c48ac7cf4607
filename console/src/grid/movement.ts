/** A cell's place in the grid. Row 0 is the header. */
export interface Position {
  readonly row: number;
  readonly column: number;
}

const pageRows = 10;

export function clamp({ row, column }: Position, last: Position): Position {
  return {
    row: Math.max(0, Math.min(last.row, row)),
    column: Math.max(0, Math.min(last.column, column)),
  };
}

/** Returns the cell that a key moves the focus to, as in the ARIA grid pattern, or undefined for any other key. */
export function move(
  from: Position,
  last: Position,
  { key, ctrlKey }: { readonly key: string; readonly ctrlKey: boolean },
): Position | undefined {
  const { row, column } = from;
  const targets: Readonly<Record<string, Position>> = {
    ArrowUp: { row: row - 1, column },
    ArrowDown: { row: row + 1, column },
    ArrowLeft: { row, column: column - 1 },
    ArrowRight: { row, column: column + 1 },
    PageUp: { row: row - pageRows, column },
    PageDown: { row: row + pageRows, column },
    Home: { row: ctrlKey ? 0 : row, column: 0 },
    End: { row: ctrlKey ? last.row : row, column: last.column },
  };
  const target = targets[key];
  return target && clamp(target, last);
}
