/**
 * Decides a USER's write before it is sent. See "Writes" in docs/internals/access-rules.md.
 *
 * 1. Evaluate the rules without the stored value (`decideUnread`).
 * 2. Look up in `treatments` whether that verdict lets the write through, and whether it needs a guard.
 * 3. Refuse edits of members that the user cannot see.
 * 4. Unless the user may read the key whatever it holds, keep the response from describing it (`revealsState`,
 *    `checkRevealsNoDeletion`, `contextOfHidden`).
 */
import { hash } from 'node:crypto';
import { isProtected } from '../../../data/models/protected-fields.ts';
import type { Access, RuleVerdict } from '../../../data/rules/decide.ts';
import { JsonInput } from '../../../data/rules/json-input.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import { checkPointer } from '../../../replication/merging/path-checks.ts';
import { policies } from '../../../data/metadata/policies.ts';
import { checkWriteOptions } from '../../../data/service/request/validation.ts';
import { checkKey } from '../../../data/metadata/keyspaces/key-checks.ts';
import { verifyContext } from '../../../data/service/signing/signed-values.ts';
import type { Call, Caller, WriteOptions } from '../../../data/service/store.ts';
import { retryable } from '../../../data/service/write/idempotency.ts';
import { notRepeatedError } from '../../../data/service/write/unused-keys.ts';
import { userIdOf } from '../../tenancy/principal.ts';
import type { UserRequest } from '../user-request.ts';
import { checkVisibleEdits } from '../visible-members.ts';
import {
  deniedWrite,
  requirements,
  requirementsOf,
  type IntendedWrite,
  type KeyState,
} from './intended-write.ts';
import { createGuard } from './write-guard.ts';
import { derivedId } from '../../../data/models/derived-id.ts';
import { namedRecord } from '../../../data/service/records/upsert.ts';
import { authorOf, withAuthor } from '../../../data/service/records/protected-write.ts';
import { checkCurrentFields, decideFields } from './written-fields.ts';

/** Replaces the corresponding arguments of an authorized write. */
export type WriteOverrides = Pick<WriteOptions, 'guard' | 'idempotencyKey' | 'context'>;

export interface AuthorizedWrite {
  readonly overrides: WriteOverrides;
  /** True if the user may read the key whatever its value. */
  readonly isReadable: boolean;
}

interface Treatment {
  /** `ifRetry` refuses the write, unless it repeats one that was applied. The store then returns the first outcome. */
  readonly send: 'always' | 'ifRetry';
  readonly isGuarded: boolean;
}

/** A guard is exact only in a consensus round, so a keyspace without consensus treats UNDECIDED as DENY. */
const treatments: Record<'withConsensus' | 'withoutConsensus', Record<RuleVerdict, Treatment>> = {
  withConsensus: {
    ALLOW: { send: 'always', isGuarded: false },
    UNDECIDED: { send: 'always', isGuarded: true },
    DENY: { send: 'ifRetry', isGuarded: true },
  },
  withoutConsensus: {
    ALLOW: { send: 'always', isGuarded: false },
    UNDECIDED: { send: 'ifRetry', isGuarded: false },
    DENY: { send: 'ifRetry', isGuarded: false },
  },
};

/** Throws FORBIDDEN if no stored state could allow the write. */
export async function authorizeWrite(
  request: UserRequest,
  write: IntendedWrite,
  call: Call,
): Promise<AuthorizedWrite> {
  const { key } = write;
  const { keyspace } = request;
  checkKey(key);
  checkWriteOptions(write);
  for (const { path } of write.changes ?? []) checkPointer(path);
  checkCurrentFields(keyspace, write);
  const idempotencyKey = scopeIdempotencyKey(request.caller, write);

  const known = knownFieldsOf(request, write);
  const deciding = request.settle(
    () =>
      [
        decideUnread(request, write, known),
        request.decide({ operation: 'READ', key, ...known }),
      ] as const,
    ([verdict, read]) => verdict !== 'ALLOW' || (known !== undefined && read !== 'ALLOW'),
  );
  const [verdict, readVerdict] = deciding instanceof Promise ? await deciding : deciding;

  const { consensus } = policies[keyspace.conflicts];
  const { send, isGuarded } = treatments[consensus ? 'withConsensus' : 'withoutConsensus'][verdict];
  const { isRetry = () => wasApplied(request, key, idempotencyKey) } = write;
  if (send === 'ifRetry' && !(await isRetry())) throw denialOf(request, write);

  // A typed mutation has only the fields of its schema, which may be newer than the keyspace's model.
  if (write.changes && !write.record) checkVisibleEdits(keyspace, write.changes);

  const isReadable = readVerdict === 'ALLOW';
  if (!isReadable) checkRevealsNoDeletion(keyspace, write, call);
  const needsGuard = isGuarded || (!isReadable && revealsState(keyspace, write));
  const context = isReadable ? write.context : contextOfHidden(request, write);
  const guard = needsGuard ? createGuard(request, write) : undefined;
  return { overrides: { guard, idempotencyKey, context }, isReadable };
}

type Known = Pick<Access, 'values' | 'newValue' | 'knownFields'>;

/** An upsert names the fields that its ID is derived from, so every record under that ID has the same values. */
function knownFieldsOf(
  { keyspace, caller }: UserRequest,
  { key, record, changes }: IntendedWrite,
): Known | undefined {
  const { model } = keyspace;
  if (record?.action !== 'upsert' || !model?.derivedFrom || !changes) return undefined;
  const text = withAuthor(model, namedRecord(changes), authorOf(caller));
  if (derivedId(model, text) !== key) return undefined;
  const newValue = new JsonInput(text);
  return { values: [newValue], newValue, knownFields: model.derivedFrom };
}

