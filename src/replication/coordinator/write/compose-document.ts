import {
  emptyCell,
  join,
  ordinaryPart,
  pastOf,
  registerOf,
  seenOf,
  unreplacedVersions,
  visibleVersions,
  write,
  type Cell,
  type Seen,
  type Sibling,
} from '../../causality/cell.ts';
import type { Dot } from '../../causality/dot.ts';
import { nextCounter } from '../../causality/minting.ts';
import { earliestAttemptUs, generationId } from '../../causality/record-retention.ts';
import { includes, withDot } from '../../causality/version-vector.ts';
import { recordIdOf } from '../../causality/write-id.ts';
import { badInput, cannot, StoreError } from '../../../base/errors.ts';
import { childPath } from '../../../base/json/pointer.ts';
import { memberTexts } from '../../../base/json/source.ts';
import { unconfirmedSubtotals } from '../../merging/counter-history.ts';
import { counterTypesOf } from '../../merging/counter-limits.ts';
import type { EditContext } from '../../merging/editor.ts';
import { creationDot, type MergingDocument } from '../../merging/document.ts';
import { withDuplicateAttempts } from '../../merging/duplicates.ts';
import { applyEdits, editChars } from '../../merging/edit.ts';
import { latestStart, nextGeneration } from '../../merging/generations.ts';
import { isDeletedOrExpired, lifetimeOf, type Lifetime } from '../../merging/lifetime.ts';
import { inWrittenOrder } from '../../merging/member-order.ts';
import {
  documentChars,
  documentOf,
  hasRoot,
  memberOrderOf,
  versionsOf,
} from '../../merging/merged-cell.ts';
import { checkMergeable } from '../../merging/merge-limits.ts';
import { checkPathChars } from '../../merging/path-checks.ts';
import {
  pathsIn,
  createPlain,
  editPlain,
  encodePlain,
  type PlainDocument,
} from '../../merging/plain-document.ts';
import { applyPut } from '../../merging/put.ts';
import { nextRemovals } from '../../merging/removals.ts';
import { encodeDocument } from '../../merging/stored-document.ts';
import { versionOf, type Change, type DocumentSchema, type MergingChange } from './change.ts';
import { mapInSteps } from '../../../base/runtime/steps.ts';
import { finish, type Steps } from '../../../base/runtime/time-slices.ts';
import { withNewRoot, withWholeObjects } from '../../merging/renewal.ts';

/** The minting replica lacks writes that the writer has seen, or holds state that only a quorum can confirm. */
export class QuorumReadRequiredError extends Error {}

/** Each subtotal adds about 30 bytes to every write of its record. */
export const maxUnconfirmedIncrements = 2_200;

/** An increment would exceed `maxUnconfirmedIncrements` in `cell`. Nothing was written. */
export class UnconfirmedIncrementsError extends Error {
  readonly cell: Cell;

  constructor(cell: Cell) {
    super('The record has too many unconfirmed increments.');
    this.cell = cell;
  }
}

export type DocumentChange = Change & { readonly merging: MergingChange };

export function mergesDocuments(change: Change): change is DocumentChange {
  return change.merging !== undefined;
}

/** Estimates the size of the input of `documentVersion`. */
export function changeChars(cell: Cell, { value, merging }: Change): number {
  if (!merging) return 0;
  const { edits, found, basis } = merging;
  const chars = documentChars(cell) + (found ? documentChars(found) : 0) + (value?.length ?? 0);
  return chars + (edits === 'PUT' ? (basis?.prints.length ?? 0) : editChars(edits));
}

/**
 * Applies a document change to a cell, or returns BAD_USER_INPUT or one of the two errors above.
 *
 * The new version contains and replaces all of the replica's versions. Siblings therefore come only from other
 * replicas, and are merged on read. `start` is the cell before this swap, so any version that it lacks is from the same
 * batch.
 */
