import { hash } from 'node:crypto';
import type { Cell } from '../../../replication/causality/cell.ts';
import {
  isFenced,
  isResolvedAsNever,
  type OutcomeRecord,
} from '../../../replication/causality/outcomes.ts';
import {
  maxOutcomes,
  maxUnconfirmed,
  capacityDelayMs,
  minRecordAgeUs,
  unsharedRecords,
  retryPeriodUs,
} from '../../../replication/causality/record-retention.ts';
import { retryableId } from '../../../replication/causality/write-id.ts';
import { isDisputed } from '../../../replication/coordinator/write/change.ts';
import {
  fencedRetryError,
  idempotencyMismatchError,
  StoreError,
  cannot,
} from '../../../base/errors.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { PI } from '../../../replication/causality/dot.ts';
import { ballotTimeUs } from '../../../replication/causality/ballot.ts';

/** The identity of a write that has an idempotency key. */
export interface Retryable {
  /** The same for every attempt with this idempotency key, regardless of its arguments. */
  readonly id: string;
  readonly fingerprint: string;
}

/**
 * Derives a write's identity from its tenant, keyspace, key and idempotency key. `fingerprintInputs` are the arguments
 * that a retry must repeat.
 */
export function retryable(
  target: { keyspace: Keyspace; key: string },
  idempotencyKey: string,
  fingerprintInputs: readonly unknown[],
): Retryable {
  const { tenant, storageName } = target.keyspace;
  const name = hash('sha256', JSON.stringify([tenant, storageName, target.key, idempotencyKey]));
  return {
    id: retryableId(name.slice(0, 32)),
    fingerprint: hash('sha256', JSON.stringify(fingerprintInputs)).slice(0, 16),
  };
}

/** The ID includes the fingerprint, so that writes with different arguments never hide each other. */
export function writeIdOf({ id, fingerprint }: Retryable): string {
  return `${id}-${fingerprint}`;
}

/**
 * Throws LIMIT_EXCEEDED if the cell cannot retain another record until every region has it. Evicting one instead could
 * let a retry in another region apply twice.
 */
export function checkUnsharedRecords({ outcomes }: Cell): void {
  if (!outcomes || outcomes.size < maxUnconfirmed) return;
  const used = unsharedRecords(outcomes).length;
  if (used < maxUnconfirmed) return;
  throw new StoreError(
    'LIMIT_EXCEEDED',
    `Too many writes with an idempotency key to this key have not reached every region (limit ${maxUnconfirmed}). Retry when all regions are reachable, or write without an idempotency key.`,
    { limit: maxUnconfirmed, used, retryAfterMs: 1_000 },
  );
}

/** The size of the values that a key may retain behind its provisional LWW versions. */
const maxRivalBytes = 4 * 1024 * 1024;

/** Throws LIMIT_EXCEEDED if the cell cannot retain another displaced version. Dropping one instead could lose it. */
export function checkRivals({ siblings: [version] }: Cell): void {
  const rivals = version?.rivals ?? [];
  const used = rivals.reduce((sum, { value }) => sum + Buffer.byteLength(value ?? ''), 0);
  if (used < maxRivalBytes) return;
  throw new StoreError(
    'LIMIT_EXCEEDED',
    `The writes with an idempotency key to this key that have not reached every region are too large (${used} bytes; limit ${maxRivalBytes}). Retry when all regions are reachable, or write without an idempotency key.`,
    { limit: maxRivalBytes, used, retryAfterMs: 1_000 },
  );
}

/**
 * Returns the outcome of the first attempt, if the cell has recorded one.
 *
 * Throws BAD_USER_INPUT if that attempt had different arguments or was fenced, and LIMIT_EXCEEDED if the cell cannot
 * record another outcome yet.
 */
export function firstOutcome(
  cell: Cell,
  retry: Retryable,
  nowMs: number,
): OutcomeRecord | undefined {
  // Check this first: the only replica that accepted the write may still record it as applied.
  if (isResolvedAsNever(cell, writeIdOf(retry))) throw fencedRetryError();
  if (isDisputed(cell, { retryable: retry })) throw idempotencyMismatchError();
  const outcome = cell.outcomes?.get(retry.id);
  if (!outcome && isFenced(cell, writeIdOf(retry))) throw fencedRetryError();
  const retryAfterMs = outcome ? 0 : capacityDelayMs(cell.outcomes, nowMs * 1_000);
  if (retryAfterMs > 0) {
    // Evicting a recent record could let its retry apply twice, so reject the new write instead.
    throw new StoreError(
      'LIMIT_EXCEEDED',
      `Too many writes with an idempotency key to this key (limit ${maxOutcomes} in ${minRecordAgeUs / 1_000_000} seconds). Wait, then retry.`,
      { limit: maxOutcomes, used: maxOutcomes, retryAfterMs },
    );
  }
  return outcome;
}

/**
 * Reports whether an ordinary version has replaced an attempt of this consensus write that is too old to be retried.
 * That version would hide a new attempt too, by its ID, while the attempt would still hide what it replaces.
 */
export function wasReplacedLongAgo({ siblings }: Cell, writeId: string, nowMs: number): boolean {
  return siblings.some(
    ({ dot, replaces, past }) =>
      dot.actor !== PI &&
      replaces?.includes(writeId) &&
      ballotTimeUs(past?.get(PI) ?? 0) < nowMs * 1_000 - retryPeriodUs,
  );
}

export function lateRetryError(keyspace: string): StoreError {
  const problem =
    'this idempotency key was used more than 10 minutes ago, by a write that has since been replaced. Read the key, and use a new idempotency key to write again.';
  return new StoreError('CONFLICT', cannot('write to', keyspace, problem), { keyspace });
}
