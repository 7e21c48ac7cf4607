import type { DocumentSchema } from '../../../replication/coordinator/write/change.ts';
import { phrase, StoreError, textOf } from '../../../base/errors.ts';
import type { Edit } from '../../../replication/merging/edit.ts';
import { namesIn } from '../../../base/json/pointer.ts';
import { declaredRecord } from '../../models/declared-members.ts';
import type { Field, RecordShape } from '../../models/model.ts';
import { fixedFieldsOf, timeFieldsOf } from '../../models/protected-fields.ts';
import { checkRecord, findRecordMisfit } from '../../models/validation/check-record.ts';
import { checkItems, countItems } from '../../models/validation/field-checker.ts';
import {
  checkBounds,
  invalidFieldsError,
  type FieldError,
} from '../../models/validation/field-errors.ts';
import {
  mustBeStored,
  describeMisfit,
  findMemberMisfit,
  isMembers,
  memberOf,
  type Members,
  type Misfit,
} from '../../models/validation/misfit.ts';
import { nearsRange, scalarTypesIn } from './counter-range.ts';
import { existsError, notFoundError, recordName, type RecordRef } from './record-errors.ts';
import type { RecordWrite } from './record-write.ts';
import { countedText, withStoredElements } from './removed-members.ts';
import { type Upsert } from './upsert.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import { fieldAt } from '../../models/validation/check-edits.ts';
import { checkShares } from './private-shares.ts';

interface RecordChange {
  readonly ref: RecordRef;
  readonly shape: RecordShape;
  readonly action: RecordWrite['action'] | undefined;
  /** Undefined for a put or a deletion. */
  readonly edits: readonly Edit[] | undefined;
  readonly isByUser?: boolean;
  readonly upsert?: Upsert | undefined;
}

/** Returns the checks that a write to a model's keyspace must pass on the document that it changes. */
export function recordSchema(change: RecordChange): DocumentSchema {
  const { ref, shape, action, upsert } = change;
  return {
    fixedFields: fixedFieldsOf(shape),
    ...(shape.derivedFrom && { renewable: renewablePathsOf(shape) }),
    isRequired: (path) => isRequiredAt(shape, path),
    upsert,
    deletesRecord: action === 'delete',
    startsRecord: (action === 'create' || action === 'upsert') && !shape.isGenerated,
    hasChosenId: !shape.isGenerated,
    timeFields: timeFieldsOf(shape),
    typeAt: scalarTypesIn(shape),
    checkBefore(before, isRetry) {
      // Another attempt of this write may be what created or deleted the record.
      if (isRetry && action !== 'update') return;
      const exists = before !== null;
      if (action === 'create' && exists) throw existsError(ref);
      if ((action === 'update' || action === 'delete') && !exists) throw notFoundError(ref);
    },
    completeEdits: (before, edits) => [
      ...defaultsFor(shape, before, edits),
      ...withStoredElements(shape, before, edits),
    ],
    countedText(after, limit, before) {
      if (change.isByUser) checkShares(shape, { before, after, limit });
      return countedText(shape, after, limit);
    },
    checkResult(before, after) {
      if (before === null && upsert) checkRecord(shape, after, ref.key);
      else if (before === null) checkCreated(change, after);
      else checkChanged(change, declaredMembers(shape, before), declaredMembers(shape, after));
    },
  };
}

const renewablePathsOf = memoize(({ fields }: RecordShape) => ({
  earliest: fields.flatMap(({ name, setTo }) => (setTo === 'createdAt' ? `/${name}` : [])),
  objects: fields.flatMap(({ name, type }) => (type.kind === 'object' ? `/${name}` : [])),
}));

function isRequiredAt(shape: RecordShape, path: string): boolean {
  const field = fieldAt(shape, shape.fields, namesIn(path));
  return field !== undefined && mustBeStored(field);
}

function membersOf(json: string | null): Members {
  const value: unknown = JSON.parse(json ?? '{}');
  return isMembers(value) ? value : {};
}

/** The member of a removed field makes no record invalid, and an error must not name it. */
function declaredMembers(shape: RecordShape, json: string): Members {
  return membersOf(Object.keys(shape.objects).length > 0 ? declaredRecord(shape, json) : json);
}

/** Readers see the default in place of a missing member, so a relative edit must start from that value. */
function defaultsFor(shape: RecordShape, before: string | null, edits: readonly Edit[]): Edit[] {
  const names = new Set(
    edits.flatMap(({ kind, path }) => {
      const [name, inner] = namesIn(path);
      return inner !== undefined || (kind !== 'set' && kind !== 'unset') ? [name] : [];
    }),
  );
  const fields = shape.fields.filter((field) => names.has(field.name) && hasOwnStart(field));
  if (fields.length === 0) return [];
  const stored = membersOf(before);
  return fields.flatMap(({ name, defaultValue: value = 'null' }) =>
    memberOf(stored, name) === undefined ? [{ kind: 'set', path: `/${name}`, value }] : [],
  );
}

/** An edit of a missing member already starts from an empty value. */
function hasOwnStart({ defaultValue }: Field): boolean {
  return defaultValue !== undefined && !['0', '[]', '{}', 'null'].includes(defaultValue);
}

function checkCreated({ ref, shape, edits }: RecordChange, after: string): void {
  // A put has been checked already, and is written in full.
  const misfit = edits && findRecordMisfit(shape, after);
  if (!misfit) return;
  const advice = `The changes cannot create it, because ${textOf(describeMisfit(misfit))}. Write the whole record first.`;
  throw notFoundError(ref, advice);
}

/** Checks only the fields that changed, so that a record with an outdated shape can be fixed one field at a time. */
function checkChanged(change: RecordChange, before: Members, after: Members): void {
  const outOfBounds: FieldError[] = [];
  for (const field of change.shape.fields) {
    const [old, value] = [memberOf(before, field.name), memberOf(after, field.name)];
    if (old === value) continue;
    const misfit = findMemberMisfit(change.shape, { field, parent: '' }, value);
    const isRecovering = change.edits !== undefined && nearsRange(old, value);
    if (misfit && !isRecovering && JSON.stringify(old) !== JSON.stringify(value))
      throw resultError(change, misfit);
    const message = checkLimit(field, old, value);
    if (message) outOfBounds.push({ path: field.name, message });
  }
  if (outOfBounds.length > 0) throw invalidFieldsError(change.shape, outOfBounds, change.ref.key);
}

/** A list that is outside its limits already, because it was written during a push, can still move toward them. */
function checkLimit(field: Field, old: unknown, value: unknown): string | undefined {
  if (typeof value === 'number') return field.bounds && checkBounds(field.bounds, value);
  if (!field.check || !Array.isArray(value)) return undefined;
  const [from, to] = [Array.isArray(old) ? countItems(field, old) : 0, countItems(field, value)];
  const { minItems = 0, maxItems = Infinity } = field.check;
  const isWorse = to > Math.max(from, maxItems) || to < Math.min(from, minItems);
  return isWorse ? checkItems(field, to) : undefined;
}

function resultError({ ref, edits }: RecordChange, misfit: Misfit): StoreError {
  const details = { ...ref, field: misfit.path };
  if (edits) {
    const message = phrase`The changes would leave ${recordName(ref)} invalid: ${describeMisfit(misfit)}.`;
    return new StoreError('BAD_USER_INPUT', message, details);
  }
  // A put needs no guard, so its writer may be unable to read the record. The message must not describe it.
  const message = `The value does not fit model ${ref.keyspace} once it is merged with the stored record. Read the record and write it with its context, or set overwrite: true.`;
  return new StoreError('CONFLICT', message, { ...ref });
}
