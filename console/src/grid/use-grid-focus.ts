import type { RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { clamp, move, type Position } from './movement.ts';

type Cell = HTMLTableCellElement;

/**
 * Makes a table one tab stop whose cells are reached with the arrow keys. Every cell and control in it must be rendered
 * with `tabIndex={-1}`. If a render removes or moves the focused element in `container`, the focus returns to the grid.
 */
export function useGridFocus(container: RefObject<HTMLElement | null>) {
  const active = useRef<{ cell?: Cell; target?: HTMLElement; position: Position }>({
    position: { row: 0, column: 0 },
  });
  const activate = (cell: Cell): HTMLElement => {
    const target = cell.querySelector<HTMLElement>('a, button, textarea, input, select') ?? cell;
    if (active.current.target) active.current.target.tabIndex = -1;
    target.tabIndex = 0;
    active.current = { cell, target, position: positionOf(cell) };
    return target;
  };
  const hadFocus = container.current?.contains(document.activeElement) === true;
  const restore = (shouldFocus: boolean): void => {
    const table = container.current?.querySelector('table');
    if (!table) return;
    const { cell, position } = active.current;
    const next = cell?.isConnected ? cell : cellAt(table, clamp(position, lastOf(table)));
    const target = next && activate(next);
    if (shouldFocus && document.activeElement === document.body)
      target?.focus({ preventScroll: true });
  };
  useLayoutEffect(() => restore(hadFocus));
  const onFocusIn = ({ target }: Event): void => {
    const cell = (target as Element).closest<Cell>('td, th');
    if (cell) activate(cell);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const origin = event.target as Element;
    const [cell, table] = [origin.closest<Cell>('td, th'), origin.closest('table')];
    if (!cell || !table || event.altKey || origin.closest('form')) return;
    const position = move(positionOf(cell), lastOf(table), event);
    const next = position && cellAt(table, position);
    if (!next) return;
    event.preventDefault();
    activate(next).focus({ preventScroll: true });
    next.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  };
  return { onFocusIn, onKeyDown };
}

function positionOf(cell: Cell): Position {
  return { row: (cell.parentElement as HTMLTableRowElement).rowIndex, column: cell.cellIndex };
}

function lastOf({ rows }: HTMLTableElement): Position {
  return { row: rows.length - 1, column: (rows[0]?.cells.length ?? 1) - 1 };
}

function cellAt({ rows }: HTMLTableElement, { row, column }: Position): Cell | undefined {
  return rows[row]?.cells[column];
}
