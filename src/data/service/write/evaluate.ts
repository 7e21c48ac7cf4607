/** Decides what a write does to one state of its key. Single writes and transactions share this, and it does no I/O. */
import {
  emptyCell,
  hasOvertaken,
  hasSeen,
  isTombstone,
  pastOf,
  registerOf,
  seenOf,
  visibleVersions,
  type Cell,
  type Seen,
  type Sibling,
} from '../../../replication/causality/cell.ts';
import { PI } from '../../../replication/causality/dot.ts';
import { intersect, merge } from '../../../replication/causality/version-vector.ts';
import { contentOf, type Change } from '../../../replication/coordinator/write/change.ts';
import {
  changeChars,
  documentVersion,
  mergesDocuments,
  withCreation,
  type DocumentChange,
} from '../../../replication/coordinator/write/compose-document.ts';
import { cannot, StoreError, withoutStack } from '../../../base/errors.ts';
import { sameJson } from '../../../base/json/equal.ts';
import { testsValue } from '../../../replication/merging/edit.ts';
import { latestExpiry } from '../../../replication/merging/lifetime.ts';
import { CONSENSUS_ACTOR } from '../../../replication/merging/stored-document.ts';
import { declaredRecord } from '../../models/declared-members.ts';
import { checkId } from '../../models/derived-id.ts';
import { checkRecord } from '../../models/validation/check-record.ts';
import type { Draft } from '../../../replication/paxos/proposer.ts';
import { isInConflict, toEntry } from '../entry.ts';
import { policies } from '../../metadata/policies.ts';
import {
  checkCreation,
  checkReplacement,
  completeRecord,
  keepImmutableValues,
} from '../records/protected-write.ts';
import { editedText, editRecord } from '../records/record-edits.ts';
import {
  changedError,
  existsError,
  inConflictError,
  notFoundError,
  type RecordRef,
} from '../records/record-errors.ts';
import type { Entry, WriteGuard } from '../store.ts';
import {
  checkInheritance,
  markAbsentParent,
  mayMoveAsSibling,
  mayRaceWithCascade,
} from './cascade-writes.ts';
import { findEarlierCreation } from './generated-ids.ts';
import { firstOutcome, lateRetryError, wasReplacedLongAgo } from './idempotency.ts';
import type { PreparedWrite, VerifiedExpectation } from './prepared-write.ts';
import { isProtectedPut } from './route.ts';
import { checkUnused } from './unused-keys.ts';
import { resultOf } from '../../../base/runtime/pauses.ts';
import type { Steps } from '../../../base/runtime/time-slices.ts';

export type Step =
  | { readonly kind: 'write'; readonly draft: Draft; readonly result: Result }
  /** Nothing is written: the expectation fails, or an earlier attempt has an outcome. */
  | { readonly kind: 'answer'; readonly result: Result }
  | Refusal
  /**
   * The write is allowed, but must be stored as an ordinary version. A consensus version would replace versions of
   * `state` that its writer has not seen.
   */
  | { readonly kind: 'sibling'; readonly state: Cell };

export interface Refusal {
  readonly kind: 'refuse';
  readonly error: StoreError;
  /**
   * False if an earlier attempt of this write, accepted by a minority, could be the cause. Ruling that out rewrites the
   * key's version, so a refusal is always final for a writer who may not read the key.
   */
  readonly isFinal: boolean;
}

export interface Result {
  /** False if the expectation fails. */
  readonly applied: boolean;
  readonly overwritten: number;
  /** Set for a failed CAS of a user who may only read, and so must not use up the key's idempotency records. */
  readonly isUnrecorded?: boolean;
  readonly isRepeated?: boolean | undefined;
}

export interface Time {
  /** The only time that a decision may use. Otherwise a key could pass a check, and then be written as expired. */
  readonly nowMs: number;
  /** Returns the stamp for a new version, in µs. */
  readonly stamp: () => number;
}

/** A write and the state that it meets. */
interface Encounter {
  readonly write: PreparedWrite;
  /** The result of `completeChange`. */
  readonly change: Change;
  readonly before: Entry;
  /** The visible versions that the write's context does not cover. */
  readonly unseen: readonly Sibling[];
  readonly time: Time;
}

export function evaluate(write: PreparedWrite, state: Cell, time: Time): Step {
  try {
    return decide(write, write.change.merging ? withVisibleRegister(state) : state, time);
  } catch (error) {
    // Validation throws, as it does everywhere else.
    if (error instanceof StoreError) return refuse(withKeyIfOutOfBounds(error, write));
    throw error;
  }
}

