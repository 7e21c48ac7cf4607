import {
  ballotOf,
  certainPart,
  emptyCell,
  join,
  ordinaryPart,
  seenOf,
  type Cell,
} from '../../../replication/causality/cell.ts';
import { hasPendingResolution, isBeingResolved } from '../../../replication/causality/outcomes.ts';
import { hasCandidates } from '../../../replication/causality/provisional.ts';
import { merge } from '../../../replication/causality/version-vector.ts';
import { unmarkedVersion } from '../../../replication/coordinator/consensus/chosen-marker.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { PlacedKey, Plan } from '../../../replication/coordinator/plan.ts';
import { read } from '../../../replication/coordinator/read/read.ts';
import type { AttemptConfirmer } from '../../../replication/coordinator/write/attempt-confirmer.ts';
import type { Change, MergingChange } from '../../../replication/coordinator/write/change.ts';
import {
  changedDuringWriteError,
  QuorumReadRequiredError,
  UnconfirmedIncrementsError,
} from '../../../replication/coordinator/write/compose-document.ts';
import { confirmForWrite } from '../../../replication/coordinator/write/confirm-generation.ts';
import { stampFor, writeLww } from '../../../replication/coordinator/write/write-lww.ts';
import {
  write as mintAndForward,
  type ReplicatedWrite,
  type WriteRequest,
} from '../../../replication/coordinator/write/write.ts';
import { StoreError } from '../../../base/errors.ts';
import { findChanged } from '../../../base/json/equal.ts';
import { documentFingerprints } from '../../../replication/merging/merged-cell.ts';
import { overlappingCount } from '../../../replication/placement/quorum.ts';
import type { RuleVerdict } from '../../rules/decide.ts';
import { toEntry, toEntryInTurn } from '../entry.ts';
import { policies } from '../../metadata/policies.ts';
import { notFoundError } from '../records/record-errors.ts';
import type { Entry, WriteGuard } from '../store.ts';
import { mayCreateByEdits, mayDeleteAbsentParent } from './cascade-writes.ts';
import { checkExistence, checkStored, withKeptExpiry } from './evaluate.ts';
import { findContext, findParentState } from './find-context.ts';
import { findEarlierCreation } from './generated-ids.ts';
import { checkRivals, checkUnsharedRecords, firstOutcome } from './idempotency.ts';
import type { AppliedWrite, PreparedWrite } from './prepared-write.ts';
import { throwIfRefused } from './reference-check.ts';
import { needsState, ordinaryRouteOf, triesFixedFields, type Route } from './route.ts';
import { checkUnused } from './unused-keys.ts';
import {
  globalMajority,
  isGlobal,
  isLocal,
  localMajority,
  nearestMajority,
} from './write-quorums.ts';
import { unlessLong, withPauses } from '../../../base/runtime/pauses.ts';

export interface QuorumDeps extends Deps {
  readonly confirmer: AttemptConfirmer;
}

/** The result of the route's first read. */
interface Found {
  readonly cell: Cell;
  /** The response to repeat, if the read found the write's first attempt. */
  readonly repeated?: AppliedWrite | undefined;
  /** Set if the cell may lack writes that were acknowledged at the write's level. */
  readonly isLookUpOnly?: true;
}

/**
 * Writes one ordinary version. Returns `undecided`, and writes nothing, if only consensus can check the write's guard or
 * create its record.
 * Throws the guard's denial, and the errors of `read`, `write` and `writeLww`.
 */
export function writeByQuorum(
  deps: QuorumDeps,
  write: PreparedWrite,
  route: Route,
): Promise<AppliedWrite | 'undecided'> {
  const writing = readAndStore(deps, write, route);
  if (!write.key.regions || write.plan.scope) return writing;
  // The route may have chosen a local quorum that the level does not require, and a move may have taken it away.
  return writing.catch(async (error: unknown) => {
    if (!(error instanceof StoreError) || error.code !== 'LEVEL_NOT_ALLOWED') throw error;
    const moved = { ...write, key: await write.key.relocate() };
    return readAndStore(deps, moved, ordinaryRouteOf(moved));
  });
}

