/**
 * Confirms that no other record has taken the ID of a record with counters, so that its subtotals can be dropped. See
 * merging/counter-history.
 */
import { cannot, StoreError } from '../../../base/errors.ts';
import { intentOf, latestUs, ordinaryPart, withOutcome, type Cell } from '../../causality/cell.ts';
import { PI } from '../../causality/dot.ts';
import { createConfirmation, generationId } from '../../causality/record-retention.ts';
import { subtotalsAfter } from '../../merging/counter-history.ts';
import { latestStart } from '../../merging/generations.ts';
import { majority, overlappingCount } from '../../placement/quorum.ts';
import type { Deps } from '../deps.ts';
import { writeBackPlan, type PlacedKey, type Plan } from '../plan.ts';
import { replicateCell } from '../read/read-covering.ts';
import { read } from '../read/read.ts';
import {
  changedDuringWriteError,
  confirmedUntilUs,
  maxUnconfirmedIncrements,
} from './compose-document.ts';

/** A confirmation starts once this many swaps have added unconfirmed subtotals. */
const confirmThreshold = 32;

/** A consensus version is left out, because only ordinary writes add and drop subtotals. */
export function isGenerationDue(cell: Cell): boolean {
  return cell.siblings.some((version) => {
    if (!version.parts?.more || version.dot.actor === PI) return false;
    const counters = subtotalsAfter(version, confirmedUntilUs(cell));
    return counters.length >= confirmThreshold && new Set(counters).size >= confirmThreshold;
  });
}

/** Stores a confirmation of `cell`, unless its record may have been replaced. Rejects like `read`. */
export async function confirmGeneration(
  deps: Deps,
  key: PlacedKey,
  { plan, cell }: { plan: Plan; cell: Cell },
): Promise<void> {
  const confirmed = await confirmIfCurrent(deps, key, { plan, cell });
  if (confirmed) await replicateCell(deps, key, { plan: overlapping(key, plan), cell: confirmed });
}

/**
 * Returns a state on which a write can build although `cell` has too many unconfirmed subtotals. Throws LIMIT_EXCEEDED
 * if too few replicas respond.
 */
export async function confirmForWrite(
  deps: Deps,
  key: PlacedKey,
  { plan, cell }: { plan: Plan; cell: Cell },
): Promise<Cell> {
  try {
    const confirmed = await confirmIfCurrent(deps, key, { plan, cell });
    if (confirmed) return confirmed;
    // The write takes in the new record before it drops any subtotal.
    const found = await read(deps, key, writeBackPlan(plan, majority(key.replicationFactor)));
    if (intentOf(found.cell)) throw changedDuringWriteError();
    return withConfirmation(found.cell, cell);
  } catch (error) {
    const code = error instanceof StoreError ? error.code : undefined;
    throw code === 'QUORUM_UNAVAILABLE' || code === 'READ_TIMEOUT' ? limitError(key) : error;
  }
}

/** The result includes the versions that were checked, so no replica gets the confirmation without that record. */
async function confirmIfCurrent(
  deps: Deps,
  key: PlacedKey,
  { plan, cell }: { plan: Plan; cell: Cell },
): Promise<Cell | undefined> {
  const checked = ordinaryPart(cell);
  const { cell: found } = await read(deps, key, overlapping(key, plan));
  // A transaction's intent may hold a creation that has committed.
  const isCurrent =
    !intentOf(found) && latestStart(found.siblings) <= latestStart(checked.siblings);
  return isCurrent ? withConfirmation(checked, cell) : undefined;
}

/** Every creation reaches a majority, so one of two equal regions can confirm alone. */
function overlapping({ replicationFactor }: PlacedKey, { startMs, deadlineMs }: Plan): Plan {
  return { startMs, deadlineMs, need: overlappingCount(replicationFactor), writeBack: false };
}

/** Confirms everything in `earlier`, which was stored before `state` was read. */
function withConfirmation(state: Cell, earlier: Cell): Cell {
  return withOutcome(state, generationId, createConfirmation(latestUs(earlier.context)));
}

function limitError({ keyspace }: PlacedKey): StoreError {
  const limit = maxUnconfirmedIncrements;
  const problem = `the record has had too many increments while most of its replicas were unreachable (limit ${limit}). Retry when they are back. A model with @generated IDs has no such limit.`;
  const details = { limit, used: limit, retryAfterMs: 1_000 };
  return new StoreError('LIMIT_EXCEEDED', cannot('write to', keyspace, problem), details);
}
