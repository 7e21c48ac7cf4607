import { emptyCell, type Cell } from '../../causality/cell.ts';
import { PI } from '../../causality/dot.ts';
import type { ConsensusRequest, ConsensusResult } from '../../coordinator/agreement.ts';
import type { PlacedKey, Plan } from '../../coordinator/plan.ts';
import { StoreError } from '../../errors.ts';
import type { Decision, Draft } from '../../paxos/proposer.ts';
import type { Evaluation } from '../../transactions/operations.ts';
import type { Index, IndexViolation } from '../indexes/index-api.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import type { Intents } from '../transactions/intents.ts';
import type { Participant } from '../transactions/participant.ts';
import type { Dependents } from '../transactions/prepare.ts';
import { runTransaction } from '../transactions/run-transaction.ts';
import { changesClaims, claimChangesOf } from './claim-changes.ts';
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

/** Ends a round whose write needs claims, and so must run as a transaction. */
class ClaimsRequired extends StoreError {
  constructor() {
    super('CONTENDED', 'The write changes a value of a unique index.');
  }
}

/**
 * Runs a write to one key like `Consensus.run`, and enforces the keyspace's unique indexes. It takes one round unless
 * it changes the key's unique terms or their expiry.
 */
export async function writeWithClaims<Result extends Evaluation>(
  deps: UniqueDeps,
  { keyspace, key }: ClientKey,
  request: ConsensusRequest<Result>,
): Promise<Omit<ConsensusResult<Result>, 'acceptedCells'>> {
  const { intents, coordinator, claims } = deps;
  const { operation, plan, writeId } = request;
  const known = new KnownCatalog(keyspace, key);
  const decide = (state: Cell, ballot?: number): Decision<Result> => {
    const decision = known.mark(operation.decide(state, ballot));
    if (decision.kind !== 'write' || !known.hasUniqueIndex) return decision;
    const horizonMs = claims.horizonAt(coordinator.clock.nowMs());
    const change = known.changeOf(state, cellOf(decision.draft));
    if (changesClaims(change, horizonMs)) throw new ClaimsRequired();
    return decision;
  };
  for (;;) {
    try {
      return await intents.consensus.run(key, { ...request, operation: { ...operation, decide } });
    } catch (error) {
      if (!(error instanceof ClaimsRequired)) throw error;
    }
    const parts = withClaims(deps, [{ keyspace, key, operation }]);
    const { applied, keys } = await runTransaction(intents, { ...parts, plan, writeId });
    const [written] = keys;
    if (applied && written) return { ...written, result: written.result as Result };
    // The key has changed and fails the write's expectation. Only a round can record that for an idempotency key.
  }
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
    return { ...step, operation: { decide: (state) => known.mark(step.operation.decide(state)) } };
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

/** A consensus write replaces every version that its round has read. */
function cellOf({ version }: Draft): Cell {
  const dot = { actor: PI, counter: 1 };
  return { siblings: [{ ...version, dot }], context: new Map([[PI, dot.counter]]) };
}
