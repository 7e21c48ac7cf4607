import type { Cell } from '../../../replication/causality/cell.ts';
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import type { Decision } from '../../../replication/paxos/proposer.ts';
import { refName } from '../../../replication/replica/cell-ref.ts';
import { skewToleranceMs } from '../../../base/runtime/clock-median.ts';
import type { Evaluation } from '../../../replication/transactions/operations.ts';
import { toEntry } from '../entry.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { lockedError } from '../transactions/clear-intent.ts';
import type { LockedKey, Participant } from '../transactions/participant.ts';
import { checkNotHeld, holds, type ClaimChanges, type NewClaim } from './claim-changes.ts';
import { claimIn, type Claims, type ClaimsDeps } from './claims.ts';

export interface DependentsDeps extends Pick<ClaimsDeps, 'coordinator' | 'cluster'> {
  readonly claims: Claims;
}

type FindLocked = (key: PlacedKey) => LockedKey | undefined;

const applied = { applied: true } as const;
const lockOnly: Decision<Evaluation> = { kind: 'answer', result: applied };

/**
 * Returns the next keys that a transaction must lock for these changes: first the claims, and then the keys that had
 * claimed the same terms. Throws UNIQUE_VIOLATION.
 */
export function claimDependents(
  deps: DependentsDeps,
  { claimed, released }: ClaimChanges,
  { locked, nowMs }: { readonly locked: readonly LockedKey[]; readonly nowMs: number },
): readonly Participant[] {
  if (claimed.size + released.size === 0) return [];
  const { claims } = deps;
  const byName = new Map(locked.map((one) => [refName(one.participant.key.ref), one]));
  const findLocked: FindLocked = ({ ref }) => byName.get(refName(ref));
  const writes = [
    ...[...claimed].map(([name, { owner, expiresAtMs }]) =>
      participantOf(claims.place(name), () => claims.write(applied, owner, expiresAtMs)),
    ),
    ...[...released].map(([name, owner]) =>
      participantOf(claims.place(name), (state) =>
        claimIn(state, 0)?.owner === owner ? claims.write(applied, undefined) : lockOnly,
      ),
    ),
  ];
  const unlocked = writes.filter(({ key }) => !findLocked(key));
  return unlocked.length > 0 ? unlocked : checkOwners(deps, claimed, { findLocked, nowMs });
}

/** Checks the earlier owners that are locked, by their state after the transaction, and returns the others. */
function checkOwners(
  { claims, cluster }: DependentsDeps,
  claimed: ReadonlyMap<string, NewClaim>,
  { findLocked, nowMs }: { readonly findLocked: FindLocked; readonly nowMs: number },
): readonly Participant[] {
  const unlocked = new Map<string, Participant>();
  for (const [name, claim] of claimed) {
    const before = findLocked(claims.place(name))?.before;
    const existingKey = before && claimIn(before, claims.horizonAt(nowMs))?.owner;
    if (existingKey === undefined || existingKey === claim.owner) continue;
    const check = (cell: Cell): Decision<Evaluation> => {
      checkNotHeld(claim, { existingKey, cell, nowMs });
      return deleteIfExpired(claims, claim.keyspace, { cell, nowMs });
    };
    const key = cluster.placeKey(claim.keyspace, existingKey);
    const owner = findLocked(key);
    // The check in the round spares the owner a lock in the usual case. The next call checks all of its terms.
    if (!owner) unlocked.set(refName(key.ref), participantOf(key, check));
    // A key that the transaction only checks cannot be deleted, so it retries until every clock has passed the expiry.
    else if (
      check(owner.after).kind === 'write' &&
      holds(claim, owner.after, nowMs - skewToleranceMs)
    )
      throw lockedError(key);
  }
  return [...unlocked.values()];
}

/**
 * Deletes a key that has expired, and only locks any other. A gateway whose clock is behind would otherwise show it
 * beside the key that takes its term.
 */
export function deleteIfExpired(
  claims: Claims,
  keyspace: Keyspace,
  { cell, nowMs }: { readonly cell: Cell; readonly nowMs: number },
): Decision<Evaluation> {
  const isLiveAt = (atMs: number): boolean =>
    toEntry(keyspace, '', { cell, nowMs: atMs, ignoresLosers: true }).live.length > 0;
  return isLiveAt(0) && !isLiveAt(nowMs) ? claims.write(applied, undefined) : lockOnly;
}

function participantOf(key: PlacedKey, decide: Participant['operation']['decide']): Participant {
  return { key, operation: { decide } };
}