export function* documentOrError(
  stored: Cell,
  change: DocumentChange,
  mint: {
    readonly start: Cell;
    readonly actor: string;
    readonly nowUs: number;
    readonly nowMs: number;
  },
): Steps<Cell | Error> {
  const { found } = change.merging;
  const joined = found ? join(stored, found) : stored;
  if (!hasSufficientState(joined, change) || mustVerifyExpiry(joined, change, mint.nowMs))
    return new QuorumReadRequiredError();
  // The look-up for an earlier attempt has missed this state. That of a retry finds it.
  if (change.merging.isOnlyCreation && visibleVersions(joined).length > 0)
    return changedDuringWriteError();
  const timesDot = creationTimesDot(change, mint.nowUs);
  const seen = withCreation(seenOf(withoutHiddenRegister(joined)), change.merging, timesDot);
  const dot = { actor: mint.actor, counter: nextCounter(joined, seen, mint) };
  const version = yield* versionOrError(joined, change, { dot, timesDot, ...mint });
  if (version instanceof Error) return version;
  const unconfirmed = unconfirmedSubtotals(version, ['plainSums']);
  if (unconfirmed.length > maxUnconfirmedIncrements && unconfirmed.includes(dot.counter))
    return new UnconfirmedIncrementsError(join(mint.start, found ?? emptyCell));
  const batch = stored.siblings.filter((sibling) => !mint.start.siblings.includes(sibling));
  const overtook = batch.flatMap((sibling) => [...(sibling.overtook ?? []), sibling.writeId]);
  const counters = batch.flatMap((sibling) => [
    ...(sibling.overtookAt?.slice(0, -1) ?? []),
    sibling.dot.counter,
  ]);
  // The writes of a renewed version were minted under other dots.
  const isPlain = batch.every((sibling) => !sibling.earlier) && counters.length === overtook.length;
  const overtookAt = [...counters, mint.start.context.get(mint.actor) ?? 0];
  const next =
    batch.length > 0 ? { ...version, overtook, ...(isPlain && { overtookAt }) } : version;
  return write(found ? join(stored, ordinaryPart(found)) : stored, seen, next);
}

/** The new version does not contain a hidden consensus version, which a round may still adopt. */
function withoutHiddenRegister(cell: Cell): Cell {
  const register = registerOf(cell);
  if (!register || unreplacedVersions(cell).includes(register)) return cell;
  return { ...cell, siblings: cell.siblings.filter((version) => version !== register) };
}

export function changedDuringWriteError(): StoreError {
  return new StoreError('CONTENDED', 'The record changed during the write. Retry it.');
}

/** Returns the context to store with a version, which must cover the dots of its parts. */
export function withCreation(
  seen: Seen,
  { isOnlyCreation }: MergingChange,
  dot = creationDot,
): Seen {
  return isOnlyCreation ? { ...seen, context: withDot(seen.context, dot) } : seen;
}

/**
 * Returns a dot for the times of a creation that covers those of its earlier attempts. Without regions, this attempt has
 * asked a majority and found none, so none was acknowledged, and the times that its client gets must be the ones to stay.
 */
function creationTimesDot(
  { merging, isRegional, value }: DocumentChange,
  nowUs: number,
): Dot | undefined {
  const [name] = merging.schema?.timeFields ?? [];
  if (!merging.isOnlyCreation || isRegional || name === undefined || value === null)
    return undefined;
  // A WRITER may give any time, and all its attempts then have the same one.
  const timeUs = Date.parse(JSON.parse(memberTexts(value).get(name) ?? '""') as string) * 1_000;
  return { ...creationDot, counter: timeUs > 0 && timeUs < nowUs ? timeUs : nowUs };
}

function* withTimesAt(
  document: MergingDocument,
  dot: Dot | undefined,
  { schema }: MergingChange,
): Steps<MergingDocument> {
  if (!dot) return document;
  const paths = schema?.timeFields?.map((name) => childPath('', name)) ?? [];
  const parts = yield* mapInSteps(document.parts, (part) =>
    paths.includes(part.at) ? { ...part, dot } : part,
  );
  return { ...document, parts };
}

function* versionOrError(...request: Parameters<typeof documentVersion>): Steps<Sibling | Error> {
  try {
    return yield* documentVersion(...request);
  } catch (error) {
    if (error instanceof StoreError) return error;
    throw error;
  }
}

