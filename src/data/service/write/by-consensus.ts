import { ordinaryPart, visibleVersions, type Cell } from '../../../replication/causality/cell.ts';
import { PI } from '../../../replication/causality/dot.ts';
import type { ChosenMarker } from '../../../replication/coordinator/consensus/chosen-marker.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { checkEnoughReplicas } from '../../../replication/coordinator/errors.ts';
import { planForKey, type PlacedKey, type Plan } from '../../../replication/coordinator/plan.ts';
import { replicateCell } from '../../../replication/coordinator/read/read-covering.ts';
import { read } from '../../../replication/coordinator/read/read.ts';
import { satisfiesGroups } from '../../../replication/coordinator/region-quorum.ts';
import { isDisputed } from '../../../replication/coordinator/write/change.ts';
import { idempotencyMismatchError, StoreError } from '../../../base/errors.ts';
import type { Decision, Operation } from '../../../replication/paxos/proposer.ts';
import { toEntry } from '../entry.ts';
import { levels } from '../../metadata/levels.ts';
import { mayChangeWithLookups } from '../transactions/participant.ts';
import { runTransaction } from '../transactions/run-transaction.ts';
import { findLock, waitForLock, type Wait } from '../transactions/waiting-consensus.ts';
import { KnownCatalog } from '../unique/known-catalog.ts';
import { needsClaims, withClaims, type UniqueDeps } from '../unique/unique-writes.ts';
import { writeByQuorum, type QuorumDeps } from './by-quorum.ts';
import type { CascadeWriteDeps } from './cascade-writes.ts';
import {
  evaluate,
  limitToState,
  meetsExpectation,
  missedVersions,
  outcomeOf,
  requiresCurrentContext,
  type Refusal,
  type Result,
  type Step,
} from './evaluate.ts';
import type { AppliedWrite, PreparedWrite } from './prepared-write.ts';
import { marksChosenVersions, ordinaryRouteOf, type Route } from './route.ts';
import { localMajority } from './write-quorums.ts';
import { sameInEachAttempt, unlessLong } from '../../../base/runtime/pauses.ts';

export interface WriterDeps extends QuorumDeps, CascadeWriteDeps {
  readonly unique: UniqueDeps;
  readonly marker: ChosenMarker;
}

/** The outcome of one round. `claims` means that the write changes a unique value, and so needs a transaction. */
type Outcome = Step | Wait | { readonly kind: 'claims' };

/**
 * Writes one version by consensus. If the write has an expectation that fails, `applied` is false and `cell` is the
 * current state.
 *
 * The regional steps run outside the rounds, because a round is shared with requests that must not wait for a region.
 *
 * Throws the refusals of `evaluate`, UNIQUE_VIOLATION, and the errors of consensus.
 */
export async function writeByConsensus(
  deps: WriterDeps,
  write: PreparedWrite,
  { raisedBy, readFirst, plan, after }: Route,
): Promise<AppliedWrite> {
  const { key } = write;
  const { scope, ...roundPlan } = plan;
  // LOCAL_QUORUM readers rely on a keyspace's regional minimum, so it holds for a LINEARIZABLE write too.
  const regionalPlan: Plan | false =
    after.includes('regions') && (scope ? plan : { ...write.plan, scope: 'each' });
  if (readFirst === 'regions') await gatherRegionalWrites(deps, key, plan);
  else if (regionalPlan)
    checkEnoughReplicas(key, planForKey(key, regionalPlan), {
      verb: 'write',
      keyspace: key.keyspace,
    });
  if (readFirst === 'session') await gatherSessionWrites(deps, write, roundPlan);
  const written = await runRounds(deps, write, roundPlan);
  if ('kind' in written) {
    const sibling = { ...write, plan, change: limitToState(write.change, written.state) };
    const stored = await writeByQuorum(deps, sibling, ordinaryRouteOf(sibling));
    if (stored === 'undecided') throw new Error('a raised write was left to its fixed fields');
    return { ...stored, raisedTo: { plan } };
  }
  if (written.applied && key.regions && marksChosenVersions(write.keyspace))
    deps.marker.markSoon(key, written.cell);
  if (regionalPlan && written.applied)
    await confirmInRegions(deps, { ...write, plan: regionalPlan }, written);
  if (!raisedBy) return written;
  return { ...written, raisedTo: { plan, name: 'LINEARIZABLE', level: levels.LINEARIZABLE } };
}

/** Runs rounds until one of them settles the write. Most writes take one. */
async function runRounds(
  deps: WriterDeps,
  write: PreparedWrite,
  plan: Plan,
): Promise<AppliedWrite | Extract<Step, { kind: 'sibling' }>> {
  const { key, change, retryable } = write;
  const { intents } = deps.unique;
  // An earlier attempt may be accepted by a minority. Only a round that a majority accepts rules it out.
  let alwaysAccepts = false;
  const owner = {};
  for (;;) {
    const request = {
      plan,
      operation: operationOf(deps, write),
      writeId: change.writeId,
      owner,
      precedesWrite: ({ kind }: Outcome) =>
        kind === 'claims' || (kind === 'refuse' && write.guard?.lacksInputs?.() === true),
    };
    const round = await intents.coordinator.consensus.run(
      key,
      alwaysAccepts ? { ...request, alwaysAccepts } : request,
    );
    const outcome = round.result;
    switch (outcome.kind) {
      case 'write':
      case 'answer':
        return complete(write, { ...round, result: outcome.result });
      case 'wait':
        await waitForLock(intents, key, { ...outcome, plan });
        break;
      case 'claims': {
        const written = await writeWithClaims(deps, write, plan);
        if (written) return written;
        break;
      }
      case 'sibling':
        if (!retryable || alwaysAccepts) return outcome;
        alwaysAccepts = true;
        break;
      case 'refuse':
        alwaysAccepts = await retryRefused(write, outcome, alwaysAccepts);
    }
  }
}

