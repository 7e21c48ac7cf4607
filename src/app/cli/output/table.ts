export type Column = string | { readonly title: string; readonly align?: 'right' };

export function alignRight(title: string): Column {
  return { title, align: 'right' };
}

/** Aligns rows in columns. `decorate` runs after a cell is measured, so color codes do not affect the width. */
export function formatTable(
  specs: readonly Column[],
  rows: readonly (readonly string[])[],
  decorate: (cell: string, column: number) => string = (cell) => cell,
): string {
  const columns = specs.map((column) =>
    typeof column === 'string' ? { title: column, align: undefined } : column,
  );
  const widths = columns.map(({ title }, column) =>
    Math.max(title.length, ...rows.map((cells) => cells[column]?.length ?? 0)),
  );
  const formatRow = (cells: readonly string[], decorateCell: typeof decorate): string =>
    columns
      .map(({ align }, column) => {
        const cell = cells[column] ?? '';
        const padding = ' '.repeat((widths[column] ?? 0) - cell.length);
        const text = decorateCell(cell, column);
        return align === 'right' ? padding + text : text + padding;
      })
      .join('  ')
      .trimEnd();
  const titles = columns.map(({ title }) => title);
  const lines = [
    formatRow(titles, (title) => title),
    ...rows.map((cells) => formatRow(cells, decorate)),
  ];
  return `${lines.join('\n')}\n`;
}

/** Formats a duration as `850 ms`, `12 s`, `7 min` or `3 h`. */
export function formatDuration(ms: number): string {
  if (ms === 0) return '0 s';
  if (ms < 1_000) return `${Math.max(1, Math.round(ms))} ms`;
  if (ms < 120_000) return `${Math.round(ms / 1_000)} s`;
  if (ms < 7_200_000) return `${Math.round(ms / 60_000)} min`;
  return `${Math.round(ms / 3_600_000)} h`;
}