/**
 * An ordinary version is permanent, so it must not absorb a consensus version that may not be chosen. One that a quorum
 * read returned is chosen, and so is one that is marked.
 */
function hasSufficientState(joined: Cell, { seen, merging }: DocumentChange): boolean {
  const register = registerOf(joined);
  const isVisible = register !== undefined && unreplacedVersions(joined).includes(register);
  const isChosen =
    register?.isChosen ??
    (merging.found && registerOf(merging.found)?.writeId === register?.writeId);
  return (!isVisible || isChosen === true) && includes(pastOf(joined), seen.context);
}

/** A change clears an expired document, but another replica may know that the expiry was extended. */
function mustVerifyExpiry(cell: Cell, { merging }: DocumentChange, nowMs: number): boolean {
  if (!merging.verifiesExpiry || merging.found) return false;
  const { expiresAtMs = Infinity } = lifetimeOf(versionsOf(cell), cell.outcomes);
  return expiresAtMs <= nowMs;
}

interface VersionMint {
  readonly dot: Dot;
  readonly timesDot?: Dot | undefined;
  /** The minting replica's cell before this swap. A consensus write has none. */
  readonly start?: Cell;
  readonly nowUs: number;
  readonly nowMs: number;
}

/** Builds the next version of a document, for an ordinary or a consensus write. Throws BAD_USER_INPUT. */
export function* documentVersion(
  cell: Cell,
  change: DocumentChange,
  mint: VersionMint,
): Steps<Sibling> {
  return plainVersion(cell, change, mint) ?? (yield* versionFromParts(cell, change, mint));
}

/** Returns the same as `versionFromParts` for the usual creations and updates, and undefined for other writes. */
export function plainVersion(
  cell: Cell,
  change: DocumentChange,
  mint: VersionMint,
): Sibling | undefined {
  const { merging } = change;
  const versions = versionsOf(cell);
  const [current, concurrent] = versions;
  if (concurrent || mint.timesDot) return undefined;
  const lifetime = current && lifetimeOf(versions, cell.outcomes);
  if (lifetime && isDeletedOrExpired(versions, lifetime, mint.nowMs)) return undefined;
  const by = editContextOf(cell, change, mint.dot);
  const plain = applyPlain(current, change, by.dot);
  if (!plain) return undefined;
  const previous = current?.value ?? null;
  merging.schema?.checkBefore(previous, isRetry(by));
  const generation = generationAfter(versions, merging, current ? undefined : mint.dot, () =>
    pathsIn(plain),
  );
  const next = encodePlain(plain, mint.dot, generation);
  checkMergeable(next, versions, merging);
  finish(checkDocument(merging, { parts: [], previous, value: next.value }));
  merging.onPlain?.();
  return {
    ...versionOf({ ...change, expiresAtMs: undefined }, mint),
    ...next,
    ...expiryAfter(change, lifetime),
  };
}

function applyPlain(
  current: Sibling | undefined,
  { value, merging: { edits, basis, schema } }: DocumentChange,
  dot: Dot,
): PlainDocument | undefined {
  if (schema?.upsert) return upsertPlain(current, schema.upsert, dot);
  if (edits === 'PUT')
    return current || value === null || basis?.prints.length ? undefined : createPlain(value, dot);
  // `completeEdits` adds nothing to edits that set top-level members.
  return current && value === null ? editPlain(current, edits, dot) : undefined;
}

function upsertPlain(
  current: Sibling | undefined,
  { renews, editsFor }: NonNullable<DocumentSchema['upsert']>,
  dot: Dot,
): PlainDocument | undefined {
  const edits = editsFor(current?.value ?? null);
  const [whole, relative] = edits;
  if (!current) return whole && !relative ? createPlain(whole.value, dot) : undefined;
  const plain = editPlain(current, edits, dot);
  return plain && renews ? { value: plain.value, dots: plain.dots.with(0, dot) } : plain;
}

function editsOf({ merging, value }: DocumentChange, previous: string | null): Step['edits'] {
  if (merging.isWhole && value !== null) return [{ kind: 'set', path: '', value }];
  return merging.schema?.upsert?.editsFor(previous) ?? merging.edits;
}