/** Returns whether the next round must be accepted. Throws the refusal if no other round can change it. */
async function retryRefused(
  { guard, retryable }: PreparedWrite,
  { error, isFinal }: Refusal,
  wasAccepted: boolean,
): Promise<boolean> {
  if (mayChangeWithLookups(error) && (await guard?.refresh())) return false;
  if (isFinal || !retryable || wasAccepted) throw error;
  return true;
}

/** A round stores only a draft, and the idempotency record of an `answer`. A refused writer leaves no trace. */
function operationOf(deps: WriterDeps, write: PreparedWrite): Operation<Outcome> {
  const catalog = new KnownCatalog(write.keyspace, write.key);
  return {
    decide(state, ballot) {
      const step = findLock(state, ballot) ?? evaluateNow(deps, write, state);
      if (step.kind !== 'write') return { kind: 'answer', result: step };
      const { draft } = step;
      const decision = catalog.mark<Outcome>({ kind: 'write', draft, result: step });
      return needsClaims(deps.unique, catalog, { state, draft })
        ? { kind: 'answer', result: { kind: 'claims' } }
        : decision;
    },
    expects: conditionOf(deps, write),
    outcomeFor: (step) => (step.kind === 'answer' ? outcomeOf(write, step.result) : undefined),
  };
}

export function evaluateNow({ clock, hybridClock }: Deps, write: PreparedWrite, state: Cell): Step {
  const nowMs = sameInEachAttempt('now', () => clock.nowMs());
  const stamp = () => sameInEachAttempt(`stamp ${write.change.writeId}`, () => hybridClock.tick());
  return evaluate(write, state, { nowMs, stamp });
}

function conditionOf({ clock }: Deps, write: PreparedWrite): Operation<Outcome>['expects'] {
  const { keyspace, key, expect } = write;
  if (requiresCurrentContext(write))
    return (state) => missedVersions(write, state, clock.nowMs()).length === 0;
  if (!expect) return undefined;
  const isMet = (cell: Cell): boolean =>
    meetsExpectation(toEntry(keyspace, key.ref.key, { cell, nowMs: clock.nowMs() }), expect);
  // It only orders the waiting operations, which is not worth a long merge.
  return (cell) => unlessLong(() => isMet(cell), clock) ?? true;
}

/** Returns undefined if the key has changed so that the write does not apply. The next round finds out why. */
async function writeWithClaims(
  deps: WriterDeps,
  write: PreparedWrite,
  plan: Plan,
): Promise<AppliedWrite | undefined> {
  const { keyspace, key, change } = write;
  const decide = (state: Cell): Decision<Result> => {
    const step = evaluateNow(deps, write, state);
    if (step.kind === 'write' || step.kind === 'answer') return step;
    return { kind: 'answer', result: { applied: false, overwritten: 0 } };
  };
  const parts = withClaims(deps.unique, [{ keyspace, key, operation: { decide } }]);
  const request = { ...parts, plan, writeId: change.writeId };
  const { applied, keys } = await runTransaction(deps.unique.intents, request);
  const [written] = keys;
  return applied && written
    ? complete(write, { ...written, result: written.result as Result })
    : undefined;
}

function complete(
  write: PreparedWrite,
  { cell, receipt, result }: Pick<AppliedWrite, 'cell' | 'receipt'> & { result: Result },
): AppliedWrite {
  if (isDisputed(cell, write.change)) throw idempotencyMismatchError('UNKNOWN');
  const { applied, overwritten, isRepeated } = result;
  return { cell, receipt, applied, overwritten, isRepeated };
}

/** Brings the ordinary writes that the level must see to a global majority, where the round finds them. */
async function gatherRegionalWrites(deps: Deps, key: PlacedKey, plan: Plan): Promise<void> {
  if (plan.scope === 'local') {
    const { cell } = await read(deps, key, { ...localMajority(plan), writeBack: false });
    if (!hasOrdinaryVersion(cell)) return;
  }
  await read(deps, key, plan);
}

async function gatherSessionWrites(deps: Deps, write: PreparedWrite, plan: Plan): Promise<void> {
  const cell = await write.readCurrent();
  if (hasOrdinaryVersion(cell))
    await replicateCell(deps, write.key, { plan, cell: ordinaryPart(cell) });
}

function hasOrdinaryVersion(cell: Cell): boolean {
  return visibleVersions(cell).some(({ dot }) => dot.actor !== PI);
}

/** Brings a chosen write to the regional majorities, unless its round has reached them. Throws WRITE_UNCERTAIN. */
async function confirmInRegions(
  deps: Deps,
  { key, plan, change }: PreparedWrite,
  { receipt, isRepeated }: AppliedWrite,
): Promise<void> {
  const hasAccepted = (id: string): boolean =>
    receipt.replicas.some(({ replica, status }) => replica === id && status === 'OK');
  const isCurrent = !isRepeated && receipt.epoch === key.epoch;
  if (isCurrent && satisfiesGroups(planForKey(key, plan).groups, hasAccepted)) return;
  try {
    await read(deps, key, plan);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    const { required = receipt.required, received = 0, perReplica = [], region } = error.details;
    throw new StoreError(
      'WRITE_UNCERTAIN',
      `The write to keyspace "${key.keyspace}" is stored on a majority, but did not reach the regional majorities of its level in time.`,
      { required, acknowledged: received, perReplica, region, writeId: change.writeId },
    );
  }
}
