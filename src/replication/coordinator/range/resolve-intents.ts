import { intentOf, type Cell } from '../../causality/cell.ts';

/** Returns the committed state of a key whose cell holds a transaction's write. It may read the key again. */
export type ResolveIntent = (key: string, cell: Cell) => Promise<Cell>;

/** A lock that only checks its key leaves the value as it is, whatever the transaction decides. */
export function hasPreparedWrite(cell: Cell): boolean {
  return intentOf(cell)?.write !== undefined;
}

/** Replaces the cells that hold prepared writes with their committed states, concurrently. */
export async function resolveRows(
  rows: readonly { readonly key: string; cell: Cell }[],
  resolve: ResolveIntent | undefined,
): Promise<void> {
  if (!resolve) return;
  const locked = rows.filter(({ cell }) => hasPreparedWrite(cell));
  await Promise.all(locked.map(async (row) => (row.cell = await resolve(row.key, row.cell))));
}
