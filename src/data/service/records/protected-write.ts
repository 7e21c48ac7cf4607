/** Enforces `@generated`, `@immutable` and the fields that the gateway sets, for typed and generic writes alike. */
import { withArticle } from '../../../base/runtime/plural.ts';
import type { Role } from '../../../base/config/config.ts';
import { StoreError } from '../../../base/errors.ts';
import { findChanged, membersOf, sameJson } from '../../../base/json/equal.ts';
import { namesIn } from '../../../base/json/pointer.ts';
import { objectText } from '../../../base/json/tree.ts';
import type { Edit } from '../../../replication/merging/edit.ts';
import { declaredRecord, declaredValue } from '../../models/declared-members.ts';
import type { Field, RecordShape } from '../../models/model.ts';
import { hasFreshIds, isBounded } from '../../models/protected-fields.ts';
import { invalidFieldsError } from '../../models/validation/field-errors.ts';
import { misfitError } from '../../models/validation/misfit.ts';
import type { Claims } from '../../rules/rule.ts';

export interface Author {
  readonly isUser: boolean;
  /** The subject of a USER's token. Undefined for a visitor and for other roles. */
  readonly sub: string | undefined;
}

export interface Credentials {
  readonly role?: Role;
  readonly claims?: Claims | undefined;
}

export function authorOf({ role, claims }: Credentials): Author {
  const sub = claims?.['sub'];
  const isUser = role === 'USER';
  return { isUser, sub: isUser && typeof sub === 'string' ? sub : undefined };
}

function isSet(text: string | undefined): text is string {
  return text !== undefined && text !== 'null';
}

function timeText(nowMs: number): string {
  return JSON.stringify(new Date(nowMs));
}

/**
 * Returns a whole record with the fields that the gateway sets. A new record keeps the values that it was given. One
 * that replaces `before` inherits the missing ones, and gets a new `@updatedAt` if anything else has changed.
 */
export function completeRecord(
  shape: RecordShape,
  record: string,
  { before, sub, nowMs }: { before: string | undefined; sub: string | undefined; nowMs: number },
): string {
  const fields = shape.fields.filter(({ setTo }) => setTo);
  if (fields.length === 0 || !record.trimStart().startsWith('{')) return record;
  const members = membersOf(record);
  const missing = fields.filter(({ name }) => !isSet(members.get(name)));
  if (before === undefined) {
    for (const { name, setTo } of missing)
      members.set(name, setTo === 'createdBy' ? JSON.stringify(sub ?? null) : timeText(nowMs));
    return objectText(members);
  }
  const stored = membersOf(before);
  const stamps = fields.filter(({ setTo }) => setTo === 'updatedAt');
  for (const { name } of [...missing, ...stamps]) {
    const text = stored.get(name);
    if (text === undefined) members.delete(name);
    else members.set(name, text);
  }
  if (!sameJson(declaredRecord(shape, before), objectText(members)))
    for (const { name } of stamps) members.set(name, timeText(nowMs));
  return objectText(members);
}

/** Returns a new record with every field that its ID can depend on, which no time is. */
export function withAuthor({ fields }: RecordShape, record: string, { sub }: Author): string {
  const authors = fields.filter(({ setTo }) => setTo === 'createdBy');
  if (authors.length === 0 || sub === undefined) return record;
  const members = membersOf(record);
  for (const { name } of authors)
    if (!isSet(members.get(name))) members.set(name, JSON.stringify(sub));
  return objectText(members);
}

/** A put cannot contain the members of removed fields, so an immutable value that it repeats inherits them. */
export function keepImmutableValues(shape: RecordShape, record: string, before: string): string {
  if (declaredRecord(shape, before) === before) return record;
  const [members, stored] = [membersOf(record), membersOf(before)];
  for (const { name, type, isImmutable } of shape.fields) {
    const [given, text] = [members.get(name), stored.get(name)];
    if (isImmutable && given && text && sameJson(given, declaredValue(shape, type, text)))
      members.set(name, text);
  }
  return objectText(members);
}

