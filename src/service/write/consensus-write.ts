import {
  hasOvertaken,
  hasSeen,
  isTombstone,
  visibleVersions,
  type Cell,
  type Seen,
  type Sibling,
} from '../../causality/cell.ts';
import type { Deps } from '../../coordinator/deps.ts';
import { contentOf, isDisputed, type Change } from '../../coordinator/write/change.ts';
import { mergesDocuments } from '../../coordinator/write/compose-document.ts';
import { idempotencyMismatchError, StoreError } from '../../errors.ts';
import type { Decision, Draft, Operation } from '../../paxos/proposer.ts';
import { createDocumentDraft } from './documents.ts';
import { toEntry } from '../entry.ts';
import { firstOutcome } from './idempotency.ts';
import { applyKeepExpiry } from './keep-expiry.ts';
import { policies } from '../policies.ts';
import { editRecord } from '../records/record-edits.ts';
import { HiddenConflict } from '../records/record-errors.ts';
import { checkExistence, checkVersions } from '../records/record-state.ts';
import { sameJson } from '../../json/equal.ts';
import type { VerifiedExpectation, PreparedWrite, AppliedWrite } from './prepared-write.ts';
import type { WriteGuard } from '../store.ts';
import type { OutcomeRecord } from '../../causality/outcomes.ts';
import { authorizeRound, limitToState, SiblingRequired, staleContextError } from './write-guard.ts';
import { comparesElements } from '../../merging/edit.ts';
import { writeWithClaims, type UniqueDeps } from '../unique/unique-writes.ts';

export interface WriteDeps extends Deps {
  readonly unique: UniqueDeps;
}

interface Result {
  readonly applied: boolean;
  readonly overwritten: number;
  /** Set for a failed CAS of a user who may only read, and so must not use up the key's idempotency records. */
  readonly isUnrecorded?: boolean;
  readonly isRepeated?: boolean | undefined;
}

/**
 * Writes one version in a consensus round. With `expect` this is a CAS: if the expectation fails, `applied` is false
 * and `cell` is the current state.
 *
 * Throws CONFLICT for a stale context under `strictContext`, UNIQUE_VIOLATION, the errors of the write's guard, and
 * those of consensus.
 */
export async function writeByConsensus(
  deps: WriteDeps,
  prepared: PreparedWrite,
  expect?: VerifiedExpectation,
): Promise<AppliedWrite & Result> {
  const { plan, change, retryable } = prepared;
  const operation = createOperation(deps, prepared, expect);
  const request = { plan, operation, writeId: change.writeId };
  const { cell, receipt, result } = await writeWithClaims(deps.unique, prepared, request).catch(
    (error: unknown) => {
      // FORBIDDEN is final at once, because a refused user must not be able to rewrite the key's version.
      if (!retryable || !isOpenConflict(error)) throw error;
      // An earlier attempt may be partially accepted. Only a round that a majority accepts rules it out.
      return writeWithClaims(deps.unique, prepared, { ...request, alwaysAccepts: true });
    },
  );
  if (isDisputed(cell, change)) throw idempotencyMismatchError('UNKNOWN');
  const { applied, overwritten, isRepeated } = result;
  return { cell, receipt, applied, overwritten, isRepeated };
}

function isOpenConflict(error: unknown): boolean {
  if (!(error instanceof StoreError) || error instanceof HiddenConflict) return false;
  return error.code === 'CONFLICT';
}

