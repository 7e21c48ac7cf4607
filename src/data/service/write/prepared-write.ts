import type { Cell, Seen } from '../../../replication/causality/cell.ts';
import { merge } from '../../../replication/causality/version-vector.ts';
import { newWriteId } from '../../../replication/causality/write-id.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { HeldStates } from '../../../replication/coordinator/find/agreement.ts';
import type { AbsentKeys } from '../../../replication/coordinator/write/absent-keys.ts';
import type { Change, MergingChange } from '../../../replication/coordinator/write/change.ts';
import type { PlacedKey, Plan } from '../../../replication/coordinator/plan.ts';
import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import { editIdentity, type Edit } from '../../../replication/merging/edit.ts';
import type { DocumentFingerprints } from '../../../replication/merging/fingerprints.ts';
import { StoreError } from '../../../base/errors.ts';
import { hasGeneratedForm, isProtected } from '../../models/protected-fields.ts';
import { expiryOf } from '../request/validation.ts';
import { checkKey } from '../../metadata/keyspaces/key-checks.ts';
import type { RequestScope } from '../request/request-scope.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { retryable, writeIdOf, type Retryable } from './idempotency.ts';
import { referenceCheckOf, type ReferenceCheck } from './reference-check.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { listCheckOf, type ListCheck } from '../indexes/overflow-check.ts';
import { describeMinimum, levels, type Level } from '../../metadata/levels.ts';
import { verifyContext } from '../signing/signed-values.ts';
import { policies } from '../../metadata/policies.ts';
import { recordSchema } from '../records/record-document.ts';
import type { PlainEdits } from '../records/record-edits.ts';
import {
  createsGenerated,
  keepsExpiry,
  prepareContent,
  shapeOf,
  type Protection,
  type RecordWrite,
} from '../records/record-write.ts';
import type { Reader } from '../read/reader.ts';
import { levelNamesWhere, type ResolvedLevel } from '../request/request-plan.ts';
import type { Signer } from '../signing/signer.ts';
import { dependenciesOf, floorOf, quorumOf, type Session } from '../sessions/session.ts';
import { mayKnowOrdinaryWrite, readBeforeWrite } from '../sessions/read-before-write.ts';
import type {
  CompareAndSetArguments,
  Entry,
  Expectation,
  KeyRef,
  WriteGuard,
  WriteOptions,
} from '../store.ts';
import { type Upsert } from '../records/upsert.ts';
import { checkShares } from '../records/private-shares.ts';

/** A write that takes longer checks its model again. A push that adds `onDelete` waits for the faster ones. */
export const slowWriteMs = 1_000;

/** A write whose arguments have been validated and decoded. */
export interface PreparedWrite {
  readonly keyspace: Keyspace;
  readonly key: PlacedKey;
  readonly level: Level;
  readonly plan: Plan;
  readonly change: Change;
  /** In µs since 1970. Nothing that this write stores is older. */
  readonly startedUs: number;
  /** Returns true once the request has taken more than `slowWriteMs`, so that `keyspace` may be outdated. */
  readonly isSlow: () => boolean;
  /** Returns true if the gateway has been unable to read `keyspace` again. */
  readonly isCutOff: () => boolean;
  readonly retryable: Retryable | undefined;
  readonly hasContext: boolean;
  /** Whether a LINEARIZABLE write must not replace versions that its context has not seen (`strictContext`). */
  readonly isStrict: boolean;
  /**
   * Whether the write replaces the key's current state, as `overwrite`, a delete without a context and most updates do.
   */
  readonly replacesCurrent: boolean;
  readonly guard: WriteGuard | undefined;
  readonly checkStored?: WriteOptions['checkStored'];
  /** See `Call.unusedKeys`. Never set for a deletion, whose refusal could reveal a key to a user who may not create it. */
  readonly needsUnusedKey?: boolean | undefined;
  /** Set for a conditional write, which is always LINEARIZABLE. */
  readonly expect?: VerifiedExpectation | undefined;
  /** See `CompareAndSetArguments.keepChildren`. */
  readonly keepChildren?: boolean | undefined;
  /** The deletions whose cascades have finished, by key and write ID. A transaction gives all its keys the same ID. */
  readonly finishedDeletions?: readonly string[] | undefined;
  /** Set for a typed mutation. */
  readonly record: PreparedRecord | undefined;
  readonly protection: Protection | undefined;
  readonly references?: ReferenceCheck | undefined;
  /** Set for a USER's plain value. Each round checks it, because it may complete the value, or know a new index. */
  readonly checkLists?: ListCheck | undefined;
  /** Set once the record's fixed fields have turned out not to decide the guard, or an update found no record. */
  readonly isUndecided?: true;
  /** True if the write must reflect a version that its session has seen, and that a majority may lack. */
  readonly followsSession: boolean;
  /** Shared by the items of a batch. */
  readonly absentKeys?: AbsentKeys | undefined;
  /** Shared by the items of a batch. */
  readonly finisher?: Finisher | undefined;
  /** Reads the key at the write's level, with its session's guarantees. */
  readonly readCurrent: () => Promise<Cell>;
}