/** The writer of a transaction needs to know which of its keys would cross a bound. */
function withKeyIfOutOfBounds(error: StoreError, { keyspace, key }: PreparedWrite): StoreError {
  const { code, phrase, details } = error;
  if (!('fields' in details)) return error;
  return new StoreError(code, phrase, { keyspace: keyspace.name, key: key.ref.key, ...details });
}

function decide(write: PreparedWrite, state: Cell, time: Time): Step {
  const { keyspace, key, retryable } = write;
  const first = retryable && firstOutcome(state, retryable, time.nowMs);
  // Only the ordinary path brings a first attempt that was an ordinary write to a quorum.
  if (first && first.ballot === undefined && !isLinearizable(write))
    return { kind: 'sibling', state };
  if (first) return { kind: 'answer', result: { overwritten: 0, ...first, isRepeated: true } };
  const before = toEntry(keyspace, key.ref.key, { cell: state, nowMs: time.nowMs });
  // A transaction of several keys has no `retryable`, and must fail so that its other writes are not applied twice.
  const earlier = findEarlierCreation(write, state);
  if (earlier)
    return retryable && earlier === 'repeated'
      ? { kind: 'answer', result: { applied: true, overwritten: 0, isRepeated: true } }
      : refuse(earlier === 'repeated' ? existsError(refOf(before)) : earlier, { isHidden: true });
  const refusal = checkBeforeBuilding(write, before);
  if (refusal) return refusal;
  const change = completeChange(write, before, time);
  const step = decideChange({
    write,
    change,
    before,
    unseen: unseenVersions(state, change.seen),
    time,
  });
  const isHidden =
    retryable && step.kind === 'write' && wasReplacedLongAgo(state, change.writeId, time.nowMs);
  return isHidden ? refuse(lateRetryError(keyspace.name)) : step;
}

function checkBeforeBuilding(write: PreparedWrite, before: Entry): Step | undefined {
  return checkExistence(write, before) ?? checkStored(write, before) ?? checkHidden(write, before);
}

/** As after any other denial, the loser of a CAS still gets the state. */
function checkHidden({ guard, expect }: PreparedWrite, before: Entry): Step | undefined {
  if (!guard?.dependsOnHidden?.(before)) return undefined;
  return expect && !meetsExpectation(before, expect) && guard.canRead(before)
    ? { kind: 'answer', result: { applied: false, overwritten: 0, isUnrecorded: true } }
    : refuse(guard.denial());
}

/**
 * An ordinary version hides the consensus versions below the ballot that its writer saw, which may be on a minority.
 * The round keeps such a version's idempotency record, so a document must keep its changes too.
 */
function withVisibleRegister(state: Cell): Cell {
  const register = registerOf(state);
  const seenBallot = register ? (pastOf(state).get(PI) ?? 0) : 0;
  if (!register || seenBallot <= register.dot.counter) return state;
  const moved = { ...register, dot: { actor: PI, counter: seenBallot + 1 } };
  return { ...state, siblings: state.siblings.map((each) => (each === register ? moved : each)) };
}

/** Returns the change with the value that depends on the stored record, if there is one. */
function completeChange(write: PreparedWrite, entry: Entry, { nowMs }: Time): Change {
  const { change, record, protection } = write;
  if (record?.plainEdits)
    return { ...change, value: editRecord(entry, record.plainEdits, record.upsert) };
  if (!protection || record || change.value === null) return change;
  const { shape, author } = protection;
  const before = entry.live[0]?.value ?? undefined;
  const value = completeRecord(shape, change.value, { before, sub: author.sub, nowMs });
  return { ...change, value: before ? keepImmutableValues(shape, value, before) : value };
}

function decideChange(encounter: Encounter): Step {
  const { write, before } = encounter;
  const { guard, expect } = write;
  let built: Draft | undefined;
  const draft = (): Draft => (built ??= markAbsentParent(write, before, createDraft(encounter)));
  if (guard && wouldTestHiddenValue(guard, encounter)) return refuse(guard.denial());
  const denial = guard && findDenial(guard, encounter, draft);
  // The loser of a CAS needs the state to try again, even if it could not have written over that state.
  if (expect && !meetsExpectation(before, expect) && (!denial || guard.canRead(before))) {
    const isUnrecorded = denial !== undefined;
    return { kind: 'answer', result: { applied: false, overwritten: 0, isUnrecorded } };
  }
  if (denial) return refuse(denial === 'stale' ? staleContextError(before) : guard.denial());
  const obstacle = findObstacle(encounter);
  if (obstacle) return obstacle;
  checkLists(encounter);
  const result = { applied: true, overwritten: countOverwritten(encounter) };
  const outcome = outcomeOf(write, result);
  return { kind: 'write', result, draft: outcome ? { ...draft(), outcome } : draft() };
}