/**
 * Decides a write without knowing whether the key exists or what it holds, so both cases must agree. An `expiring` key
 * adds only CREATE, which the absent key requires too.
 */
function decideUnread(
  request: UserRequest,
  write: IntendedWrite,
  known: Known | undefined,
): RuleVerdict {
  const { key, value } = write;
  if (value === null) return request.decide({ operation: 'DELETE', key });
  const newValue = knownValue(request.keyspace, write);
  const verdictOn = (state: KeyState): RuleVerdict => {
    const ofFields = decideFields(request, write, {
      exists: state !== 'absent',
      newValue,
      ...known,
    });
    if (ofFields.verdict === 'DENY') return 'DENY';
    for (const { operation } of requirementsOf(write, state, request.keyspace)) {
      const verdict = request.decide({ operation, key, newValue, ...known });
      if (verdict !== 'ALLOW') return verdict;
    }
    return ofFields.verdict;
  };
  const [ifAbsent, ifStored] = [verdictOn('absent'), verdictOn('permanent')];
  return ifAbsent === ifStored ? ifAbsent : 'UNDECIDED';
}

/** Returns the value that the key will have, unless that depends on the stored one. */
function knownValue(keyspace: Keyspace, write: IntendedWrite): JsonInput | undefined {
  if (typeof write.value !== 'string') return undefined;
  // In a MERGE keyspace, even a put is merged into the stored document. A protected record is still incomplete.
  if (policies[keyspace.conflicts].merges || hasProtectedModel(keyspace, write)) return undefined;
  return new JsonInput(write.value);
}

/** Returns whether the write's response could describe the stored state. The first line that applies decides. */
function revealsState(keyspace: Keyspace, write: IntendedWrite): boolean {
  // With a derived ID, only a change to a counter or a set can fail because of what is stored.
  if (write.record?.action === 'upsert' && keyspace.model?.derivedFrom)
    return (
      write.isConditional === true ||
      write.changes?.some(({ kind }) => kind !== 'set') !== false ||
      !policies[keyspace.conflicts].merges
    );
  if (write.record) return write.record.action !== 'create';
  if (!policies[keyspace.conflicts].consensus) return false;
  if (write.isConditional) return true;
  if (write.value === null) return false;
  // An edit of a record fails if the record is absent.
  if (write.value === undefined) return keyspace.model !== undefined;
  // A put can fail if it changes a protected field.
  return hasProtectedModel(keyspace, write);
}

/** The check for an unused key shows its tombstone. Under an ID that the user made up, that is their record's. */
function checkRevealsNoDeletion(
  { name }: Keyspace,
  { key, value, record }: IntendedWrite,
  call: Call,
): void {
  if (value === null || record?.action === 'update' || record?.isKeyGenerated) return;
  if (call.unusedKeys?.get(name)?.has(key) && !call.seededIds?.has(key))
    throw notRepeatedError(
      { keyspace: name, key },
      'the access rules hide whether its key has been used',
    );
}

function hasProtectedModel({ model }: Keyspace, { record }: IntendedWrite): boolean {
  const shape = record?.shape ?? model;
  return shape !== undefined && isProtected(shape);
}

/** A deleted key may have looked as if it was never written. Its tombstone must not make that context stale. */
function contextOfHidden(request: UserRequest, write: IntendedWrite): string | undefined {
  const { key, value, context, record } = write;
  return value !== null && !record && isEmptyContext(request, key, context) ? undefined : context;
}

function denialOf(request: UserRequest, write: IntendedWrite): Error {
  const ofFields = decideFields(request, write, { exists: true, ...knownFieldsOf(request, write) });
  const ofExpiry = write.ttlSeconds === undefined ? undefined : requirements.expire;
  return request.denial(deniedWrite(write, ofFields.verdict === 'DENY' ? ofFields : ofExpiry));
}

/** Gives each user separate idempotency keys, so that one user's key reveals nothing about another's writes. */
export function scopeIdempotencyKey(
  caller: Caller,
  { idempotencyKey }: WriteOptions,
): string | undefined {
  if (idempotencyKey === undefined) return undefined;
  return `user:${hash('sha256', JSON.stringify([userIdOf(caller), idempotencyKey]), 'base64url')}`;
}

/**
 * Returns whether the key has a record of this user's write. Its retry must get the first outcome even if that write
 * ended the user's access, as leaving a team does.
 */
export async function wasApplied(
  request: UserRequest,
  key: string,
  idempotencyKey: string | undefined,
): Promise<boolean> {
  if (idempotencyKey === undefined) return false;
  const { deps, caller, keyspace } = request;
  const level = deps.lookupReader.levelFor(keyspace);
  const { options } = request.remaining({ caller, options: { level } });
  const read = { keyspace: keyspace.name, key, omitValues: true, needsRecords: true };
  const { entry } = await deps.unlimitedStore.get(caller, read, options);
  return entry.cell.outcomes?.has(retryable({ keyspace, key }, idempotencyKey, []).id) === true;
}

export function isEmptyContext(
  { deps, keyspace }: UserRequest,
  key: string,
  context: string | undefined,
): boolean {
  if (context === undefined) return false;
  return verifyContext(deps.signer, { keyspace, key }, context).context.size === 0;
}