async function readAndStore(
  deps: QuorumDeps,
  write: PreparedWrite,
  route: Route,
): Promise<AppliedWrite | 'undecided'> {
  const { key } = write;
  const stampUs = earlyStamp(deps, write);
  const found = startsWithLookUp(route) ? await lookUp(deps, write, route) : undefined;
  if (found?.repeated) return { ...found.repeated, isRepeated: true };
  const checking = found && withPauses(deps.clock, () => findEarlierCreation(write, found.cell));
  const earlier = checking instanceof Promise ? await checking : checking;
  if (earlier instanceof StoreError) throw earlier;
  if (earlier)
    return { ...(await read(deps, key, { ...route.plan, writeBack: true })), isRepeated: true };
  if (found && key.regions) checkCapacity(deps, write, found.cell);
  checkNotRaised(write, route);
  const majorityCell = found?.isLookUpOnly ? undefined : found?.cell;
  const nowMs = deps.clock.nowMs();
  const current = needsState(write) ? await readState(deps, write, majorityCell) : majorityCell;
  const states = { current, majorityCell, found: found?.cell, nowMs, stampUs };
  return checkAndStore(deps, write, route, states);
}

function earlyStamp(deps: Deps, { key, retryable, change }: PreparedWrite): number | undefined {
  return retryable && key.convergence.isLww ? stampFor(deps, change) : undefined;
}

function startsWithLookUp({ readFirst }: Route): boolean {
  return readFirst !== undefined && readFirst !== 'level';
}

/**
 * A round sends a raised write here to make it a sibling, or to repeat an earlier attempt. If it can only be the latter,
 * that attempt's idempotency record has just expired.
 */
function checkNotRaised({ keyspace, change }: PreparedWrite, { raisedBy }: Route): void {
  const mayBeSibling = raisedBy === 'rules' || (raisedBy === 'cascade' && !change.merging);
  if (raisedBy && !mayBeSibling && policies[keyspace.conflicts].consensus)
    throw changedDuringWriteError();
}

async function checkAndStore(
  deps: QuorumDeps,
  write: PreparedWrite,
  route: Route,
  states: PriorStates,
): Promise<AppliedWrite | 'undecided'> {
  const { record, guard, change } = write;
  const { current: found, nowMs } = states;
  if (guard && triesFixedFields(write)) {
    const allowed = await authorize(deps, { ...write, guard }, states);
    if (allowed === 'undecided') return allowed;
    const current = allowed.live.length > 0 ? allowed.cell : found;
    return store(deps, withSameFixedFields(write, allowed), route, { ...states, current });
  }
  if (mayCreateByEdits(write)) return storeIfPresent(deps, write, route, states);
  // A document's existence is checked when its dot is minted.
  if (!record || !found || change.merging) return store(deps, write, route, states);
  const current = await confirmExistence(deps, write, { route, found, nowMs });
  return store(deps, write, route, { ...states, current });
}

/**
 * Checks a guard on whichever version of the record was read, and returns that state. The verdict holds for all
 * versions, because it uses only fields that are equal in all of them.
 *
 * A hidden record takes the same steps as an absent one, so that the response does not reveal it.
 */
async function authorize(
  deps: Deps,
  { keyspace, key, plan, guard, record, change }: PreparedWrite & { readonly guard: WriteGuard },
  { current = emptyCell, majorityCell, nowMs }: PriorStates,
): Promise<Entry | 'undecided'> {
  const entryOf = (cell: Cell) =>
    toEntryInTurn(deps.clock, { keyspace, key: key.ref.key }, { cell, nowMs });
  const merging = entryOf(current);
  let before = merging instanceof Promise ? await merging : merging;
  let isFromQuorum = current === majorityCell || isOnAnyQuorum(key, plan);
  const decide = (): RuleVerdict | 'UNSEEN' => {
    if (record?.action === 'create') return guard.canWrite(before, change.value) ? 'ALLOW' : 'DENY';
    if (before.live.length === 0 || !guard.canRead(before)) return 'UNSEEN';
    return guard.decideFixed(before, keyspace.fixedFields ?? []);
  };
  for (;;) {
    const verdict = decide();
    if (verdict === 'ALLOW') return before;
    if (await guard.refresh()) continue;
    if (verdict === 'DENY') throw guard.denial();
    // A generic write may change a record that its writer cannot read.
    if (verdict === 'UNDECIDED' || (isFromQuorum && !record)) return 'undecided';
    if (isFromQuorum) throw notFoundError({ keyspace: keyspace.name, key: key.ref.key });
    const next = entryOf(join(current, (await read(deps, key, nearestMajority(key, plan))).cell));
    before = next instanceof Promise ? await next : next;
    isFromQuorum = true;
  }
}

