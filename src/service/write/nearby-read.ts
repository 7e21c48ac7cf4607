import { registerOf, unreplacedVersions, type Cell } from '../../causality/cell.ts';
import { hasPendingResolution, isBeingResolved } from '../../causality/outcomes.ts';
import type { Deps } from '../../coordinator/deps.ts';
import { read } from '../../coordinator/read/read.ts';
import { StoreError } from '../../errors.ts';
import { majority } from '../../placement/quorum.ts';
import { claimsKey } from '../records/record-write.ts';
import { firstOutcome } from './idempotency.ts';
import type { AppliedWrite, PreparedWrite } from './prepared-write.ts';
import { hasLocalMajority, isLocal, localMajority, nearestMajority } from './write-quorums.ts';

export interface NearbyRead {
  readonly cell: Cell;
  /** The response to repeat, if a local write found its first attempt. */
  readonly repeated?: AppliedWrite;
  /** Set if the cell may lack writes that were acknowledged at the write's level. */
  readonly isLookUpOnly?: true;
}

/**
 * Makes the read that precedes a write in the gateway's region. Returns undefined if the write needs no read, or if
 * only other regions can give the answer. See docs/internals/unknown-outcomes.md.
 */
export async function readNearby(
  deps: Deps,
  prepared: PreparedWrite,
): Promise<NearbyRead | undefined> {
  const { key, plan, retryable, replacesCurrent, change } = prepared;
  if (isRaised(prepared)) return undefined;
  if (isLocal(key, nearestMajority(key, plan))) return retryable && lookUpLocally(deps, prepared);
  const needsState = replacesCurrent || change.keepExpiry === true;
  if (!retryable && !needsState) return undefined;
  const need = overlappingCount(prepared);
  if (need !== undefined) return readOverlapping(deps, prepared, need);
  // A second LWW attempt gets a later stamp, so it must not miss a first one that a global majority acknowledged.
  const canMissAttempt = !key.convergence.isLww || plan.scope === 'each';
  if (needsState || !canMissAttempt || !hasLocalMajority(key)) return undefined;
  return lookUpBeforeForward(deps, prepared);
}

/** Such a write needs a global majority at every level. */
function isRaised({ key, record, guard }: PreparedWrite): boolean {
  if (claimsKey(record) || record?.needsConsensus) return true;
  return guard !== undefined && !key.convergence.isLww;
}

async function lookUpLocally(deps: Deps, prepared: PreparedWrite): Promise<NearbyRead | undefined> {
  const { key, plan, retryable, change } = prepared;
  const found = await read(deps, key, localMajority(plan));
  const { cell } = found;
  const first = retryable && firstOutcome(cell, retryable, deps.clock.nowMs());
  // Only a global majority knows whether a fence, or an attempt made by consensus, was chosen.
  if (first?.ballot !== undefined || isBeingResolved(cell, change.writeId)) return undefined;
  return first ? { cell, repeated: { ...found, isRepeated: true } } : { cell };
}

/**
 * Returns the number of replicas that overlaps with every global majority, if the write is at QUORUM and its region
 * has that many. That is the case for two regions of equal size.
 */
function overlappingCount({ key, plan, level }: PreparedWrite): number | undefined {
  const quorum = majority(key.replicationFactor);
  if (plan.need !== quorum || plan.scope === 'each' || level.floor !== 'none') return undefined;
  const need = key.replicationFactor - quorum + 1;
  const local = key.targets.filter(({ isRemote, replica }) => !isRemote && replica.votes);
  return local.length >= need ? need : undefined;
}

/** Needs no write-back, because the write itself takes what it builds on to a majority. */
async function readOverlapping(
  deps: Deps,
  prepared: PreparedWrite,
  need: number,
): Promise<NearbyRead | undefined> {
  const { cell } = await read(deps, prepared.key, { ...prepared.plan, need, writeBack: false });
  const register = registerOf(cell);
  const mayBeUnchosen = register !== undefined && unreplacedVersions(cell).includes(register);
  return !mayBeUnchosen && isNewWrite(deps, prepared, cell) ? { cell } : undefined;
}

/** If this misses an attempt in another region, the forward step meets it, and the record collapses the two. */
async function lookUpBeforeForward(
  deps: Deps,
  prepared: PreparedWrite,
): Promise<NearbyRead | undefined> {
  const { key, plan } = prepared;
  // The level does not depend on this region, so leave time to read the others.
  const deadlineMs = (deps.clock.monotonicMs() + plan.deadlineMs) / 2;
  try {
    const { cell } = await read(deps, key, {
      ...localMajority(plan),
      writeBack: false,
      deadlineMs,
    });
    return isNewWrite(deps, prepared, cell) ? { cell, isLookUpOnly: true } : undefined;
  } catch (error) {
    if (error instanceof StoreError) return undefined;
    throw error;
  }
}

/** Reports whether the cell shows no earlier attempt and no pending fence. Throws like `firstOutcome`. */
function isNewWrite({ clock }: Deps, { retryable }: PreparedWrite, cell: Cell): boolean {
  if (hasPendingResolution(cell)) return false;
  return !retryable || firstOutcome(cell, retryable, clock.nowMs()) === undefined;
}
