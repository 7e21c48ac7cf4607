/** Keeps clients' writes to children and parents from racing with a cascade. See docs/internals/cascades.md. */
import {
  ordinaryPart,
  unreplacedVersions,
  type Cell,
} from '../../../replication/causality/cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { Plan } from '../../../replication/coordinator/plan.ts';
import { replicateCell } from '../../../replication/coordinator/read/read-covering.ts';
import { wasAlwaysAbsent } from '../../../replication/coordinator/write/empty-deletions.ts';
import { refName } from '../../../replication/replica/cell-ref.ts';
import type { Draft } from '../../../replication/paxos/proposer.ts';
import { cannot, StoreError } from '../../../base/errors.ts';
import { findChanged } from '../../../base/json/equal.ts';
import { namesIn } from '../../../base/json/pointer.ts';
import type { RecordShape } from '../../models/model.ts';
import { linksOf } from '../../metadata/keyspaces/link.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { mirroredKeyspaces } from '../../metadata/keyspaces/mirrored-keyspaces.ts';
import { mayHaveModel } from '../../metadata/keyspaces/model-guards.ts';
import type { Entry } from '../store.ts';
import type { Finisher, PreparedWrite } from './prepared-write.ts';
import { hasFreshIds } from '../../models/protected-fields.ts';

type Write = Pick<PreparedWrite, 'keyspace' | 'record' | 'change' | 'protection' | 'isUndecided'>;

/** The rest of a request's time is for the write itself, which would otherwise end with an unknown outcome. */
const cascadeTimeFraction = 0.75;

export interface CascadeWriteDeps extends Deps {
  readonly directory: Pick<Directory, 'require' | 'checkWritable' | 'isRecent' | 'list' | 'mirror'>;
  readonly createFinisher: () => Finisher;
}

/** Returns the fields that have `onDelete`. While a push is published, either shape can be the newer one. */
function referencesOf({ keyspace, record }: Write): readonly string[] {
  const cascades = [...(keyspace.model?.cascades ?? []), ...(record?.shape.cascades ?? [])];
  return cascades.map(({ field }) => field);
}

/** A fresh ID always names the same record, which may have its remaining children back. */
function isReusable(shape: RecordShape | undefined): boolean {
  return shape?.isParent === true && !hasFreshIds(shape);
}

function isReusableParent({ keyspace, record }: Write): boolean {
  return isReusable(keyspace.model) || isReusable(record?.shape);
}

/** Returns true if the write is to a reusable parent, or a push could make it one. */
export function mayBeReusableParent(write: Write): boolean {
  const { keyspace } = write;
  return isReusableParent(write) || (mayHaveModel(keyspace) && !hasFreshIds(keyspace.model));
}

function takesPartInCascades(write: Write): boolean {
  return referencesOf(write).length > 0 || isReusableParent(write);
}

/** Returns true for a generic update that creates a child or a parent if there is none. */
export function mayCreateByEdits(write: Write): boolean {
  const { keyspace, record, protection, change } = write;
  if (!keyspace.model || record || protection) return false;
  return Array.isArray(change.merging?.edits) && takesPartInCascades(write);
}

/** Returns whether the write can move a child or reuse a parent's ID. Only consensus orders those with a cascade. */
export function mayRaceWithCascade(write: Write): boolean {
  const { keyspace, record, change, isUndecided } = write;
  if (!(keyspace.model ?? record) || !takesPartInCascades(write)) return false;
  const edits = change.merging?.edits ?? 'PUT';
  if (edits === 'PUT') return !record && change.value !== null;
  if (isUndecided && mayCreateByEdits(write)) return true;
  if (record?.action === 'upsert' && isReusableParent(write)) return true;
  // An upsert repeats the references that its ID is derived from.
  const references = referencesOf(write).filter(
    (name) => !record?.shape.derivedFrom?.includes(name),
  );
  return edits.some(({ path }) => path === '' || references.includes(namesIn(path)[0] ?? ''));
}