function isRetry({ once, hasRecord }: EditContext): boolean {
  return once !== undefined && hasRecord(once);
}

export function* versionFromParts(
  cell: Cell,
  change: DocumentChange,
  mint: VersionMint,
): Steps<Sibling> {
  const { merging, value } = change;
  const versions = versionsOf(cell);
  const subtotals = subtotalsOf(cell, change, mint);
  const by = { ...editContextOf(cell, change, mint.dot), subtotals };
  const lifetime = lifetimeOf(versions, cell.outcomes);
  const document = yield* documentOf(versions, cell, by.dot);
  const isEmpty =
    isDeletedOrExpired(versions, lifetime, mint.nowMs) || isRemnant(document, merging);
  const before = isEmpty ? yield* clearDocument(document, by) : document;
  const previous = isEmpty ? null : yield* memberOrderOf(versions, before);
  const edits = editsOf(change, previous);
  // No writer removed the expired content, so ignore the basis and write the put in full.
  const hasExpired = isEmpty && versions.every((version) => version.value !== null);
  const basis = hasExpired ? undefined : withDuplicateAttempts(merging.basis, cell.outcomes);
  const { schema } = merging;
  const step = { edits, value, by, basis };
  const applied = schema
    ? yield* applyToRecord(before, step, { schema, previous })
    : yield* applyChange(before, step);
  const after = yield* withTimesAt(applied, mint.timesDot, merging);
  const generation = generationAfter(
    versions,
    merging,
    isEmpty && (value !== null || schema?.upsert) ? mint.dot : undefined,
    () => after.parts.map(({ at }) => at),
  );
  const next = yield* encodeDocument(after, mint.dot, {
    ...generation,
    ...(yield* nextRemovals(versions, cell.outcomes, { before, after, dot: by.dot })),
    ...(yield* counterTypesOf(after, schema?.typeAt)),
  });
  checkMergeable(next, versions, merging);
  yield* checkDocument(merging, { ...after, previous, value: next.value });
  const text = next.value && (yield* inWrittenOrder(next.value, { previous, edits, value }));
  const version = {
    ...versionOf({ ...change, expiresAtMs: undefined }, mint),
    ...next,
    value: text,
  };
  return text === null
    ? version
    : { ...version, ...expiryAfter(change, isEmpty ? undefined : lifetime) };
}

function editContextOf(cell: Cell, change: DocumentChange, dot: Dot): EditContext {
  return {
    dot: change.merging.isOnlyCreation ? creationDot : dot,
    // Two regions can acknowledge one idempotency key with different arguments. Both increments must then count.
    once: change.isRegional ? change.writeId : change.retryable?.id,
    hasRecord: (id) => cell.outcomes?.has(recordIdOf(id)) === true,
    attemptsFromUs:
      change.retryable && earliestAttemptUs(cell.outcomes, change.retryable.id, dot.counter),
  };
}

/** A consensus write keeps none, because its round reads a majority and so misses no creation. */
function subtotalsOf(
  cell: Cell,
  { merging }: DocumentChange,
  { dot, start }: VersionMint,
): EditContext['subtotals'] {
  if (!start || !merging.schema?.hasChosenId) return undefined;
  // A confirmation of another record says nothing about the one that this replica holds.
  const startedAtUs = latestStart(versionsOf(cell));
  const carriedUs = merging.confirmed?.[1] === startedAtUs ? merging.confirmed[0] : 0;
  const storedUs = cell.outcomes?.get(generationId(startedAtUs))?.atUs ?? 0;
  return {
    confirmed: [Math.max(carriedUs, storedUs), startedAtUs],
    swapStartUs: start.context.get(dot.actor) ?? 0,
  };
}