interface PreparedRecord extends RecordWrite {
  /** If set, `change.value` is null until a round has computed it. */
  readonly plainEdits: PlainEdits | undefined;
  /** Set for an upsert, unless it replaces a LAST_WRITE_WINS record. */
  readonly upsert: Upsert | undefined;
}

export interface AppliedWrite {
  readonly cell: Cell;
  readonly receipt: Receipt;
  /** False if the write's expectation failed. */
  readonly applied?: boolean;
  /** Undefined unless this request minted a version. */
  readonly held?: HeldStates;
  /** True if the response repeats that of an earlier attempt. */
  readonly isRepeated?: boolean | undefined;
  /** See `StoreWriteResult.overwritten`. Set only at LINEARIZABLE. */
  readonly overwritten?: number;
  /** Set if a guard or a typed mutation made the write run at a higher level than it asked for. */
  readonly raisedTo?: Pick<ResolvedLevel, 'plan'> & Partial<ResolvedLevel>;
}

export type VerifiedExpectation =
  | Exclude<Expectation, { context: string }>
  | { readonly seen: Seen };

export interface PrepareWriteDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly signer: Signer;
  readonly reader: Reader;
}

/** Applies a parent's deletion to its remaining children, before a new record takes its ID. */
export interface Finisher {
  finish(parent: Entry, deadlineMs: number): Promise<void>;
}

/** The helpers that the items of a batch share. */
export type BatchParts = Pick<PreparedWrite, 'absentKeys' | 'finisher'>;

interface WriteRequest extends BatchParts {
  readonly args: KeyRef & WriteOptions;
  /** The exact JSON text, or null for a deletion. */
  readonly value: string | null;
  /** Further arguments that a retry with the same idempotency key must repeat. */
  readonly fingerprintExtras: readonly unknown[];
  /** Document edits, used instead of `value`. */
  readonly edits?: readonly Edit[] | undefined;
}

/** Validates a write, verifies its context and places its key. Throws BAD_USER_INPUT or LEVEL_NOT_ALLOWED. */
export function prepareWrite(
  deps: PrepareWriteDeps,
  scope: RequestScope,
  request: WriteRequest,
): PreparedWrite {
  const { args } = request;
  const { keyspace, resolved, session } = scope;
  const { coordinator, cluster, signer, reader } = deps;
  const key = checkKey(args.key);
  const nowMs = coordinator.clock.nowMs();
  const content = { value: request.value, edits: request.edits, nowMs };
  const { value, edits, protection, upsert } = prepareContent(scope, args, content);
  const { level, name } = resolved;
  const requestedPlan = args.sloppy === true ? sloppyPlan(deps, keyspace, resolved) : resolved.plan;
  // Reads never see hints, so an unlisted key must reach a quorum of primaries even if the write is sloppy.
  const plan = scope.isUnlistedOnQuorum ? resolved.plan : requestedPlan;
  const retry = retryIdentity({ keyspace, key }, request, name);
  const startedUs = coordinator.hybridClock.tick();
  const seen = verifyContext(signer, { keyspace, key }, args.context);
  const placed = cluster.placeClientKey(keyspace, key);
  const { checkLists, ...checkedFor } = listCheckOf(scope, placed);
  const merging = mergingChangeOf(coordinator, scope, { args, seen, edits, upsert, checkLists });
  const plainCheck = merging ? undefined : checkLists;
  checkIfComplete(plainCheck, args, { value, protection });
  if (!merging) checkPlainShares(scope, args, value);
  const isDeletion = value === null && !edits;
  const readsFirst = replacesCurrent(keyspace, { args, value, edits });
  const change: Change = {
    writeId: assignWriteId(coordinator, scope, { retry, startedUs, record: args.record }),
    value,
    seen: policies[keyspace.conflicts].isLww
      ? withSessionFloor(seen, session, { keyspace, key })
      : seen,
    ...(merging ? { merging } : {}),
    ...checkedFor,
    expiresAtMs: isDeletion ? undefined : expiryOf(keyspace, args.ttlSeconds, nowMs),
    keepExpiry: keepExpiryOf(keyspace, args, isDeletion),
    maxSiblings: keyspace.maxSiblings,
    dependencies: level.storesDependencies ? dependenciesOf(session) : undefined,
    dependsOnQuorum: level.storesDependencies ? quorumOf(session) : undefined,
    retryable: retry,
  };
  return {
    keyspace,
    key: placed,
    level,
    plan,
    change,
    startedUs,
    isSlow: () => coordinator.clock.monotonicMs() - plan.startMs > slowWriteMs,
    isCutOff: () => !deps.directory.isRecent(keyspace),
    retryable: retry,
    hasContext: args.context !== undefined,
    isStrict: !readsFirst && isStrict(keyspace, args),
    replacesCurrent: readsFirst,
    guard: args.guard,
    checkStored: args.checkStored,
    needsUnusedKey: !isDeletion && scope.unusedKeys?.get(keyspace.name)?.has(key),
    record: prepareRecord(scope, args, edits, upsert),
    protection,
    checkLists: plainCheck,
    references: referenceCheckOf(scope, { key: placed, plan, value, edits, record: args.record }),
    absentKeys: request.absentKeys,
    finisher: request.finisher,
    followsSession: mayKnowOrdinaryWrite(scope, key),
    readCurrent: async () =>
      (await reader.read({ keyspace, key }, { plan, ...readBeforeWrite(scope, key) })).entry.cell,
  };
}