/** Makes the minting replica refuse the write if the ID has been given to another record since `checked` was read. */
function withSameFixedFields(write: PreparedWrite, checked: Entry): PreparedWrite {
  const value = checked.live[0]?.value;
  if (!value) return write;
  return withMintCheck(write, (before) => {
    if (findChanged(write.keyspace.fixedFields ?? [], value, before ?? value))
      throw changedDuringWriteError();
  });
}

/** Stores an update only if its record exists. */
function storeIfPresent(
  deps: QuorumDeps,
  write: PreparedWrite,
  route: Route,
  states: PriorStates,
): Promise<AppliedWrite | 'undecided'> {
  const absent = notFoundError({ keyspace: write.keyspace.name, key: write.key.ref.key });
  const checked = withMintCheck(write, (before) => {
    if (before === null) throw absent;
  });
  return store(deps, checked, route, states).catch((error: unknown) => {
    if (error !== absent) throw error;
    return 'undecided';
  });
}

/** Adds a check of the record that the minting replica builds on. */
function withMintCheck(
  write: PreparedWrite,
  check: (before: string | null) => void,
): PreparedWrite {
  const { change } = write;
  const schema = change.merging?.schema;
  if (!schema) return write;
  const checkBefore = (before: string | null, isRetry: boolean): void => {
    schema.checkBefore(before, isRetry);
    check(before);
  };
  const merging = extendMerging(change, { schema: { ...schema, checkBefore } });
  return { ...write, change: { ...change, ...merging } };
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
  /** An LWW stamp from before the lookup. It precedes any write that follows a read of an attempt that was missed. */
  readonly stampUs: number | undefined;
}

async function store(
  deps: QuorumDeps,
  write: PreparedWrite,
  { via, plan }: Route,
  states: PriorStates,
): Promise<AppliedWrite> {
  throwIfRefused(write.references);
  const used = checkUnused(write, states.found);
  if (used) throw used;
  if (write.checkStored) await confirmStored(deps, write, states);
  const { current, majorityCell, found, nowMs } = states;
  const { key, keyspace } = write;
  const replaced = write.replacesCurrent ? current : undefined;
  let change = changeOf(write, found ?? unlessConsensus(current));
  if (mayDeleteAbsentParent(write))
    change = { ...change, parentState: await findParentState(deps, write, current) };
  if (change.merging) {
    const known = withoutUnchosen(current, majorityCell);
    change = withConfirmed(change, deps.confirmer.generationOf(key));
    return writeDocument(deps, { key, plan, change, current: known, replaced });
  }
  const refusal = replaced && change.checkCell?.(replaced);
  if (refusal) throw refusal;
  if (replaced) change = extendToReplace(change, replaced);
  if (current && change.keepExpiry)
    change = withKeptExpiry(change, toEntry(keyspace, key.ref.key, { cell: current, nowMs }));
  if (via === 'quorum') return mintAndForward(deps, key, { plan, change });
  return storeLww(deps, { ...write, change }, plan, states);
}

async function confirmStored(
  { clock }: Deps,
  write: PreparedWrite,
  states: PriorStates,
): Promise<void> {
  const { current: cell = emptyCell, nowMs } = states;
  const target = { keyspace: write.keyspace, key: write.key.ref.key };
  const refusal = checkStored(write, await toEntryInTurn(clock, target, { cell, nowMs }));
  if (refusal) throw refusal.error;
}

function changeOf({ change, key, retryable }: PreparedWrite, guess: Cell | undefined): Change {
  const guessed = guess ? { ...change, guess } : change;
  return retryable && key.regions ? { ...guessed, isRegional: true } : guessed;
}