/** Returns the write as a consensus operation. Its draft can also become a transaction's intent. */
export function createOperation(
  deps: Deps,
  prepared: PreparedWrite,
  expect: VerifiedExpectation | undefined,
): Operation<Result> {
  const { retryable, keyspace, guard } = prepared;
  const matches =
    expect && ((state: Cell) => meetsExpectation(prepared, state, expect, deps.clock.nowMs()));
  const mustBeCurrent = !expect && prepared.isStrict && !policies[keyspace.conflicts].merges;
  const outcomeOf = ({ applied, overwritten, isUnrecorded }: Result): Draft['outcome'] =>
    retryable && !isUnrecorded
      ? { ...retryable, applied, ...(overwritten > 0 && { overwritten }) }
      : undefined;
  const decide = (state: Cell): Decision<Result> => {
    const nowMs = deps.clock.nowMs();
    const first = retryable && firstOutcome(state, retryable, nowMs);
    if (first) return repeatOutcome(prepared, state, first);
    const isMet = !expect || meetsExpectation(prepared, state, expect, nowMs);
    const round = { state, nowMs, expect, isMet };
    const write = applyToRecord(prepared, round);
    const isUnrecorded = guard !== undefined && !authorize(deps, { ...write, guard }, round);
    if (!isMet) return { kind: 'answer', result: { applied: false, overwritten: 0, isUnrecorded } };
    if (mustBeCurrent) checkContext(prepared, state, nowMs);
    checkReplaced(write, round);
    const result = { applied: true, overwritten: countOverwritten(prepared, round) };
    const outcome = outcomeOf(result);
    const draft = createDraft(deps, write, round);
    return { kind: 'write', result, draft: outcome ? { ...draft, outcome } : draft };
  };
  const isCurrent = (state: Cell) =>
    missedVersions(prepared, state, deps.clock.nowMs()).length === 0;
  // A failed CAS is recorded too; otherwise its retry could succeed.
  return {
    decide,
    expects: mustBeCurrent ? isCurrent : matches,
    outcomeFor: retryable && outcomeOf,
  };
}

interface Round {
  readonly state: Cell;
  /** The only time that a decision may use. Otherwise a key could pass a check, and then be written as expired. */
  readonly nowMs: number;
  readonly expect: VerifiedExpectation | undefined;
  /** False if the state fails the expectation. */
  readonly isMet: boolean;
}

type GuardedWrite = PreparedWrite & { readonly guard: WriteGuard };

/** Returns whether the write runs in consensus only because it has a guard or is a typed mutation. */
function isRaised({ level }: PreparedWrite): boolean {
  return level.route !== 'consensus';
}

function repeatOutcome(
  prepared: PreparedWrite,
  state: Cell,
  first: OutcomeRecord,
): Decision<Result> {
  // The first attempt was an ordinary write, and only the ordinary path brings it to a quorum.
  if (isRaised(prepared) && first.ballot === undefined) throw new SiblingRequired(state);
  return { kind: 'answer', result: { overwritten: 0, ...first, isRepeated: true } };
}

/** Checks that a typed mutation's record exists, or does not, and turns the edits of a plain value into a put. */
function applyToRecord(prepared: PreparedWrite, { state, nowMs }: Round): PreparedWrite {
  const { keyspace, key, record, guard, change } = prepared;
  if (!record) return prepared;
  const before = toEntry(keyspace, key.ref.key, { cell: state, nowMs });
  checkExistence(record, before, { guard, value: change.value });
  if (!record.plainEdits) return prepared;
  const value = editRecord(before, record.plainEdits);
  return { ...prepared, change: { ...change, value } };
}

/** Throws if an authorized write must not replace the round's versions. */
function checkReplaced(prepared: PreparedWrite, round: Round): void {
  const { keyspace, key, record, guard, change, hasContext } = prepared;
  const { state, nowMs } = round;
  if (guard) keepUnseenVersions({ ...prepared, guard }, round);
  if (!record) return;
  const status = unseenVersions(state, change.seen).length > 0 ? 'stale' : 'current';
  const before = toEntry(keyspace, key.ref.key, { cell: state, nowMs });
  checkVersions(record, before, hasContext ? status : 'none');
}