function checkLists({ write, change: { value }, before }: Encounter): void {
  if (value !== null) write.checkLists?.(before.live[0]?.value ?? null, value);
}

/** Returns what stops a write that the rules allow. */
function findObstacle(encounter: Encounter): Step | undefined {
  return (
    checkUsedKey(encounter) ??
    checkProtectedPut(encounter) ??
    checkContext(encounter) ??
    checkReferences(encounter) ??
    keepUnseen(encounter) ??
    checkVersions(encounter) ??
    checkChildren(encounter)
  );
}

function checkUsedKey({ write, before }: Encounter): Refusal | undefined {
  const error = checkUnused(write, before.cell);
  return error && { kind: 'refuse', error, isFinal: true };
}

function checkReferences({ write: { references, guard }, before }: Encounter): Refusal | undefined {
  if (!references?.refusal) return undefined;
  const isHidden = before.live.length > 0 && guard?.canRead(before) === false;
  return refuse(references.refusal, { isHidden });
}

function checkChildren({ write, before }: Encounter): Refusal | undefined {
  const error = checkInheritance(write, before);
  return error && { kind: 'refuse', error, isFinal: true };
}

function refuse(error: StoreError, { isHidden = false } = {}): Refusal {
  const dependsOnState = error.code === 'CONFLICT' || 'fields' in error.details;
  return { kind: 'refuse', error, isFinal: isHidden || !dependsOnState };
}

/** Returns the idempotency record for a result. A failed CAS is recorded too; otherwise its retry could succeed. */
export function outcomeOf({ retryable }: PreparedWrite, result: Result): Draft['outcome'] {
  const { applied, overwritten, isUnrecorded } = result;
  if (!retryable || isUnrecorded) return undefined;
  return { ...retryable, applied, ...(overwritten > 0 && { overwritten }) };
}

/** False for a write that runs in consensus only because its route was raised. */
function isLinearizable({ level }: PreparedWrite): boolean {
  return level.route === 'consensus';
}

/** Refuses a typed mutation if the record to create exists, or the record to change is absent or hidden. */
export function checkExistence(write: PreparedWrite, before: Entry): Refusal | undefined {
  const { record, guard, change } = write;
  if (!record) return undefined;
  const exists = before.live.length > 0;
  const isHidden = exists && guard !== undefined && !guard.canRead(before);
  if (record.action === 'upsert') return checkUpsert(write, before, isHidden);
  // Every record counts as hidden until its rule's lookups are read, so this error is frequent.
  if (record.action !== 'create')
    return exists && !isHidden
      ? undefined
      : refuse(withoutStack(() => notFoundError(refOf(before))));
  if (!exists) return undefined;
  // A user who could not create the record anyway does not learn that it exists.
  if (guard && !guard.canWrite({ ...before, cell: emptyCell, live: [] }, change.value))
    return refuse(guard.denial());
  return refuse(existsError(refOf(before)), { isHidden });
}

/** A user who could not create the record gets the same refusal whether it is absent or hidden. */
function checkUpsert(
  { record, guard }: PreparedWrite,
  before: Entry,
  isHidden: boolean,
): Refusal | undefined {
  const upsert = record?.upsert;
  if (before.live.length > 0 && !isHidden) return undefined;
  if (upsert?.mayCreate === false) {
    const advice =
      'Its ID is @generated, so an upsert cannot create it. Check the ID, or use the create mutation.';
    return refuse(notFoundError(refOf(before), advice));
  }
  if (!guard) return undefined;
  const absent = { ...before, cell: emptyCell, live: [] };
  const mayCreate = !upsert || guard.canWrite(absent, editedText('{}', upsert.creation()));
  return mayCreate && !isHidden ? undefined : refuse(guard.denial());
}

export function checkStored(write: PreparedWrite, before: Entry): Refusal | undefined {
  const error = before.live.length > 0 ? write.checkStored?.(before) : undefined;
  return error && refuse(error);
}

function refOf({ keyspace, key }: Entry): RecordRef {
  return { keyspace: keyspace.name, key };
}

/** A writer could test guesses with a CAS on a value, edits that test the value, or a put of immutable fields. */
function wouldTestHiddenValue(guard: WriteGuard, { write, change, before }: Encounter): boolean {
  const edits = change.merging?.edits ?? 'PUT';
  const { expect } = write;
  const compares = expect ? 'value' in expect : edits !== 'PUT' && edits.some(testsValue);
  return (compares || isProtectedPut(write)) && before.live.length > 0 && !guard.canRead(before);
}