/** A reader's view of a consensus version can differ from the stored one without changing the digest. */
function unlessConsensus(cell: Cell | undefined): Cell | undefined {
  return cell && ballotOf(cell) === 0 ? cell : undefined;
}

async function storeLww(
  deps: Deps,
  write: PreparedWrite,
  plan: Plan,
  { found, current, stampUs: earlyUs }: PriorStates,
): Promise<AppliedWrite> {
  const { key } = write;
  let { change } = write;
  // Only a global majority's look-up is certain to find an attempt that a read has returned.
  if (change.isRegional && (plan.scope || !isGlobal(key, write.plan)))
    change = { ...change, isProvisional: true };
  let stampUs = change.isProvisional ? undefined : earlyUs;
  if (stampUs !== undefined && stampUs <= Math.max(latestStamp(found), latestStamp(current))) {
    // The write must follow what it has read, and its new stamp needs a new lookup.
    stampUs = stampFor(deps, change);
    const { repeated } = await lookUpOnMajority(deps, write);
    if (repeated) return { ...repeated, isRepeated: true };
  }
  const result = await writeLww(deps, key, {
    plan,
    change,
    stampUs,
    expected: key.regions && found,
  });
  if (result.superseded === false) return result;
  // A version with a later stamp won, so the response shows that version.
  const winner = result.superseded === true ? await readOne(deps, write) : result.superseded;
  return { ...result, cell: winner ? key.convergence.join(result.cell, winner) : result.cell };
}

function latestStamp(cell: Cell | undefined): number {
  return Math.max(...(cell?.context.values() ?? []));
}

/** Makes the route's first read. If the region's replicas cannot decide, a write with an idempotency key asks all. */
async function lookUp(
  deps: Deps,
  write: PreparedWrite,
  { readFirst }: Route,
): Promise<Found | undefined> {
  let nearby: Found | undefined;
  if (readFirst === 'local') nearby = await lookUpLocally(deps, write);
  else if (readFirst === 'overlap') nearby = await readOverlapping(deps, write);
  else if (readFirst === 'localFirst') nearby = await lookUpBeforeForward(deps, write);
  return nearby ?? (write.retryable && lookUpOnMajority(deps, write));
}

/** The write-back brings a first attempt to a quorum, so that a retry is as durable as its level promises. */
async function lookUpOnMajority(deps: Deps, write: PreparedWrite): Promise<Found> {
  const { key, retryable } = write;
  const plan = globalMajority(key, write.plan);
  // A retry has the same context as its first attempt, so the context alone does not show that the key is new.
  const wasAbsent = write.hasContext && write.change.seen.context.size === 0;
  if (wasAbsent && !key.regions && (await write.absentKeys?.has(key, plan))) {
    deps.metrics.writePaths.inc({ path: 'shared_lookup' });
    return { cell: emptyCell };
  }
  const found = await read(deps, key, plan);
  const recordIn = (cell: Cell) => retryable && firstOutcome(cell, retryable, deps.clock.nowMs());
  const record = recordIn(found.cell);
  if (record?.ballot === undefined) return { cell: found.cell, repeated: record && found };
  // Joins retain the record of a proposal that lost. Only a round can decide, and its accept makes the answer final.
  const { result, cell, receipt } = await deps.consensus.run(key, {
    plan,
    operation: { decide: (state) => ({ kind: 'answer', result: recordIn(state) }) },
    alwaysAccepts: true,
  });
  return { cell: found.cell, repeated: result && { cell, receipt } };
}

async function lookUpLocally(deps: Deps, write: PreparedWrite): Promise<Found | undefined> {
  const { key, plan, retryable, change } = write;
  const found = await read(deps, key, localMajority(plan));
  const { cell } = found;
  const first = retryable && firstOutcome(cell, retryable, deps.clock.nowMs());
  // Only a global majority knows whether a fence, or an attempt made by consensus, was chosen.
  if (first?.ballot !== undefined || isBeingResolved(cell, change.writeId)) return undefined;
  if (!first && unmarkedVersion(cell) && mayHaveEarlierCreation(write, cell)) return undefined;
  return { cell, repeated: first && found };
}

