import { join, ordinaryPart, seenOf, type Cell } from '../../causality/cell.ts';
import { hasCandidates } from '../../causality/provisional.ts';
import { merge } from '../../causality/version-vector.ts';
import type { Deps } from '../../coordinator/deps.ts';
import type { Plan } from '../../coordinator/plan.ts';
import { read } from '../../coordinator/read/read.ts';
import type { AttemptConfirmer } from '../../coordinator/write/attempt-confirmer.ts';
import type { Change } from '../../coordinator/write/change.ts';
import { write } from '../../coordinator/write/write.ts';
import { writeLww } from '../../coordinator/write/write-lww.ts';
import { StoreError } from '../../errors.ts';
import { majority } from '../../placement/quorum.ts';
import { writeByConsensus, type WriteDeps } from './consensus-write.ts';
import { withCutOffAdvice } from './cut-off-advice.ts';
import { writeDocument } from './documents.ts';
import { checkRivals, checkUnsharedRecords, firstOutcome } from './idempotency.ts';
import { agreeForIndexes } from './index-agreement.ts';
import { applyKeepExpiry } from './keep-expiry.ts';
import { readNearby } from './nearby-read.ts';
import { policies } from '../policies.ts';
import { confirmExistence } from '../records/record-read.ts';
import { claimsKey } from '../records/record-write.ts';
import type { VerifiedExpectation, PreparedWrite, AppliedWrite } from './prepared-write.ts';
import { levels } from '../levels.ts';
import { throwWithWriteId } from './uncertain-error.ts';
import { limitToState, SiblingRequired, untilGuardDecides } from './write-guard.ts';
import {
  confirmInRegions,
  gatherRegionalWrites,
  withRegionalMinimum,
} from './regional-consensus.ts';
import { globalMajority, isGlobal, isLocal, nearestMajority } from './write-quorums.ts';

export interface WriterDeps extends WriteDeps {
  readonly confirmer: AttemptConfirmer;
}

/**
 * Writes one version, by quorum or by consensus as its level requires. Throws the errors of `write`, `writeLww` and
 * `writeByConsensus`.
 */
export function writeVersion(deps: WriterDeps, prepared: PreparedWrite): Promise<AppliedWrite> {
  const unguarded =
    prepared.level.route === 'consensus' ? writeLinearizable : ordinaryRoute(prepared);
  const route = mustRaise(prepared) ? writeGuarded : unguarded;
  const writing = route(deps, prepared);
  const completing = policies[prepared.keyspace.conflicts].merges
    ? writing.then((written) => agreeForIndexes(deps, prepared, written))
    : writing;
  return completing.catch((error: unknown) =>
    throwWithWriteId(prepared, withCutOffAdvice(prepared, error)),
  );
}

function writeLinearizable(deps: WriterDeps, prepared: PreparedWrite): Promise<AppliedWrite> {
  return withRegionalMinimum(deps, prepared, () => writeByConsensus(deps, prepared));
}

function ordinaryRoute({ key, plan }: PreparedWrite): typeof writeOrdinary {
  return key.regions && !plan.scope ? writeInAnyLayout : writeOrdinary;
}

/** Starts over if a write chose a local quorum that its level does not require, and a move has taken it away. */
async function writeInAnyLayout(deps: WriterDeps, prepared: PreparedWrite): Promise<AppliedWrite> {
  try {
    return await writeOrdinary(deps, prepared);
  } catch (error) {
    if (!(error instanceof StoreError) || error.code !== 'LEVEL_NOT_ALLOWED') throw error;
    return writeOrdinary(deps, { ...prepared, key: await prepared.key.relocate() });
  }
}

/** Without consensus, a guard only hides the record from a typed mutation's existence check. */
function mustRaise({ keyspace, guard, record, level }: PreparedWrite): boolean {
  if (guard) return policies[keyspace.conflicts].consensus;
  return record?.needsConsensus === true && level.route !== 'consensus';
}

/** Runs a CAS, always by consensus. A failed expectation is a result, not an error. */
export function compareAndSet(
  deps: WriteDeps,
  prepared: PreparedWrite,
  expect: VerifiedExpectation | undefined,
): Promise<AppliedWrite & { applied: boolean }> {
  return withRegionalMinimum(deps, prepared, () => writeUntilDecided(deps, prepared, expect))
    .then((written) => (written.applied ? agreeForIndexes(deps, prepared, written) : written))
    .catch((error: unknown) => throwWithWriteId(prepared, error));
}

