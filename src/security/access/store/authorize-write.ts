import { hash } from 'node:crypto';
import type { Edit } from '../../../replication/merging/edit.ts';
import { isProtected } from '../../../data/models/protected-fields.ts';
import type { RuleVerdict } from '../../../data/rules/decide.ts';
import { JsonInput } from '../../../data/rules/json-input.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import { policies } from '../../../data/metadata/policies.ts';
import { checkWriteOptions } from '../../../data/service/request/validation.ts';
import { checkKey } from '../../../data/metadata/keyspaces/key-checks.ts';
import { verifyContext } from '../../../data/service/signing/signed-values.ts';
import type { Caller, Entry, WriteGuard, WriteOptions } from '../../../data/service/store.ts';
import { retryable } from '../../../data/service/write/idempotency.ts';
import { userIdOf } from '../../tenancy/principal.ts';
import type { Denied } from '../denial.ts';
import type { UserRequest } from '../user-request.ts';
import { checkVisibleEdits } from '../visible-members.ts';

/** A write to one key. `value` is null for a deletion, and undefined for a partial update. */
export interface IntendedWrite extends WriteOptions {
  readonly key: string;
  readonly value: string | null | undefined;
  readonly changes?: readonly Edit[];
  /** True if the result can reveal something about the stored value, as that of a CAS does. */
  readonly isConditional?: boolean;
  /** Returns whether the request repeats one that was applied. Default: the key has a record of the idempotency key. */
  readonly isRetry?: () => Promise<boolean>;
}

/** Replaces the corresponding arguments of an authorized write. */
export type WriteOverrides = Pick<WriteOptions, 'guard' | 'idempotencyKey' | 'context'>;

export interface AuthorizedWrite {
  readonly overrides: WriteOverrides;
  /** True if the user may read the key whatever its value. */
  readonly isReadable: boolean;
}

/**
 * Decides a write before it is sent, if its key and arguments are enough. Otherwise returns a guard, which decides it
 * on the stored state. Throws FORBIDDEN if no stored state could allow it.
 */
export async function authorizeWrite(
  request: UserRequest,
  write: IntendedWrite,
): Promise<AuthorizedWrite> {
  const { key } = write;
  checkKey(key);
  checkWriteOptions(write);
  const idempotencyKey = scopeIdempotencyKey(request.caller, write);
  const { isRetry = () => wasApplied(request, key, idempotencyKey) } = write;
  const deciding = request.settle(
    () => [decideUnread(request, write), request.decide({ operation: 'READ', key })] as const,
    ([verdict]) => verdict !== 'ALLOW',
  );
  const [verdict, readVerdict] = deciding instanceof Promise ? await deciding : deciding;
  const isReadable = readVerdict === 'ALLOW';
  const { consensus } = policies[request.keyspace.conflicts];
  const isDenied = verdict === 'DENY' || (verdict === 'UNDECIDED' && !consensus);
  if (isDenied && !(await isRetry())) throw denialOf(request, write);
  // A typed mutation has only the fields of its schema, which may be newer than the keyspace's model.
  if (write.changes && !write.record) checkVisibleEdits(request.keyspace, write.changes);
  const needsGuard =
    (consensus && verdict !== 'ALLOW') || (!isReadable && revealsState(request, write));
  const context = isReadable ? write.context : contextOfHidden(request, write);
  const guard = needsGuard ? createGuard(request, write) : undefined;
  return { overrides: { guard, idempotencyKey, context }, isReadable };
}