function authorize(deps: Deps, prepared: GuardedWrite, round: Round): boolean {
  const { keyspace, key, change, guard } = prepared;
  const { state, nowMs, expect, isMet } = round;
  const edits = change.merging?.edits ?? 'PUT';
  return authorizeRound(guard, {
    before: toEntry(keyspace, key.ref.key, { cell: state, nowMs }),
    isDeletion: change.value === null && !hasEdits(change),
    comparesValue: expect ? 'value' in expect : edits !== 'PUT' && edits.some(comparesElements),
    isMet,
    newValue: () =>
      mergesDocuments(change) ? createDraft(deps, prepared, round).version.value : change.value,
  });
}

/** Stops a write that did not ask for LINEARIZABLE from replacing versions that its writer has not seen. */
function keepUnseenVersions(prepared: GuardedWrite, { state, nowMs }: Round): void {
  const { keyspace, key, change, guard } = prepared;
  if (!isRaised(prepared) || prepared.replacesCurrent || mergesDocuments(change)) return;
  if (liveVersions(unseenVersions(state, change.seen), nowMs).length === 0) return;
  // A sibling with another owner would lock everyone out of the key.
  if (change.value === null || guard.canReplace(change.value)) throw new SiblingRequired(state);
  throw staleContextError(toEntry(keyspace, key.ref.key, { cell: state, nowMs }));
}

function countOverwritten(prepared: PreparedWrite, { state, nowMs, expect }: Round): number {
  const { change, isStrict } = prepared;
  if (expect || isStrict || isRaised(prepared) || hasEdits(change)) return 0;
  return liveVersions(unseenVersions(state, change.seen), nowMs).length;
}

function hasEdits({ merging }: Change): boolean {
  return Array.isArray(merging?.edits);
}

function createDraft(deps: Deps, prepared: PreparedWrite, { state, expect, nowMs }: Round): Draft {
  const { keyspace, guard, isStrict, replacesCurrent } = prepared;
  const change = guard ? limitToState(prepared.change, state) : prepared.change;
  if (mergesDocuments(change)) {
    const isWhole = isRaised(prepared) ? replacesCurrent : expect !== undefined || !isStrict;
    return createDocumentDraft(deps, state, { change, isWhole, nowMs });
  }
  const withExpiry = applyKeepExpiry(change, { keyspace, cell: state, nowMs });
  return { version: contentOf(withExpiry, deps.hybridClock.tick()), seen: change.seen };
}

function checkContext(prepared: PreparedWrite, state: Cell, nowMs: number): void {
  const { length } = missedVersions(prepared, state, nowMs);
  if (length === 0) return;
  const [keyspace, { key }] = [prepared.keyspace.name, prepared.key.ref];
  const cause = prepared.hasContext
    ? 'the key has changed since its context was read. Read it again and write with the new context'
    : 'the key exists and the write has no context. Read it and pass its context, or set overwrite: true';
  const message = `Cannot write to keyspace "${keyspace}" with strictContext: ${cause}.`;
  throw new StoreError('CONFLICT', message, { keyspace, key, unseen: length });
}

/** Returns the versions that make a write stale. Tombstones do not count for a write without a context. */
function missedVersions(prepared: PreparedWrite, state: Cell, nowMs: number): readonly Sibling[] {
  const versions = unseenVersions(state, prepared.change.seen);
  return prepared.hasContext ? versions : liveVersions(versions, nowMs);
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

export function meetsExpectation(
  { keyspace, key }: Pick<PreparedWrite, 'keyspace' | 'key'>,
  cell: Cell,
  expect: VerifiedExpectation,
  nowMs: number,
): boolean {
  if ('seen' in expect) return unseenVersions(cell, expect.seen).length === 0;
  const entry = toEntry(keyspace, key.ref.key, { cell, nowMs });
  if ('absent' in expect) return expect.absent === (entry.live.length === 0);
  // The merged document comes first, followed by the variants that lost.
  const values = policies[keyspace.conflicts].merges ? entry.live.slice(0, 1) : entry.live;
  return (
    values.length > 0 &&
    values.every(({ value }) => value !== null && sameJson(value, expect.value))
  );
}