function assignWriteId(
  { random }: Deps,
  { onWriteId }: RequestScope,
  {
    retry,
    startedUs,
    record,
  }: { retry: Retryable | undefined; startedUs: number; record: WriteOptions['record'] },
): string {
  const writeId = retry
    ? writeIdOf(retry)
    : newWriteId(startedUs, random.uuid()) + (record?.writeIdSuffix ?? '');
  onWriteId?.(writeId);
  return writeId;
}

/** Checks a plain value now, unless a round has yet to complete it. */
function checkIfComplete(
  check: ListCheck | undefined,
  { record }: WriteOptions,
  { value, protection }: { value: string | null; protection: Protection | undefined },
): void {
  if (value !== null && (!protection || record)) check?.(null, value);
}

/** In a model with private fields, a USER's whole record is always a new one. */
function checkPlainShares(
  { keyspace, caller }: RequestScope,
  args: WriteOptions,
  after: string | null,
): void {
  if (keyspace.model && after !== null && caller.role === 'USER')
    checkShares(keyspace.model, { before: null, after, limit: sizeLimitOf(keyspace, args) });
}

function prepareRecord(
  { keyspace, caller }: RequestScope,
  args: KeyRef & WriteOptions,
  edits: readonly Edit[] | undefined,
  upsert: Upsert | undefined,
): PreparedRecord | undefined {
  if (!args.record) return undefined;
  const isPlain = edits && !policies[keyspace.conflicts].merges;
  const plainEdits = isPlain
    ? { edits, maxValueBytes: sizeLimitOf(keyspace, args), isByUser: caller.role === 'USER' }
    : undefined;
  return { ...args.record, plainEdits, upsert };
}

function sizeLimitOf({ maxValueBytes }: Keyspace, { maxDocumentBytes }: WriteOptions): number {
  return Math.min(maxValueBytes, maxDocumentBytes ?? Infinity);
}

function keepExpiryOf(
  keyspace: Keyspace,
  args: WriteOptions,
  isDeletion: boolean,
): true | undefined {
  const keeps = args.keepExpiry === true || keepsExpiry(keyspace, args);
  return keeps && !isDeletion ? true : undefined;
}

function isStrict({ strictContext }: Keyspace, args: WriteOptions): boolean {
  return (strictContext || args.strictContext === true) && args.overwrite !== true;
}

function replacesCurrent(
  keyspace: Keyspace,
  { args, value, edits }: Omit<WriteRequest, 'fingerprintExtras'>,
): boolean {
  const { record } = args;
  // Without consensus, only a read can show that another writer has taken the ID.
  if (record?.action === 'create')
    return !record.isKeyGenerated && !policies[keyspace.conflicts].consensus;
  if (record) return true;
  if (edits) return edits.some((edit) => needsCurrentValue(edit, args));
  return value === null ? args.context === undefined : args.overwrite === true;
}

/**
 * Returns whether the document must be read before this edit, because the minting replica may have missed the writer's
 * last change. Increments commute. A sloppy `set` or `add` must succeed even when a read at its level cannot.
 */
function needsCurrentValue({ kind }: Edit, { sloppy }: WriteOptions): boolean {
  return kind === 'unset' || kind === 'remove' || (kind !== 'increment' && sloppy !== true);
}

/** The fingerprint is stored, so its inputs and their order must not change. They exclude what the gateway sets. */
function retryIdentity(
  target: { keyspace: Keyspace; key: string },
  { args, fingerprintExtras, ...content }: WriteRequest,
  level: ResolvedLevel['name'],
): Retryable | undefined {
  if (args.idempotencyKey === undefined) return undefined;
  const { value, edits = [] } = { ...content, ...args.record?.identity };
  return retryable(target, args.idempotencyKey, [
    // A generated key already covers the input. The value also has defaults, which a push may change before a retry.
    createsGenerated(args.record) || args.record?.isKeyHashed ? null : value,
    args.context,
    args.ttlSeconds,
    level,
    ...(args.sloppy === true ? ['sloppy'] : []),
    ...(args.overwrite === true ? ['overwrite'] : []),
    ...(args.keepExpiry === true ? ['keepExpiry'] : []),
    ...(args.record ? [args.record.action] : []),
    ...fingerprintExtras,
    ...edits.flatMap(editIdentity),
  ]);
}