/** Returns true for a generic deletion of a parent. A typed one fails if there is no record. */
export function mayDeleteAbsentParent({ keyspace, record, change }: Write): boolean {
  if (!keyspace.model?.isParent || record) return false;
  return change.value === null && !Array.isArray(change.merging?.edits);
}

/** Marks a round's deletion of a parent that never existed, which must start no cascade. */
export function markAbsentParent(write: Write, { cell }: Entry, draft: Draft): Draft {
  const isEmpty = mayDeleteAbsentParent(write) && wasAlwaysAbsent(cell, write.change.seen);
  return isEmpty ? { ...draft, version: { ...draft.version, deletesNothing: true } } : draft;
}

/** Returns settings under which a write could start now. Throws if the gateway cannot confirm that it has them. */
async function confirmSettings(
  { directory }: CascadeWriteDeps,
  { tenant, name }: Keyspace,
  { deadlineMs }: Plan,
): Promise<Keyspace> {
  const current = await directory.require(tenant, name, deadlineMs);
  await directory.checkWritable(current, deadlineMs);
  return current;
}

/** Throws WRITE_UNCERTAIN if a slow write without consensus could have raced with a cascade that was added meanwhile. */
export async function checkLateWrite(deps: CascadeWriteDeps, write: PreparedWrite): Promise<void> {
  const { keyspace, plan, change } = write;
  const current = await confirmSettings(deps, keyspace, plan).catch((error: unknown) => {
    // Its error would claim that nothing was written.
    if (error instanceof StoreError) return undefined;
    throw error;
  });
  if (current) {
    const now = { ...write, keyspace: current };
    const isKnown = referencesOf(now).every((field) => referencesOf(write).includes(field));
    if (!mayRaceWithCascade(now) || (isKnown && mayRaceWithCascade(write))) return;
  }
  const message = current
    ? 'A push added onDelete during this write, so a cascade may have overridden it.'
    : 'This write was slow, and the gateway cannot confirm that no cascade was added meanwhile.';
  throw new StoreError('WRITE_UNCERTAIN', message, { writeId: change.writeId });
}

/** Returns whether a new sibling could refer to another parent than the stored versions. That would be a move. */
export function mayMoveAsSibling(write: PreparedWrite, before: Entry): boolean {
  const { guard, change } = write;
  const [references, value] = [referencesOf(write), change.value];
  if (references.length === 0 || value === null) return false;
  // The result must not reveal the references of a hidden record.
  if (guard && !guard.canRead(before)) return true;
  return before.live.some((stored) => findChanged(references, stored.value ?? value, value));
}

/** A key whose deletions a write would replace. */
interface DeletedKey {
  readonly write: PreparedWrite;
  /** See `PreparedWrite.finishedDeletions`. */
  readonly deletions: readonly string[];
  /** Undefined if the write's settings do not call its model a parent, but may be outdated. */
  readonly parent: Entry | undefined;
}

/** Stops a write until `afterCascades` has finished the cascades of the deletions that it would replace. */
class UnfinishedDeletion extends StoreError {
  readonly keys: readonly DeletedKey[];

  constructor(keys: readonly DeletedKey[]) {
    super('CONFLICT', 'The record was deleted, and its cascade may still be running.');
    this.keys = keys;
  }
}

/** Returns a transaction's error, with the deleted parents of all its keys if it reports one. */
export function withAllDeletions(error: unknown, all: readonly unknown[]): unknown {
  if (!(error instanceof UnfinishedDeletion)) return error;
  return new UnfinishedDeletion(
    all.flatMap((one) => (one instanceof UnfinishedDeletion ? one.keys : [])),
  );
}

/** Returns an error if the write would create a parent that could inherit the children of a deleted one. */
export function checkInheritance(write: PreparedWrite, before: Entry): StoreError | undefined {
  if (before.live.length > 0) return undefined;
  return isReusableParent(write)
    ? checkDeletions(write, before.cell, before)
    : checkOutdatedWrite(write, before.cell);
}

