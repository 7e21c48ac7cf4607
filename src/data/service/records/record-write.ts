import { badInput } from '../../../base/errors.ts';
import type { Edit } from '../../../replication/merging/edit.ts';
import { withDistinctSet, withDistinctSets } from '../../models/distinct-sets.ts';
import type { RecordShape } from '../../models/model.ts';
import { checkId } from '../../models/derived-id.ts';
import { mergesUpserts, isProtected } from '../../models/protected-fields.ts';
import { checkEdits } from '../../models/validation/check-edits.ts';
import { checkRecord } from '../../models/validation/check-record.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';
import {
  authorOf,
  checkCreation,
  checkProtectedEdits,
  completeEdits,
  completeRecord,
  type Author,
  type Credentials,
} from './protected-write.ts';
import { roundEdit, roundRecord } from './rounded-numbers.ts';
import { prepareUpsert, type Upsert } from './upsert.ts';
import { withStoredScalar, withStoredScalars } from './stored-scalars.ts';

/**
 * Makes a write a typed mutation. A creation then requires an absent key, and an update or a deletion an existing
 * one. The write's context, if any, must be current.
 */
export interface RecordWrite {
  readonly action: 'create' | 'update' | 'upsert' | 'delete';
  /** Used instead of `Keyspace.model`, which may be cached from before the push that the request relies on. */
  readonly shape: RecordShape;
  /** True if the gateway generated the key, so that no other writer can be creating it. */
  readonly isKeyGenerated?: boolean;
  /** Set if the generated key is a hash of the input, although a push has removed `@generated`. */
  readonly isKeyHashed?: boolean;
  /** The time in a creation's idempotency key, if it has one, in Unix ms. */
  readonly keyTimeMs?: number | undefined;
  /** The content with the model's first defaults. A retry must repeat this, so that it survives a change of them. */
  readonly identity?: { readonly value?: string; readonly edits?: readonly Edit[] };
  /** Appended to the write ID. See `cascadeSuffix`. */
  readonly writeIdSuffix?: string;
}

interface RecordArguments {
  readonly key: string;
  readonly record?: RecordWrite | undefined;
  readonly context?: string | undefined;
  readonly ttlSeconds?: number | undefined;
  /** Set if the rules need the stored record. */
  readonly guard?: object | undefined;
}

export function shapeOf(keyspace: Keyspace, { record }: RecordArguments): RecordShape | undefined {
  return record?.shape ?? keyspace.model;
}

/** Set for a write to a model for which `isProtected` holds. */
export interface Protection {
  readonly shape: RecordShape;
  readonly author: Author;
}

interface Content {
  /** The exact JSON text, or null for a deletion or a partial update. */
  readonly value: string | null;
  readonly edits: readonly Edit[] | undefined;
}

/**
 * Makes the checks that need no stored state, and adds the fields that the gateway sets. A generic put gets them later,
 * because they depend on whether the record exists. Throws BAD_USER_INPUT or FORBIDDEN.
 */
export function prepareContent(
  { keyspace, caller }: { readonly keyspace: Keyspace; readonly caller: Credentials },
  args: RecordArguments,
  given: Content & { readonly nowMs: number },
): Content & { readonly protection?: Protection; readonly upsert?: Upsert } {
  const shape = shapeOf(keyspace, args);
  if (!shape) return given;
  const author = authorOf(caller);
  const { edits, nowMs } = given;
  if (args.record?.action !== 'upsert' || !edits)
    return prepareChange(keyspace, { shape, author }, args, given);
  const { key, guard } = args;
  checkEdits(shape, edits, key);
  const keyspaceShape = keyspace.model ?? shape;
  // A guard may allow an update and no creation, and the write must then not undo a deletion.
  const renews =
    !guard && policies[keyspace.conflicts].merges && [shape, keyspaceShape].every(mergesUpserts);
  const upsert = prepareUpsert({ shape, keyspaceShape, key, edits, author, nowMs, renews });
  return { value: null, edits, upsert };
}

function prepareChange(
  keyspace: Keyspace,
  { shape, author }: Protection,
  args: RecordArguments,
  { nowMs, ...given }: Content & { readonly nowMs: number },
): Content & { readonly protection?: Protection } {
  const { key, record } = args;
  const { value, edits } = given;
  // While a push is published, either shape can be the newer one.
  for (const each of new Set([shape, keyspace.model ?? shape]))
    checkProtection({ shape: each, author }, args, given);
  const sub = record ? author.sub : (author.sub ?? 'any author');
  const whole = value && completeRecord(shape, value, { before: undefined, sub, nowMs });
  if (edits) checkEdits(shape, edits, key);
  else if (whole !== null) checkRecord(shape, whole, key);
  checkContext(keyspace, shape, args);
  const content = record ? { value: whole, edits } : normalize(keyspace, shape, given);
  // A generic put that leaves out its author is checked once it is known to create the record.
  const misplaced = content.value && checkId(keyspace.model ?? shape, key, content.value);
  if (misplaced) throw misplaced;
  if (!isProtected(shape)) return content;
  return {
    value: content.value,
    edits: content.edits && completeEdits(shape, content.edits, nowMs),
    protection: { shape, author },
  };
}

function checkContext(
  { conflicts }: Keyspace,
  { name }: RecordShape,
  { record, context }: RecordArguments,
): void {
  if (!record || context === undefined || policies[conflicts].consensus) return;
  const message = `Model ${name} uses ${conflicts}, which cannot check a context. Remove "context", or use a model with conflicts: MERGE.`;
  throw badInput(message, 'context');
}

/** Gives a generic write the form that a typed one has. */
function normalize(keyspace: Keyspace, shape: RecordShape, { value, edits }: Content): Content {
  return {
    value: value && withDistinctSets(shape, roundRecord(keyspace, withStoredScalars(shape, value))),
    edits: edits
      ?.flatMap((edit) => roundEdit(keyspace, withStoredScalar(shape, edit)))
      .map((edit) => withDistinctSet(shape, edit)),
  };
}

function checkProtection(
  { shape, author }: Protection,
  { key, record }: RecordArguments,
  { value, edits }: Content,
): void {
  if (!isProtected(shape)) return;
  if (edits) checkProtectedEdits(shape, edits, key);
  if (record?.action !== 'create' || value === null) return;
  const refusal = checkCreation(shape, { key, value, isKeyChosen: !record.isKeyGenerated }, author);
  if (refusal) throw refusal;
}

/** Returns whether the write creates a record whose `@generated` ID no other creation can have. */
export function createsGenerated(record: RecordWrite | undefined): boolean {
  if (record?.action !== 'create') return false;
  return record.isKeyGenerated === true && record.shape.isGenerated === true;
}

/** An update inherits the record's expiry, unless the model's default restarts it with every write. */
export function keepsExpiry(
  keyspace: Keyspace,
  { record, ttlSeconds }: Omit<RecordArguments, 'key'>,
): boolean {
  const isChange =
    record?.action === 'update' || (record?.action === 'upsert' && ttlSeconds === undefined);
  return isChange && keyspace.defaultTtlSeconds === undefined;
}
