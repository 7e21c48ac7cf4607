import {
  type Cell,
  type Seen,
  emptyCell,
  seenOf,
  write,
} from '../../src/replication/causality/cell.ts';
import { encodeCell } from '../../src/replication/causality/cell-codec.ts';
import type { Change, ChangePosition } from '../../src/replication/replica/change-source.ts';

/** Returns the cell after one more write. By default the writer has seen the whole cell. */
export function written(
  cell: Cell,
  args: { actor: string; at: number; value: string; seen?: Seen },
): Cell {
  const { actor, at, value, seen = seenOf(cell) } = args;
  const version = {
    dot: { actor, counter: at },
    writeId: `${actor}-${at}`,
    writtenAtUs: at,
    value: JSON.stringify(value),
  };
  return write(cell, seen, version);
}

/** Returns successive states, each replacing the previous one. */
export function chain(actor: string, values: readonly string[], startUs = 1): readonly Cell[] {
  let cell = emptyCell;
  return values.map((value, n) => (cell = written(cell, { actor, at: startUs + n, value })));
}

export function valuesOf(cell: Cell): string {
  return cell.siblings
    .map(({ value }) => (value === null ? '-' : String(JSON.parse(value))))
    .sort()
    .join('+');
}

export function changeOf(key: string, cell: Cell, seq = 1): Change {
  const position: ChangePosition = {
    incarnation: 'i',
    seen: '1:1:',
    window: { until: '9:9:', seq },
  };
  return { tenant: 't', storageName: 'k', key, cell, position };
}

export { encodeCell };