/** Checks a write without consensus too. A known parent is created only by consensus. */
export function withInheritanceCheck(write: PreparedWrite): PreparedWrite {
  if (isReusableParent(write)) return write;
  const checkCell = (cell: Cell) => checkOutdatedWrite(write, cell);
  return { ...write, change: { ...write.change, checkCell } };
}

function checkOutdatedWrite(write: PreparedWrite, cell: Cell): StoreError | undefined {
  const mayBeOutdated = write.isSlow() || (write.keyspace.model !== undefined && write.isCutOff());
  return mayBeOutdated && mayBeReusableParent(write) ? checkDeletions(write, cell) : undefined;
}

function checkDeletions(write: PreparedWrite, cell: Cell, parent?: Entry): StoreError | undefined {
  const { change, keepChildren, finishedDeletions } = write;
  const isDeletion = change.value === null && !Array.isArray(change.merging?.edits);
  if ((isDeletion && !write.record?.upsert) || keepChildren) return undefined;
  const deletions = unreplacedVersions(cell)
    .flatMap(({ value, writeId }) =>
      value === null ? `${refName(write.key.ref)}\0${writeId}` : [],
    )
    .filter((deletion) => !finishedDeletions?.includes(deletion));
  return deletions.length > 0 ? new UnfinishedDeletion([{ write, deletions, parent }]) : undefined;
}

/** Throws unless the keyspace is still no parent. An older release did not mark parents, so the links are checked too. */
async function checkNotParent(deps: CascadeWriteDeps, known: Keyspace, plan: Plan): Promise<void> {
  const { directory } = deps;
  const current = await confirmSettings(deps, known, plan);
  if (isReusable(current.model))
    throw new StoreError('CONTENDED', 'A push added onDelete during this write. Retry it.');
  if (!current.model || directory.isRecent(current)) return;
  const { tenant, name } = current;
  const keyspaces =
    mirroredKeyspaces(directory, tenant) ??
    (await directory.list(tenant, { need: 1, writeBack: false }));
  if (!linksOf(keyspaces).some(({ parent }) => parent.name === name)) return;
  const message = cannot(
    'write to',
    name,
    'creating a deleted parent again needs a majority of the replicas.',
  );
  throw new StoreError('QUORUM_UNAVAILABLE', message);
}

/**
 * Runs a write or a transaction. If it meets deleted parents, finishes their cascades, and runs it again with those
 * deletions. Throws CONTENDED if the plan leaves too little time.
 */
export async function afterCascades<T>(
  deps: CascadeWriteDeps,
  { plan, finisher }: Pick<PreparedWrite, 'plan' | 'finisher'>,
  run: (finishedDeletions: readonly string[]) => Promise<T>,
): Promise<T> {
  for (let finished: readonly string[] = []; ;) {
    try {
      return await run(finished);
    } catch (error) {
      if (!(error instanceof UnfinishedDeletion)) throw error;
      const shared = finisher ?? deps.createFinisher();
      await Promise.all(error.keys.map((key) => finishDeletion(deps, key, plan, shared)));
      finished = [...finished, ...error.keys.flatMap(({ deletions }) => deletions)];
    }
  }
}

async function finishDeletion(
  deps: CascadeWriteDeps,
  { write, parent }: DeletedKey,
  plan: Plan,
  finisher: Finisher,
): Promise<void> {
  if (!parent) return checkNotParent(deps, write.keyspace, plan);
  // The round may have found the deletion on one replica, which the cascade's own majority could miss.
  const cell = ordinaryPart(parent.cell);
  if (cell.siblings.length > 0) await replicateCell(deps, write.key, { plan, cell });
  const nowMs = deps.clock.monotonicMs();
  await finisher.finish(parent, nowMs + (plan.deadlineMs - nowMs) * cascadeTimeFraction);
}