/** Needs no write-back, because the write itself takes what it builds on to a majority. */
async function readOverlapping(deps: Deps, write: PreparedWrite): Promise<Found | undefined> {
  const need = overlappingCount(write.key.replicationFactor);
  const { cell } = await read(deps, write.key, { ...write.plan, need, writeBack: false });
  return !unmarkedVersion(cell) && isNewWrite(deps, write, cell) ? { cell } : undefined;
}

/** If this misses an attempt in another region, the forward step meets it, and the record collapses the two. */
async function lookUpBeforeForward(deps: Deps, write: PreparedWrite): Promise<Found | undefined> {
  const { key, plan } = write;
  // The level does not depend on this region, so leave time to read the others.
  const deadlineMs = (deps.clock.monotonicMs() + plan.deadlineMs) / 2;
  try {
    const { cell } = await read(deps, key, {
      ...localMajority(plan),
      writeBack: false,
      deadlineMs,
    });
    return isNewWrite(deps, write, cell) ? { cell, isLookUpOnly: true } : undefined;
  } catch (error) {
    if (error instanceof StoreError) return undefined;
    throw error;
  }
}

/** Reports whether the cell shows no earlier attempt and no pending fence. Throws like `firstOutcome`. */
function isNewWrite({ clock }: Deps, write: PreparedWrite, cell: Cell): boolean {
  const { retryable } = write;
  if (hasPendingResolution(cell) || mayHaveEarlierCreation(write, cell)) return false;
  return !retryable || firstOutcome(cell, retryable, clock.nowMs()) === undefined;
}

function mayHaveEarlierCreation(write: PreparedWrite, cell: Cell): boolean {
  return unlessLong(() => findEarlierCreation(write, cell) !== undefined) ?? true;
}