/** Returns `stale` if a deletion is allowed, but would leave something that the rules do not allow. */
function findDenial(
  guard: WriteGuard,
  { write, change, before }: Encounter,
  draft: () => Draft,
): 'forbidden' | 'stale' | undefined {
  const isDeletion = change.value === null && !hasEdits(change);
  if (isDeletion && !guard.canWrite(before, null)) return 'forbidden';
  const newValue = mergesDocuments(change)
    ? mergedValue(guard, { write, before }, draft)
    : change.value;
  if (!guard.canWrite(before, newValue)) return isDeletion ? 'stale' : 'forbidden';
  // A deletion in a MERGE keyspace leaves the parts that its writer has not seen. If those lack the owner, for example,
  // no user could ever use the key again.
  return isDeletion && newValue !== null && !guard.canReplace(newValue) ? 'stale' : undefined;
}

function mergedValue(
  guard: WriteGuard,
  { write, before }: Pick<Encounter, 'write' | 'before'>,
  draft: () => Draft,
): string | null {
  try {
    return draft().version.value;
  } catch (error) {
    // The error describes the document, or says that there is none. An upsert has passed `checkUpsert`.
    if (!(error instanceof StoreError) || write.record?.upsert) throw error;
    const isRevealing =
      before.live.length > 0 || error.code === 'NOT_FOUND' || 'fields' in error.details;
    throw isRevealing && !guard.canRead(before) ? guard.denial() : error;
  }
}

function checkProtectedPut({ write, change, before }: Encounter): Refusal | undefined {
  const { protection, record, change: given } = write;
  if (!protection || record || given.value === null || change.value === null) return undefined;
  const { shape, author } = protection;
  const { key, live } = before;
  const stored = live[0]?.value;
  const error = stored
    ? checkReplacement(shape, { key, before: stored, value: change.value })
    : (checkCreation(shape, { key, value: given.value, isKeyChosen: true }, author) ??
      checkId(shape, key, change.value));
  if (error) return refuse(error);
  // The other fields have passed already, and their patterns can be costly.
  const stamps = {
    ...shape,
    fields: shape.fields.filter(({ setTo }) => setTo),
    queriedDefaults: [],
  };
  checkRecord(stamps, declaredRecord(stamps, change.value), key);
  return undefined;
}

/** Returns whether the write must not replace versions that its context has not seen. */
export function requiresCurrentContext({ expect, isStrict, keyspace }: PreparedWrite): boolean {
  return !expect && isStrict && !policies[keyspace.conflicts].merges;
}

/** Returns the versions that make a write stale. Tombstones do not count for a write without a context. */
export function missedVersions(write: PreparedWrite, state: Cell, nowMs: number) {
  const versions = unseenVersions(state, write.change.seen);
  return write.hasContext ? versions : liveVersions(versions, nowMs);
}

function checkContext({ write, before, time }: Encounter): Refusal | undefined {
  if (!requiresCurrentContext(write)) return undefined;
  const unseen = missedVersions(write, before.cell, time.nowMs).length;
  if (unseen === 0) return undefined;
  const cause = write.hasContext
    ? 'the key has changed since its context was read. Read it again and write with the new context'
    : 'the key exists and the write has no context. Read it and pass its context, or set overwrite: true';
  const message = `Cannot write to keyspace "${before.keyspace.name}" with strictContext: ${cause}.`;
  return refuse(new StoreError('CONFLICT', message, { ...refOf(before), unseen }));
}

/** Stops a write that did not ask for LINEARIZABLE from replacing versions that its writer has not seen. */
function keepUnseen({ write, change, before, unseen, time }: Encounter): Step | undefined {
  const { guard, replacesCurrent } = write;
  if (isLinearizable(write) || replacesCurrent || mergesDocuments(change)) return undefined;
  if (liveVersions(unseen, time.nowMs).length === 0) return undefined;
  if (isProtectedPut(write) || mayMoveAsSibling(write, before))
    return refuse(changedError(refOf(before)));
  if (!guard)
    return mayRaceWithCascade(write) ? { kind: 'sibling', state: before.cell } : undefined;
  // A sibling with another owner would lock everyone out of the key.
  const mayCoexist = change.value === null || guard.canReplace(change.value);
  return mayCoexist ? { kind: 'sibling', state: before.cell } : refuse(staleContextError(before));
}

function staleContextError(before: Entry): StoreError {
  return new StoreError(
    'CONFLICT',
    cannot(
      'write to',
      before.keyspace.name,
      "the key has a version that the write's context does not cover, and the access rules do not allow keeping both. Read the key again and write with the new context.",
    ),
    { ...refOf(before), unseen: before.live.length },
  );
}