/** Returns whether the write's response could describe the stored state. Edits of a record fail if it is absent. */
function revealsState({ keyspace }: UserRequest, write: IntendedWrite): boolean {
  const { record, value, isConditional = false } = write;
  if (record) return record.action !== 'create';
  const editsRecord = value === undefined && keyspace.model !== undefined;
  const replacesProtected = typeof value === 'string' && hasProtectedModel(keyspace, write);
  return (
    policies[keyspace.conflicts].consensus && (isConditional || editsRecord || replacesProtected)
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
  return request.denial(
    deniedWrite(write, write.ttlSeconds === undefined ? undefined : advice.expire),
  );
}

/** Decides a write without knowing whether the key exists or what it holds. */
function decideUnread(request: UserRequest, write: IntendedWrite): RuleVerdict {
  const { key, value } = write;
  if (value === null) return request.decide({ operation: 'DELETE', key });
  const { keyspace } = request;
  // In a MERGE keyspace, even a put is merged into the stored document. A protected record is still incomplete.
  const isKnown =
    value !== undefined &&
    !policies[keyspace.conflicts].merges &&
    !hasProtectedModel(keyspace, write);
  const newValue = isKnown ? new JsonInput(value) : undefined;
  const withExpiry = (verdict: RuleVerdict, setsExpiry: boolean): RuleVerdict =>
    verdict === 'ALLOW' && setsExpiry ? request.decide({ operation: 'DELETE', key }) : verdict;
  const create = withExpiry(
    request.decide({ operation: 'CREATE', key, newValue }),
    write.ttlSeconds !== undefined,
  );
  const update = withExpiry(
    request.decide({ operation: 'UPDATE', key, newValue }),
    replacesExpiry(write),
  );
  return create === update ? create : 'UNDECIDED';
}

function replacesExpiry({ ttlSeconds, keepExpiry }: WriteOptions): boolean {
  return ttlSeconds !== undefined && keepExpiry !== true;
}

/** Setting an expiry schedules a deletion, and postponing one amounts to creating the key again. */
const advice = {
  expire: 'A write with "ttlSeconds" also requires DELETE.',
  extend: 'Changing the expiry of a key also requires CREATE. Pass "keepExpiry: true".',
} as const;

/** Returns why the rules refuse a write's effect on the key's expiry, or undefined if they allow it. */
function checkExpiry(
  request: UserRequest,
  write: IntendedWrite,
  { before, newValue }: { before: Entry; newValue: JsonInput },
): string | undefined {
  const { key, value, ttlSeconds, keepExpiry } = write;
  const isNew = before.live.length === 0;
  const setsExpiry = isNew ? ttlSeconds !== undefined : replacesExpiry(write);
  const values = isNew ? [newValue] : request.valuesOf(before);
  if (setsExpiry && request.decide({ operation: 'DELETE', key, values }) !== 'ALLOW')
    return advice.expire;
  // A partial update inherits the expiry, and a keyspace's default is meant to restart with every write.
  const isWhole = value !== undefined && request.keyspace.defaultTtlSeconds === undefined;
  const expires = before.live.some(({ expiresAtMs }) => expiresAtMs !== undefined);
  const mayExtend = expires && keepExpiry !== true && (setsExpiry || isWhole);
  return mayExtend && !request.allows('CREATE', before, newValue) ? advice.extend : undefined;
}

/** The guard of a key that a transaction checks without writing it. */
export function createReadGuard(request: UserRequest, denied: Denied): WriteGuard {
  return {
    canRead: (before) => request.allows('READ', before),
    canWrite: () => false,
    canReplace: () => false,
    decideFixed: () => 'DENY',
    denial: () => request.denial(denied),
    refresh: () => refreshLookups(request),
  };
}

/** Refuses an existing key that `request` may not read, whatever `guard` allows. */
export function requireReadable(guard: WriteGuard, request: UserRequest): WriteGuard {
  const isVisible = (before: Entry) => before.live.length === 0 || request.allows('READ', before);
  return {
    ...guard,
    canRead: (before) => isVisible(before) && guard.canRead(before),
    canWrite: (before, text) => isVisible(before) && guard.canWrite(before, text),
    refresh: async () => (await refreshLookups(request)) || guard.refresh(),
  };
}

function createGuard(request: UserRequest, write: IntendedWrite): WriteGuard {
  const { key } = write;
  let expiryAdvice: string | undefined;
  // Until its lookups are read, a writer must not get a mere reader's response, which no idempotency record keeps.
  let awaitsLookups = false;
  const canWrite = (before: Entry, text: string | null): boolean => {
    expiryAdvice = undefined;
    if (text === null) return request.allows('DELETE', before);
    const newValue = request.inputOf(text);
    const operation = before.live.length === 0 ? 'CREATE' : 'UPDATE';
    if (!request.allows(operation, before, newValue)) return false;
    expiryAdvice = checkExpiry(request, write, { before, newValue });
    return expiryAdvice === undefined;
  };
  return {
    canRead: (before) =>
      !(awaitsLookups && request.lookups.hasMissing) && request.allows('READ', before),
    canWrite(before, text) {
      const isAllowed = canWrite(before, text);
      awaitsLookups = !isAllowed && request.lookups.hasMissing;
      return isAllowed;
    },
    canReplace(text) {
      const newValue = new JsonInput(text);
      return request.decide({ operation: 'UPDATE', key, values: [newValue], newValue }) === 'ALLOW';
    },
    decideFixed(before, knownFields) {
      if (write.ttlSeconds !== undefined) return 'UNDECIDED';
      const values = request.valuesOf(before);
      const operation = write.value === null ? 'DELETE' : 'UPDATE';
      return request.decide({ operation, key, values, newValue: values[0], knownFields });
    },
    denial: () => request.denial(deniedWrite(write, expiryAdvice)),
    refresh: () => refreshLookups(request),
  };
}

async function refreshLookups(request: UserRequest): Promise<boolean> {
  const { lookups } = request;
  if (!lookups.hasMissing && !lookups.hasCached) return false;
  await request.loadLookups();
  return true;
}

function deniedWrite({ key, value }: IntendedWrite, reason: string | undefined): Denied {
  return value === null ? { action: 'delete', key } : { action: 'write', key, advice: reason };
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
  const read = { keyspace: keyspace.name, key, omitValues: true };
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
