import { intentOf } from '../../../src/replication/causality/cell.ts';
import { compareKeys } from '../../../src/replication/placement/key-order.ts';
import { tokenOf } from '../../../src/replication/placement/token.ts';
import { refName, type CellRef } from '../../../src/replication/replica/cell-ref.ts';
import type {
  IntentRequest,
  ListedIntent,
} from '../../../src/replication/replica/intent-source.ts';
import type { MemoryRow } from './memory-rows.ts';

/** Implements `IntentSource.listIntents`. */
export function findIntents(
  rows: Iterable<MemoryRow>,
  { after, limit }: IntentRequest,
): readonly ListedIntent[] {
  const found: ListedIntent[] = [];
  for (const { ref, cell } of rows) {
    const intent = intentOf(cell);
    if (!intent || (after && compareRefs(ref, after) <= 0)) continue;
    // Drop the epoch, which Postgres does not store per row.
    const { tenant, storageName, key } = ref;
    const { transaction, attemptUs } = intent;
    found.push({ ref: { tenant, storageName, key }, transaction, attemptUs });
  }
  return found.sort((a, b) => compareRefs(a.ref, b.ref)).slice(0, limit);
}

function compareRefs(a: CellRef, b: CellRef): number {
  return tokenOf(a.key) - tokenOf(b.key) || compareKeys(refName(a), refName(b));
}
