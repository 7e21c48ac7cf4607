import { intentOf, type Cell } from './cell.ts';
import { attemptsOf } from './outcomes.ts';

/**
 * Returns the cell without its outcome records, unless they can hide a version: a write is being resolved, was fenced,
 * or was minted twice. A locked cell keeps them too, because its reader may join it with a later one.
 *
 * A trimmed cell reads like the stored one. It is no replica's state, though: a replica that took its versions without
 * their records would apply a retry again, and a join would miss a second attempt. `trimmedOutcomes` is the same in SQL.
 */
export function forReading(cell: Cell): Cell {
  const { siblings, context, outcomes } = cell;
  if (!outcomes || intentOf(cell)) return cell;
  for (const record of outcomes.values())
    if (record.settlement || attemptsOf(record).length > 1) return cell;
  return { siblings, context, isTrimmed: true };
}

/** Reports whether these responses for one key differ, and must be read in full before they are joined. */
export function needFullRead(
  copies: readonly { readonly stored: { readonly cell: Cell; readonly digest: bigint } }[],
): boolean {
  return (
    copies.some(({ stored }) => stored.digest !== copies[0]?.stored.digest) &&
    copies.some(({ stored }) => stored.cell.isTrimmed)
  );
}

export function assertNotTrimmed({ isTrimmed }: Cell): void {
  if (isTrimmed) throw new Error('A cell without its outcome records must not be stored.');
}
