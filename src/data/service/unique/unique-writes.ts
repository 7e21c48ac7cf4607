import { emptyCell, type Cell } from '../../../replication/causality/cell.ts';
import type { PlacedKey, Plan } from '../../../replication/coordinator/plan.ts';
import { StoreError } from '../../../base/errors.ts';
import type { Draft } from '../../../replication/paxos/proposer.ts';
import { cellOf } from '../../../replication/transactions/committed-view.ts';
import type { Index, IndexViolation } from '../../metadata/indexes/index-record.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Intents } from '../transactions/intents.ts';
import type { Participant } from '../transactions/participant.ts';
import type { Dependents } from '../transactions/prepare.ts';
import { runTransaction } from '../transactions/run-transaction.ts';
import { changedClaimKeys, changesClaims, claimChangesOf } from './claim-changes.ts';
import { claimDependents, deleteIfExpired, type DependentsDeps } from './claim-dependents.ts';
import { KnownCatalog } from './known-catalog.ts';

export interface UniqueDeps extends DependentsDeps {
  readonly intents: Intents;
}

/** A key of a client's keyspace. */
interface ClientKey {
  readonly keyspace: Keyspace;
  readonly key: PlacedKey;
}

/** Returns whether a write changes the key's unique terms or their expiry, and so must run as a transaction. */
export function needsClaims(
  { claims, coordinator }: UniqueDeps,
  catalog: KnownCatalog,
  { state, draft }: { state: Cell; draft: Draft },
): boolean {
  if (!catalog.hasUniqueIndex) return false;
  const horizonMs = claims.horizonAt(coordinator.clock.nowMs());
  return changesClaims(catalog.changeOf(state, cellOf(draft)), horizonMs);
}

function claimsOf(
  { claims, coordinator }: UniqueDeps,
  catalog: KnownCatalog,
  { state, draft }: { state: Cell; draft: Draft },
): readonly PlacedKey[] {
  if (!catalog.hasUniqueIndex) return [];
  const horizonMs = claims.horizonAt(coordinator.clock.nowMs());
  const names = changedClaimKeys(catalog.changeOf(state, cellOf(draft)), horizonMs);
  return names.map((name) => claims.place(name));
}

/** Returns the participants and dependents of a transaction that enforces the unique indexes of its keyspaces. */
export function withClaims(
  deps: UniqueDeps,
  steps: readonly (Participant & ClientKey)[],
): { readonly participants: readonly Participant[]; readonly dependents: Dependents } {
  const catalogs: KnownCatalog[] = [];
  const participants = steps.map((step): Participant => {
    const known = new KnownCatalog(step.keyspace, step.key);
    catalogs.push(known);
    return {
      ...step,
      operation: { decide: (state) => known.mark(step.operation.decide(state)) },
      nextKeys: (state, draft) => claimsOf(deps, known, { state, draft }),
    };
  });
  const dependents: Dependents = (locked, nowMs) => {
    const changes = locked.flatMap(({ before, after }, position) => {
      const known = catalogs[position];
      return known?.hasUniqueIndex && after !== before ? [known.changeOf(before, after)] : [];
    });
    const horizonMs = deps.claims.horizonAt(nowMs);
    return claimDependents(deps, claimChangesOf(changes, horizonMs), { locked, nowMs });
  };
  return { participants, dependents };
}

/** Locks a key and claims all of its terms in one index. Returns the violation that prevents it, if any. */
export async function claimExistingKey(
  deps: UniqueDeps,
  request: { keyspace: Keyspace; index: Index; key: string; plan: Plan },
): Promise<IndexViolation | undefined> {
  const { keyspace, index, key, plan } = request;
  const { claims, cluster, coordinator } = deps;
  const decide = (cell: Cell) =>
    deleteIfExpired(claims, keyspace, { cell, nowMs: coordinator.clock.nowMs() });
  const participant = { key: cluster.placeKey(keyspace, key), operation: { decide } };
  const dependents: Dependents = (locked, nowMs) => {
    const after = locked[0]?.after ?? emptyCell;
    const change = { keyspace, indexes: [index], key, before: emptyCell, after };
    return claimDependents(deps, claimChangesOf([change], nowMs), { locked, nowMs });
  };
  try {
    await runTransaction(deps.intents, { participants: [participant], dependents, plan });
    return undefined;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    const { existingKey, reason } = error.details as Omit<IndexViolation, 'key'>;
    if (error.code === 'UNIQUE_VIOLATION') return { key, existingKey };
    if (error.code === 'BAD_USER_INPUT' && reason) return { key, reason };
    throw error;
  }
}