function writeUntilDecided(
  deps: WriteDeps,
  prepared: PreparedWrite,
  expect?: VerifiedExpectation,
): ReturnType<typeof writeByConsensus> {
  return untilGuardDecides(prepared.guard, () => writeByConsensus(deps, prepared, expect));
}

/** Writes by consensus. A write that has to become a sibling continues as an ordinary write to a majority. */
async function writeGuarded(deps: WriterDeps, prepared: PreparedWrite): Promise<AppliedWrite> {
  const { startMs, deadlineMs, need, scope } = prepared.plan;
  // The plan is rebuilt without `sloppy`, because a later round would not see a hint.
  const quorum = Math.max(need, majority(prepared.keyspace.replicationFactor));
  const roundPlan = { startMs, deadlineMs, need: quorum, writeBack: true };
  const plan: Plan = scope && prepared.key.regions ? { ...roundPlan, scope } : roundPlan;
  if (plan.scope) await gatherRegionalWrites(deps, prepared.key, plan);
  try {
    const round = () => writeUntilDecided(deps, { ...prepared, plan: roundPlan });
    const written = await (plan.scope ? round() : withRegionalMinimum(deps, prepared, round));
    if (plan.scope) await confirmInRegions(deps, { ...prepared, plan }, written);
    return { ...written, raisedTo: { plan, name: 'LINEARIZABLE', level: levels.LINEARIZABLE } };
  } catch (error) {
    if (!(error instanceof SiblingRequired)) throw error;
    const change = limitToState(prepared.change, error.state);
    return { ...(await writeOrdinary(deps, { ...prepared, plan, change })), raisedTo: { plan } };
  }
}

async function writeOrdinary(deps: WriterDeps, prepared: PreparedWrite): Promise<AppliedWrite> {
  const { key, retryable } = prepared;
  const nearby = key.regions && (await readNearby(deps, prepared));
  if (nearby?.repeated) return nearby.repeated;
  const quorumPlan = globalMajority(key, prepared.plan);
  // The write-back brings a first attempt to a quorum, so that a retry is as durable as its level promises.
  const before = retryable && !nearby ? await read(deps, key, quorumPlan) : undefined;
  const first = before && (await findFirstAttempt(deps, { ...prepared, plan: quorumPlan }, before));
  if (first) return { ...first, isRepeated: true };
  const found = (nearby ?? before)?.cell;
  if (found && key.regions) checkCapacity(deps, prepared, found);
  const majorityCell = nearby?.isLookUpOnly ? undefined : found;
  const nowMs = deps.clock.nowMs();
  const current = await readAndCheck(deps, prepared, { majorityCell, nowMs });
  return storeOrdinary(deps, prepared, { current, majorityCell, found, nowMs });
}

/** The states of a key that were read before a write. */
interface PriorStates {
  /** The state that the write builds on. */
  readonly current: Cell | undefined;
  /** The result of a read that overlaps with every write at this level. */
  readonly majorityCell: Cell | undefined;
  /** The state that the replicas probably hold. */
  readonly found: Cell | undefined;
  /** The one time at which they are evaluated. A record that is found alive must not lose its expiry. */
  readonly nowMs: number;
}

async function storeOrdinary(
  deps: Deps,
  prepared: PreparedWrite,
  { current, majorityCell, found, nowMs }: PriorStates,
): Promise<AppliedWrite> {
  const { key, keyspace, retryable } = prepared;
  const plan = planOf(prepared);
  const replaced = prepared.replacesCurrent ? current : undefined;
  const { merges, mintsDots } = policies[keyspace.conflicts];
  let { change } = prepared;
  if (retryable && key.regions) change = { ...change, isRegional: true };
  if (merges) {
    const known = withoutUnchosen(current, majorityCell);
    return writeDocument(deps, { key, plan, change, current: known, replaced });
  }
  if (replaced) change = extendToReplace(change, replaced);
  if (current) change = applyKeepExpiry(change, { keyspace, cell: current, nowMs });
  if (mintsDots) return write(deps, key, { plan, change });
  // Only a global majority's look-up is certain to find an attempt that a read has returned.
  if (change.isRegional && (plan.scope || !isGlobal(key, prepared.plan)))
    change = { ...change, isProvisional: true };
  const result = await writeLww(deps, key, { plan, change, expected: key.regions && found });
  if (result.superseded === false) return result;
  // A version with a later stamp won, so the response shows that version.
  const winner = result.superseded === true ? await readOne(deps, prepared) : result.superseded;
  return { ...result, cell: winner ? key.convergence.join(result.cell, winner) : result.cell };
}

/**
 * Two creations with one ID must overlap at every level. So must two attempts with one idempotency key, but at a local
 * level only within their region.
 */
