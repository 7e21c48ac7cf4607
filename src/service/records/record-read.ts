import type { Cell } from '../../causality/cell.ts';
import type { Deps } from '../../coordinator/deps.ts';
import { read } from '../../coordinator/read/read.ts';
import { toEntry } from '../entry.ts';
import type { PreparedWrite } from '../write/prepared-write.ts';
import { untilGuardDecides } from '../write/write-guard.ts';
import { globalMajority, isGlobal, nearestMajority } from '../write/write-quorums.ts';
import { checkExistence } from './record-state.ts';
import { claimsKey, type RecordWrite } from './record-write.ts';

/**
 * Checks the existence of a plain value before an ordinary write, and returns the state that it checked. `found` was
 * read at the write's level. Only a majority can show that a record is absent, and a creation needs one of all regions.
 */
export async function confirmExistence(
  deps: Deps,
  { keyspace, key, plan, guard, change }: PreparedWrite,
  { record, found, nowMs }: { record: RecordWrite; found: Cell; nowMs: number },
): Promise<Cell> {
  const entryOf = (cell: Cell) => toEntry(keyspace, key.ref.key, { cell, nowMs });
  const majorityFor = claimsKey(record) ? globalMajority : nearestMajority;
  const isUnconfirmed = !isGlobal(key, plan) && entryOf(found).live.length === 0;
  const cell = isUnconfirmed
    ? key.convergence.join(found, (await read(deps, key, majorityFor(key, plan))).cell)
    : found;
  await untilGuardDecides(guard, async () => {
    checkExistence(record, entryOf(cell), { guard, value: change.value });
  });
  return cell;
}
