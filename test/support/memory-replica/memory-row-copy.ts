import { ballotOf, emptyCell } from '../../../src/replication/causality/cell.ts';
import { storedBytes } from '../../../src/replication/causality/cell-codec.ts';
import { refName } from '../../../src/replication/replica/cell-ref.ts';
import type { CopiedRows, CopyRequest } from '../../../src/replication/replica/row-copy.ts';
import { listKeyDigests } from './memory-digests.ts';
import type { MemoryRow } from './memory-rows.ts';

/** Implements `RowCopy.copyOut`. */
export function exportRows(
  rows: ReadonlyMap<string, MemoryRow>,
  { tokens, limit, bytes: maxBytes, ...scope }: CopyRequest,
): CopiedRows {
  const { tenant, storageName } = scope;
  const { keys, exhausted } = listKeyDigests(rows.values(), { ...scope, tokens: [tokens], limit });
  const candidates = keys.flatMap(
    ({ key }) => rows.get(refName({ tenant, storageName, key })) ?? [],
  );
  let bytes = 0;
  const page = candidates.filter((row, index) => {
    bytes += storedBytes(row.cell);
    return index === 0 || bytes <= maxBytes;
  });
  return {
    ...{ tenant, storageName, count: page.length, bytes },
    last: page.at(-1)?.ref.key,
    exhausted: exhausted && page.length === candidates.length,
    columns: [page],
    decode: () => page.map(({ cell }) => cell),
  };
}

/** Implements `RowCopy.copyIn`. */
export function importRows(
  rows: Map<string, MemoryRow>,
  { columns: [page = []] }: CopiedRows,
  termsByRow: readonly (readonly string[])[] = [],
): number {
  let count = 0;
  for (const [index, row] of (page as readonly MemoryRow[]).entries()) {
    const name = refName(row.ref);
    const { cell = emptyCell, emptied = 0, promised = 0 } = rows.get(name) ?? {};
    if (cell.context.size > 0 || promised > (row.cell.context.get('pi') ?? Infinity)) continue;
    const maxPromised = Math.max(promised, ballotOf(row.cell));
    const terms = termsByRow[index];
    rows.set(name, { ...row, emptied, promised: maxPromised, isRetired: false, terms });
    count += 1;
  }
  return count;
}