function mergingChangeOf(
  { metrics }: Deps,
  { keyspace, caller }: RequestScope,
  {
    args,
    seen,
    edits,
    upsert,
    checkLists,
  }: {
    args: KeyRef & WriteOptions;
    seen: Seen & { fingerprints?: DocumentFingerprints };
    edits: readonly Edit[] | undefined;
    upsert: Upsert | undefined;
    checkLists: ListCheck | undefined;
  },
): MergingChange | undefined {
  if (!policies[keyspace.conflicts].merges) return undefined;
  const { context, fingerprints } = seen;
  const shape = shapeOf(keyspace, args);
  const ref = { keyspace: keyspace.name, key: args.key };
  // Edits on a replica that lacks a protected record must not create another one.
  const action =
    args.record?.action ?? (shape && edits && isProtected(shape) ? 'update' : undefined);
  return {
    ...(shape && {
      schema: recordSchema({ ref, shape, action, edits, upsert, isByUser: caller.role === 'USER' }),
    }),
    checkLists,
    onPlain: () => metrics.writePaths.inc({ path: 'plain_document' }),
    edits: edits ?? 'PUT',
    isOnlyCreation: createsGenerated(args.record) && args.idempotencyKey !== undefined,
    // Any other ID was created by consensus, so a majority knows of its record.
    mayBeUsed: shape !== undefined && !createsGenerated(args.record) && hasGeneratedForm(args.key),
    basis: fingerprints && { seen: context, ...fingerprints },
    maxValueBytes: sizeLimitOf(keyspace, args),
    copies: keyspace.replicationFactor,
    keyspace: keyspace.name,
  };
}

/**
 * Adds the session's floor to the context, so that an LWW write is stamped later than anything the session has seen of
 * the key.
 */
function withSessionFloor(
  seen: Seen,
  session: Session,
  target: { keyspace: Keyspace; key: string },
): Seen {
  const floor = floorOf(session, { storageName: target.keyspace.storageName, key: target.key });
  if (!floor) return seen;
  return { ...seen, context: merge(seen.context, merge(floor.written, floor.read)) };
}

/** Decodes the expectation's context, if it has one. Throws BAD_USER_INPUT if it is invalid. */
export function verifyExpectation(
  signer: Signer,
  keyspace: Keyspace,
  { key, expect }: Pick<CompareAndSetArguments, 'key' | 'expect'>,
): VerifiedExpectation {
  if (!('context' in expect)) return expect;
  return {
    seen: verifyContext(signer, { keyspace, key, field: 'expect.context' }, expect.context),
  };
}

/**
 * Returns a plan in which hints count as acknowledgments. Throws LEVEL_NOT_ALLOWED if hints are disabled, or would
 * break the guarantee of the level or of the keyspace's minimum.
 */
function sloppyPlan(
  { coordinator }: PrepareWriteDeps,
  keyspace: Keyspace,
  { level, plan, name }: ResolvedLevel,
): Plan {
  if (!coordinator.hints.isEnabled) {
    throw new StoreError(
      'LEVEL_NOT_ALLOWED',
      'Argument "sloppy" requires hinted handoff, which is disabled (repair.hints.enabled).',
      { asked: 'sloppy', allowed: levelNamesWhere(({ route }) => route === 'quorum') },
    );
  }
  if (level.route === 'consensus') {
    throw new StoreError(
      'LEVEL_NOT_ALLOWED',
      'Argument "sloppy" cannot be used at LINEARIZABLE, because hints do not count toward consensus.',
      {
        asked: `${String(name)}, sloppy`,
        allowed: levelNamesWhere((other) => other.route === 'quorum'),
      },
    );
  }
  const minimum = keyspace.minimumWriteLevel;
  // A minimum above one replica exists to make reads overlap with every write.
  if (levels[minimum].writeNeed(keyspace.replicationFactor) > 1) {
    throw new StoreError(
      'LEVEL_NOT_ALLOWED',
      `Keyspace "${keyspace.name}" requires writes at ${describeMinimum(minimum)}. Remove "sloppy": reads can miss a sloppy write.`,
      {
        asked: 'sloppy',
        allowed: levelNamesWhere(({ strength }) => strength >= levels[minimum].strength),
      },
    );
  }
  return { ...plan, sloppy: true };
}