/** Refuses a typed mutation that would replace versions that its writer has not accounted for. */
function checkVersions({ write, before, unseen }: Encounter): Refusal | undefined {
  const { record, hasContext } = write;
  if (!record) return undefined;
  if (hasContext) return unseen.length > 0 ? refuse(changedError(refOf(before))) : undefined;
  const hidesConflict = ['update', 'upsert'].includes(record.action) && isInConflict(before);
  return hidesConflict ? refuse(inConflictError(refOf(before))) : undefined;
}

function countOverwritten({ write, unseen, time }: Encounter): number {
  if (write.expect || write.isStrict || !isLinearizable(write) || hasEdits(write.change)) return 0;
  return liveVersions(unseen, time.nowMs).length;
}

function hasEdits({ merging }: Change): boolean {
  return Array.isArray(merging?.edits);
}

export function meetsExpectation(entry: Entry, expect: VerifiedExpectation): boolean {
  const { keyspace, cell, live } = entry;
  if ('seen' in expect) return unseenVersions(cell, expect.seen).length === 0;
  if ('absent' in expect) return expect.absent === (live.length === 0);
  // The merged document comes first, followed by the variants that lost.
  const seen = expect.asSeen?.(entry).live ?? live;
  const values = policies[keyspace.conflicts].merges ? seen.slice(0, 1) : seen;
  return (
    values.length > 0 &&
    values.every(({ value }) => value !== null && sameJson(value, expect.value))
  );
}

function unseenVersions(state: Cell, seen: Seen): readonly Sibling[] {
  return visibleVersions(state).filter(
    (version) =>
      hasOvertaken(version, seen) ||
      (!hasSeen(seen.context, version) && !seen.writeIds.includes(version.writeId)),
  );
}

function liveVersions(versions: readonly Sibling[], nowMs: number): readonly Sibling[] {
  return versions.filter((version) => !isTombstone(version, nowMs));
}

function createDraft({ write, change: requested, before, time }: Encounter): Draft {
  const { guard, expect, isStrict, replacesCurrent } = write;
  const change = guard ? limitToState(requested, before.cell) : requested;
  if (!mergesDocuments(change))
    return { version: contentOf(withKeptExpiry(change, before), time.stamp()), seen: change.seen };
  const isWhole = isLinearizable(write) ? expect !== undefined || !isStrict : replacesCurrent;
  return resultOf({
    chars: changeChars(before.cell, change),
    inputs: [createDocumentDraft, before.cell, change, isWhole, time.nowMs],
    steps: () => createDocumentDraft(before.cell, { change, isWhole }, time),
  });
}

/**
 * Builds the document version for a consensus round. With `isWhole`, a put or delete replaces the whole document;
 * otherwise it changes only what differs from what its writer read. Throws BAD_USER_INPUT if an edit does not fit the
 * document.
 */
export function* createDocumentDraft(
  state: Cell,
  { change, isWhole }: { change: DocumentChange; isWhole: boolean },
  { nowMs, stamp }: Time,
): Steps<Draft> {
  const nowUs = stamp();
  const lastRound = seenOf(state).context.get(CONSENSUS_ACTOR) ?? 0;
  const dot = { actor: CONSENSUS_ACTOR, counter: Math.max(nowUs, lastRound + 1) };
  const merging = isWhole ? { ...change.merging, isWhole, basis: undefined } : change.merging;
  const mint = { dot, nowUs, nowMs };
  const { dot: _dot, ...version } = yield* documentVersion(state, { ...change, merging }, mint);
  const context = merge(change.seen.context, new Map([[dot.actor, dot.counter]]));
  return { version, seen: withCreation({ ...change.seen, context }, merging) };
}

/** Limits the change to replacing versions of `state`. A guard has not checked any others. */
export function limitToState(change: Change, state: Cell): Change {
  const limit = new Map(pastOf(state));
  const register = registerOf(state);
  if (register && hasOvertaken(register, change.seen)) limit.set(PI, register.dot.counter - 1);
  const context = intersect(change.seen.context, limit);
  return { ...change, seen: { ...change.seen, context } };
}

/**
 * If the change has `keepExpiry` and the key exists, gives the change the key's expiry (or none). A key in conflict
 * exists until its last version expires.
 */
export function withKeptExpiry(change: Change, { live }: Entry): Change {
  if (!change.keepExpiry || live.length === 0) return change;
  return { ...change, expiresAtMs: latestExpiry(live) };
}