/** `created` is the dot of the write if it creates the record. */
function generationAfter(
  versions: readonly Sibling[],
  { schema, mayBeUsed }: MergingChange,
  created: Dot | undefined,
  paths: () => readonly string[],
): ReturnType<typeof nextGeneration> | undefined {
  if (!schema) return undefined;
  const { fixedFields = [], startsRecord = false, renewable } = schema;
  if (renewable) {
    const { earliest } = renewable;
    return { ...requiredAmong(paths(), schema), ...(earliest.length > 0 && { earliest }) };
  }
  const isReuse = versions.length > 0 || mayBeUsed === true;
  const isNew = startsRecord && versions.length > 0;
  const creation = created && isReuse ? { dot: created, isNew } : undefined;
  const generation = nextGeneration(versions, { fixedFields, created: creation });
  return generation.created ? { ...generation, ...requiredAmong(paths(), schema) } : generation;
}

function requiredAmong(paths: readonly string[], { isRequired }: DocumentSchema) {
  const required = [...new Set(paths.filter((path) => isRequired?.(path)))].sort();
  return required.length > 0 ? { required } : {};
}

interface Step extends Pick<MergingChange, 'edits' | 'basis'>, Pick<Change, 'value'> {
  readonly by: EditContext;
}

function* applyChange(
  before: MergingDocument,
  { edits, value, by, basis }: Step,
): Steps<MergingDocument> {
  return edits === 'PUT'
    ? yield* applyPut(before, value, { by, basis })
    : yield* applyEdits(before, edits, by);
}

/** Never leaves part of a record: a put after a deletion is written in full, and a deletion takes unseen edits along. */
function* applyToRecord(
  before: MergingDocument,
  step: Step,
  { schema, previous }: { schema: DocumentSchema; previous: string | null },
): Steps<MergingDocument> {
  const { by } = step;
  schema.checkBefore(previous, isRetry(by));
  const edits = step.edits === 'PUT' ? step.edits : schema.completeEdits(previous, step.edits);
  const basis = previous === null || schema.deletesRecord ? undefined : step.basis;
  const after = yield* applyChange(before, { ...step, edits, basis });
  if (!hasRoot(after)) return yield* clearDocument(after, by);
  if (schema.upsert?.renews) return yield* withNewRoot(after, by.dot);
  return yield* withWholeObjects(after, schema.renewable?.objects ?? [], by);
}

function isRemnant(document: MergingDocument, { schema }: MergingChange): boolean {
  return schema !== undefined && !hasRoot(document);
}

/** Returns the expiry of the next version. A partial update inherits the current one unless it sets its own. */
function expiryAfter(
  { keepExpiry, expiresAtMs, merging }: DocumentChange,
  current: Lifetime | undefined,
): Pick<Sibling, 'expiresAtMs' | 'expirySetAtUs'> {
  const inheritsExpiry = expiresAtMs === undefined && (keepExpiry ?? merging.edits !== 'PUT');
  if (!inheritsExpiry && !(current && keepExpiry))
    return expiresAtMs === undefined ? {} : { expiresAtMs };
  const inherited = { expirySetAtUs: current?.setAtUs ?? 0 };
  const end = current?.expiresAtMs;
  return end === undefined ? inherited : { ...inherited, expiresAtMs: end };
}

/** Clears an expired document, including its counters. */
function* clearDocument(document: MergingDocument, by: EditContext): Steps<MergingDocument> {
  return document.parts.length === 0
    ? document
    : yield* applyPut(document, null, { by, basis: undefined });
}

/** A deletion always passes. */
function* checkDocument(
  merging: MergingChange,
  {
    parts,
    previous,
    value,
  }: Pick<MergingDocument, 'parts'> & { previous: string | null; value: string | null },
): Steps<void> {
  if (value === null) return;
  checkSize(value, previous, merging);
  checkPathChars(parts.reduce((sum, { at }) => sum + at.length, 0));
  yield;
  merging.schema?.checkResult(previous, value);
  yield;
  merging.checkLists?.(previous, value);
}

function checkSize(
  value: string,
  previous: string | null,
  { keyspace, maxValueBytes: limit, schema }: MergingChange,
): void {
  const bytes = Buffer.byteLength(schema?.countedText?.(value, limit, previous) ?? value);
  if (bytes <= limit) return;
  const message = cannot(
    'write to',
    keyspace,
    `the document would be too large (${bytes} bytes; limit ${limit}). Split it across several keys.`,
  );
  throw badInput(message, 'value', { limit, value: bytes, givesDocumentSize: true });
}
