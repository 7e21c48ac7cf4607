/**
 * Confirms which record has an ID, so that the subtotals of its counters can be dropped. See merging/counter-history.
 */
import { cannot, StoreError } from '../../../base/errors.ts';
import {
  intentOf,
  join,
  latestUs,
  ordinaryPart,
  withOutcome,
  type Cell,
} from '../../causality/cell.ts';
import { PI } from '../../causality/dot.ts';
import { createConfirmation, generationId } from '../../causality/record-retention.ts';
import { unconfirmedSubtotals } from '../../merging/counter-history.ts';
import type { Confirmed } from '../../merging/document.ts';
import { latestStart } from '../../merging/generations.ts';
import { versionsOf } from '../../merging/merged-cell.ts';
import { majority, overlappingCount } from '../../placement/quorum.ts';
import type { Deps } from '../deps.ts';
import { writeBackPlan, type PlacedKey, type Plan } from '../plan.ts';
import { replicateCell } from '../read/read-covering.ts';
import { read } from '../read/read.ts';
import type { MergingChange } from './change.ts';
import { changedDuringWriteError, maxUnconfirmedIncrements } from './compose-document.ts';

/** A confirmation starts at this many unconfirmed subtotals. */
const confirmThreshold = 32;
/** A record is busy if its last two writes were closer together. */
const busyGapUs = 1_000_000;

interface Request {
  readonly plan: Plan;
  /** A state that was stored before the confirmation started. */
  readonly cell: Cell;
}

/** A consensus version is left out, because only ordinary writes add and drop subtotals. */
export function isGenerationDue({ siblings }: Cell): boolean {
  return siblings.some(
    (version) =>
      version.parts?.more &&
      version.dot.actor !== PI &&
      unconfirmedSubtotals(version, ['plainSums', 'foldedSums']).length >= confirmThreshold,
  );
}

/**
 * Returns a confirmation for this gateway's next write to carry. A quiet record may get its next write from any gateway
 * at any time, so its cell gets the confirmation too. On a busy one, that swap would conflict with the writes.
 *
 * Rejects like `read`, and with CONTENDED during a transaction.
 */
export async function confirmGeneration(
  deps: Deps,
  key: PlacedKey,
  request: Request,
): Promise<Confirmed> {
  const { cell } = request;
  const plan = overlapping(key, request.plan);
  const { confirmed } = await readGeneration(deps, key, { plan, cell });
  const [atUs, startedAtUs] = confirmed;
  const isBusy = cell.siblings.some(({ past }) => past && atUs - latestUs(past) < busyGapUs);
  if (!isBusy) {
    const next = withOutcome(
      ordinaryPart(cell),
      generationId(startedAtUs),
      createConfirmation(atUs),
    );
    await replicateCell(deps, key, { plan, cell: next });
  }
  return confirmed;
}

/**
 * Returns what a write needs if `cell` has too many unconfirmed subtotals. Throws LIMIT_EXCEEDED if too few replicas
 * respond.
 */
export async function confirmForWrite(
  deps: Deps,
  key: PlacedKey,
  { plan, cell }: Request,
): Promise<Pick<MergingChange, 'confirmed' | 'found'>> {
  try {
    const { confirmed } = await readGeneration(deps, key, { plan: overlapping(key, plan), cell });
    if (confirmed[1] === latestStart(versionsOf(cell))) return { confirmed };
    // The write must take in the new record, and only a majority shows that its creation was chosen.
    const onMajority = writeBackPlan(plan, majority(key.replicationFactor));
    return await readGeneration(deps, key, { plan: onMajority, cell });
  } catch (error) {
    const code = error instanceof StoreError ? error.code : undefined;
    throw code === 'QUORUM_UNAVAILABLE' || code === 'READ_TIMEOUT' ? limitError(key) : error;
  }
}

async function readGeneration(
  deps: Deps,
  key: PlacedKey,
  { plan, cell }: Request,
): Promise<{ confirmed: Confirmed; found: Cell }> {
  const { cell: found } = await read(deps, key, plan);
  // An intent may hold a creation that has committed.
  if (intentOf(found)) throw changedDuringWriteError();
  return { confirmed: [latestUs(cell.context), latestStart(versionsOf(join(cell, found)))], found };
}

/** Every creation reaches a majority, so one of two equal regions can confirm alone. */
function overlapping({ replicationFactor }: PlacedKey, { startMs, deadlineMs }: Plan): Plan {
  return { startMs, deadlineMs, need: overlappingCount(replicationFactor), writeBack: false };
}

function limitError({ keyspace, ref }: PlacedKey): StoreError {
  const limit = maxUnconfirmedIncrements;
  const problem = `the record has had too many increments while most of its replicas were unreachable (limit ${limit}). Retry when they are back. A model with @generated IDs has no such limit.`;
  const details = { key: ref.key, limit, used: limit, retryAfterMs: 1_000 };
  return new StoreError('LIMIT_EXCEEDED', cannot('write to', keyspace, problem), details);
}