/** A refused write starts the confirmation itself, because no other write may be left to do so. */
function checkCapacity(
  { confirmer }: QuorumDeps,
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

/** Returns the key's current state. `majorityCell` comes from an earlier majority read. */
async function readState(
  deps: Deps,
  { key, plan, change, level, readCurrent }: PreparedWrite,
  majorityCell: Cell | undefined,
): Promise<Cell> {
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

/**
 * Checks the existence of a plain value's record, and returns the state that it checked. `found` was read at the
 * write's level. Only a majority can show that a record is absent, and a creation needs one of all regions.
 */
async function confirmExistence(
  deps: Deps,
  write: PreparedWrite,
  { route, found, nowMs }: { route: Route; found: Cell; nowMs: number },
): Promise<Cell> {
  const { keyspace, key, plan, guard } = write;
  const entryOf = (cell: Cell) => toEntry(keyspace, key.ref.key, { cell, nowMs });
  const majorityFor = route.raisedBy === 'chosenId' ? globalMajority : nearestMajority;
  const isUnconfirmed = !isGlobal(key, plan) && entryOf(found).live.length === 0;
  const cell = isUnconfirmed
    ? key.convergence.join(found, (await read(deps, key, majorityFor(key, plan))).cell)
    : found;
  for (;;) {
    const refusal = checkExistence(write, entryOf(cell));
    if (!refusal) return cell;
    if (!(await guard?.refresh())) throw refusal.error;
  }
}

/** Reads the key from one replica. Returns undefined if none responds. */
function readOne(deps: Deps, { key, plan }: PreparedWrite): Promise<Cell | undefined> {
  const { startMs, deadlineMs } = plan;
  return read(deps, key, { startMs, deadlineMs, need: 1, writeBack: false }).then(
    ({ cell }) => cell,
    () => undefined,
  );
}

/**
 * Ignores consensus versions that only a session's read found: one replica may hold a version that was never chosen.
 */
function withoutUnchosen(cell: Cell | undefined, onMajority: Cell | undefined): Cell | undefined {
  if (!cell || !onMajority || cell === onMajority) return cell;
  return join(onMajority, certainPart(cell));
}

function extendToReplace(change: Change, cell: Cell): Change {
  const { context, writeIds } = seenOf(cell);
  const seen = {
    context: merge(context, change.seen.context),
    writeIds: [...new Set([...writeIds, ...change.seen.writeIds])],
  };
  return { ...change, seen };
}

/**
 * Writes one version of a MERGE document. If the minting replica lacks state that the change depends on, reads a
 * majority and retries with that state. A local write first tries its region's majority.
 *
 * Throws BAD_USER_INPUT if an edit does not fit the document, and the errors of `write` and `read`.
 */
async function writeDocument(
  deps: Deps,
  request: {
    readonly key: PlacedKey;
    readonly plan: Plan;
    readonly change: Change;
    /** The state that an `overwrite`, or a removal without a context, replaces. */
    readonly replaced: Cell | undefined;
    /** The state that was read before the write, if any; the minting replica may lack it. */
    readonly current: Cell | undefined;
  },
): Promise<ReplicatedWrite> {
  const { key, plan, replaced, current } = request;
  const rebasing = withPauses(deps.clock, () => rebaseOn(request.change, replaced));
  let change = rebasing instanceof Promise ? await rebasing : rebasing;
  const isOnQuorum = isGlobal(key, plan) && !plan.sloppy;
  const verifiesExpiry = isOnAnyQuorum(key, plan);
  // Only a majority read shows that a consensus version was chosen.
  if (current) change = withKnownState(change, isOnQuorum ? current : certainPart(current));
  else if (verifiesExpiry) change = { ...change, ...extendMerging(change, { verifiesExpiry }) };
  let hasReadMajority = isOnQuorum && current !== undefined;
  for (let next = change; ;) {
    try {
      return await mintConfirmed(deps, key, { plan, change: next });
    } catch (error) {
      // The minting replica may have missed the record's creation.
      const mayExist =
        !hasReadMajority && error instanceof StoreError && error.code === 'NOT_FOUND';
      if (!(error instanceof QuorumReadRequiredError) && !mayExist) throw error;
      const readPlan = (hasReadMajority ? globalMajority : nearestMajority)(key, plan);
      hasReadMajority = true;
      const { cell } = await read(deps, key, readPlan);
      if (isLocal(key, readPlan)) {
        // One region cannot know whether a consensus version was chosen, or whether the context is lost.
        next = withKnownState(next, certainPart(cell));
        continue;
      }
      const missing = await findContext(deps, key, { seen: next.seen, cell, plan: readPlan });
      next = withKnownState(next, join(cell, missing));
      // Drop the context. Anything in it that is still missing is on no replica.
      next = { ...next, seen: { ...next.seen, context: new Map() } };
    }
  }
}

/** Like `mintAndForward`, but confirms the record's increments if the background has not done so in time. */
function mintConfirmed(
  deps: Deps,
  key: PlacedKey,
  { plan, change }: WriteRequest,
): Promise<ReplicatedWrite> {
  return mintAndForward(deps, key, { plan, change }).catch(async (error: unknown) => {
    if (!(error instanceof UnconfirmedIncrementsError)) throw error;
    const { confirmed, found } = await confirmForWrite(deps, key, { plan, cell: error.cell });
    const known = found ? withKnownState(change, found) : change;
    return mintConfirmed(deps, key, { plan, change: withConfirmed(known, confirmed) });
  });
}

function withConfirmed(change: Change, confirmed: MergingChange['confirmed']): Change {
  return confirmed ? { ...change, ...extendMerging(change, { confirmed }) } : change;
}

function isOnAnyQuorum(key: PlacedKey, plan: Plan): boolean {
  return !plan.sloppy && (isGlobal(key, plan) || isLocal(key, plan));
}

function withKnownState(change: Change, cell: Cell): Change {
  const found = join(cell, change.merging?.found ?? emptyCell);
  return { ...change, ...extendMerging(change, { found }) };
}

/** Returns the change as if its writer had just read `cell`, if there is one. */
function rebaseOn(change: Change, cell: Cell | undefined): Change {
  if (!cell) return change;
  const seen = seenOf(ordinaryPart(cell));
  const isPut = change.merging?.edits === 'PUT';
  const basis = isPut ? { seen: seenOf(cell).context, ...documentFingerprints(cell) } : undefined;
  return { ...change, seen, ...extendMerging(change, { found: ordinaryPart(cell), basis }) };
}

function extendMerging(
  { merging }: Change,
  overrides: Partial<MergingChange>,
): { readonly merging?: MergingChange } {
  return merging ? { merging: { ...merging, ...overrides } } : {};
}