/** Adds the edits that set `@updatedAt`. */
export function completeEdits(shape: RecordShape, edits: readonly Edit[], nowMs: number): Edit[] {
  const stamps = shape.fields.flatMap(({ name, setTo }): Edit[] =>
    setTo === 'updatedAt' ? [{ kind: 'set', path: `/${name}`, value: timeText(nowMs) }] : [],
  );
  return [...edits, ...stamps];
}

/**
 * Returns FORBIDDEN if a USER's new record has an ID or a value that only the gateway or a WRITER may choose, and
 * BAD_USER_INPUT if another role's lacks a required author.
 */
export function checkCreation(
  shape: RecordShape,
  { key, value, isKeyChosen }: { key: string; value: string; isKeyChosen: boolean },
  { isUser, sub }: Author,
): StoreError | undefined {
  if (!isUser) return checkAuthorGiven(shape, value, key);
  if (hasFreshIds(shape) && isKeyChosen)
    return forbid(shape, key, 'id', `its ID is @generated. Call create${shape.name} without "id".`);
  const forged = checkGivenStamps(shape, key, membersOf(value));
  if (forged ?? sub !== undefined) return forged;
  const name = shape.fields.find((one) => one.setTo === 'createdBy' && one.isRequired)?.name;
  if (name === undefined) return undefined;
  const reason = `"${name}" records its author, and a visitor has no name. Sign in first.`;
  return forbid(shape, key, name, reason);
}

/** Returns FORBIDDEN if a USER's members include one that the gateway sets. */
export function checkGivenStamps(
  shape: RecordShape,
  key: string,
  members: ReadonlyMap<string, string>,
): StoreError | undefined {
  for (const { name, setTo } of shape.fields)
    if (setTo && isSet(members.get(name)))
      return forbid(shape, key, name, `the gateway sets "${name}" (@${setTo}). Leave it out.`);
  return undefined;
}

function forbid({ name }: RecordShape, key: string, field: string, reason: string): StoreError {
  const details = { keyspace: name, key, operation: 'write', field };
  return new StoreError('FORBIDDEN', `Cannot create ${withArticle(name)}: ${reason}`, details);
}

function checkAuthorGiven(shape: RecordShape, value: string, key: string): StoreError | undefined {
  const missing = shape.fields.find(
    ({ name, setTo, isRequired }) =>
      setTo === 'createdBy' && isRequired && !isSet(membersOf(value).get(name)),
  );
  const problem =
    'is required. Only a signed-in user is recorded as the author (@createdBy), so other callers must give it';
  return missing && misfitError(shape, { path: missing.name, problem }, key);
}

/** Returns BAD_USER_INPUT if a whole record would change an immutable field. */
export function checkReplacement(
  shape: RecordShape,
  { key, before, value }: { key: string; before: string; value: string },
): StoreError | undefined {
  const names = shape.fields.flatMap(({ name, isImmutable }) => (isImmutable ? name : []));
  if (findChanged(names, before, value) === undefined) return undefined;
  const errors = names
    .filter((name) => findChanged([name], before, value))
    .map((path) => ({ path, message: `It ${immutable}.` }));
  return invalidFieldsError(shape, errors, key);
}

const immutable = 'is set when the record is created, and cannot change';

/** Throws BAD_USER_INPUT if an edit could change an immutable field, or one that the gateway sets. */
export function checkProtectedEdits(shape: RecordShape, edits: readonly Edit[], key: string): void {
  for (const edit of edits) {
    if (edit.path === '') {
      const problem = 'cannot be replaced by a partial update. Use put, or name each field';
      throw misfitError(shape, { path: '', problem }, key);
    }
    const { name: path = '', isImmutable, setTo } = fieldOf(shape, edit) ?? {};
    if (isImmutable) throw misfitError(shape, { path, problem: immutable }, key);
    if (setTo) throw misfitError(shape, { path, problem: 'is set by the gateway' }, key);
  }
}

export function editsBoundedField(shape: RecordShape, edits: readonly Edit[]): boolean {
  return edits.flatMap((edit) => fieldOf(shape, edit) ?? []).some(isBounded);
}

function fieldOf({ fields }: RecordShape, { path }: Edit): Field | undefined {
  const [name] = namesIn(path);
  return fields.find((field) => field.name === name);
}