function planOf({ key, plan, retryable, record }: PreparedWrite): Plan {
  if (!retryable && !claimsKey(record)) return plan;
  const majorityFor = claimsKey(record) ? globalMajority : nearestMajority;
  return { ...majorityFor(key, plan), writeBack: plan.writeBack };
}

/** A refused write starts the confirmation itself, because no other write may be left to do so. */
function checkCapacity(
  { confirmer }: WriterDeps,
  { key, retryable }: PreparedWrite,
  cell: Cell,
): void {
  if (!retryable) return;
  // An LWW write returns only its own record, so `cell` is the one to check.
  if (key.convergence.isLww) confirmer.confirmIfDue(key, cell);
  try {
    checkUnsharedRecords(cell);
    checkRivals(cell);
  } catch (error) {
    confirmer.confirmIfDue(key, cell);
    if (hasCandidates(cell)) confirmer.finalize(key, cell);
    throw error;
  }
}

/** Returns the result to repeat if an earlier attempt was applied. `before` comes from a majority read. */
async function findFirstAttempt(
  { clock, consensus }: Deps,
  { key, plan, retryable }: PreparedWrite,
  before: AppliedWrite,
): Promise<AppliedWrite | undefined> {
  const recordIn = (cell: Cell) => retryable && firstOutcome(cell, retryable, clock.nowMs());
  const record = recordIn(before.cell);
  if (record?.ballot === undefined) return record && before;
  // Joins retain the record of a proposal that lost. Only a round can tell, and its accept makes the answer final.
  const { result, cell, receipt } = await consensus.run(key, {
    plan,
    operation: { decide: (state) => ({ kind: 'answer', result: recordIn(state) }) },
    alwaysAccepts: true,
  });
  return result && { cell, receipt };
}

/**
 * Ignores consensus versions that only a session's read found: one replica may hold a version that was never chosen.
 */
function withoutUnchosen(cell: Cell | undefined, onMajority: Cell | undefined): Cell | undefined {
  if (!cell || !onMajority || cell === onMajority) return cell;
  return join(onMajority, ordinaryPart(cell));
}

function extendToReplace(change: Change, cell: Cell): Change {
  const { context, writeIds } = seenOf(cell);
  const seen = {
    context: merge(context, change.seen.context),
    writeIds: [...new Set([...writeIds, ...change.seen.writeIds])],
  };
  return { ...change, seen };
}

/** Like `readIfNeeded`, and checks a typed mutation's plain value. A document is checked when its dot is minted. */
async function readAndCheck(
  deps: Deps,
  prepared: PreparedWrite,
  { majorityCell, nowMs }: Pick<PriorStates, 'majorityCell' | 'nowMs'>,
): Promise<Cell | undefined> {
  const { keyspace, record } = prepared;
  // Such a write comes here only to repeat an earlier attempt, whose idempotency record has just expired.
  if (record?.needsConsensus)
    throw new StoreError('CONTENDED', 'The record changed during the write. Retry it.');
  const found = await readIfNeeded(deps, prepared, majorityCell);
  if (!record || !found || policies[keyspace.conflicts].merges) return found;
  return confirmExistence(deps, prepared, { record, found, nowMs });
}

/** Returns the key's current state if the write depends on it. `majorityCell` comes from an earlier majority read. */
async function readIfNeeded(
  deps: Deps,
  { key, plan, change, level, replacesCurrent, readCurrent }: PreparedWrite,
  majorityCell: Cell | undefined,
): Promise<Cell | undefined> {
  if (!replacesCurrent && !change.keepExpiry) return majorityCell;
  // At a session level, only the session's own read is certain to cover its token.
  if (majorityCell && level.floor === 'none') return majorityCell;
  let cell = await readCurrent();
  if (!change.keepExpiry || isGlobal(key, plan)) return cell;
  const nearest = nearestMajority(key, plan);
  // The expiry is that of the version that the writer saw, which may be on other replicas or in another region.
  for (const next of isLocal(key, nearest) ? [nearest, globalMajority(key, plan)] : [nearest]) {
    if (key.convergence.reflects(cell, change.seen.context)) break;
    cell = key.convergence.join(cell, (await read(deps, key, next)).cell);
  }
  return cell;
}

/** Reads the key from one replica. Returns undefined if none responds. */
function readOne(deps: Deps, { key, plan }: PreparedWrite): Promise<Cell | undefined> {
  const { startMs, deadlineMs } = plan;
  return read(deps, key, { startMs, deadlineMs, need: 1, writeBack: false }).then(
    ({ cell }) => cell,
    () => undefined,
  );
}
