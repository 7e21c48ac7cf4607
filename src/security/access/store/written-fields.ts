/** Applies the rules of the fields that a USER's write names. See "Rules for one field" in docs/reference/rules.md. */
import { StoreError } from '../../../base/errors.ts';
import { membersOf, sameJson } from '../../../base/json/equal.ts';
import { namesIn } from '../../../base/json/pointer.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import { creationDefault } from '../../../data/models/stored-forms.ts';
import { privateFieldsOf } from '../../../data/models/field-rules.ts';
import type { Field, RecordShape } from '../../../data/models/model.ts';
import { decide, type Access, type RuleVerdict } from '../../../data/rules/decide.ts';
import type { Operation } from '../../../data/rules/rule.ts';
import type { Edit } from '../../../replication/merging/edit.ts';
import { fieldRuleSetOf } from '../rule-sets.ts';
import type { UserRequest } from '../user-request.ts';
import type { IntendedWrite, Reason } from './intended-write.ts';

export interface FieldVerdict extends Reason {
  readonly verdict: RuleVerdict;
}

const allowed: FieldVerdict = { verdict: 'ALLOW' };

/** Even a user who may read every field now could be sending a null from an earlier read. */
const replacesPrivate: FieldVerdict = {
  verdict: 'DENY',
  advice:
    'A USER cannot replace a whole record that has private fields. Use an update that names the fields to change.',
};

const needsRead = 'This change also requires READ for the field. Leave it out to keep its value.';

/** `access` has what is known of the record, and `only` skips the rules for other operations. Call it inside `settle`, or from a guard. */
export function decideFields(
  request: UserRequest,
  write: IntendedWrite,
  { exists, ...access }: Omit<Access, 'operation' | 'key'> & { readonly exists: boolean },
  only?: Operation,
): FieldVerdict {
  const { keyspace } = request;
  const { model } = keyspace;
  if (!model?.fieldRules) return allowed;
  const action = write.record?.action;
  // Such a typed mutation fails if it meets the other state.
  const isNew = action === 'create' || (!exists && action !== 'update');
  if (!isNew && isWhole(write) && privateFieldsOf(model).length > 0) return replacesPrivate;
  let result = allowed;
  for (const field of ruledFieldsOf(model))
    for (const operation of operationsOn(keyspace, field, write, isNew).filter(
      (one) => one === (only ?? one),
    )) {
      const rules = fieldRuleSetOf(keyspace, field.name, operation);
      const verdict =
        rules.length > 0
          ? decide(rules, request, { ...access, operation, key: write.key })
          : 'ALLOW';
      if (verdict === 'ALLOW') continue;
      result = { verdict, field: field.name, advice: adviceFor(operation, write) };
      if (verdict === 'DENY') return result;
    }
  return result;
}

function adviceFor(operation: Operation, write: IntendedWrite): string | undefined {
  if (operation === 'READ') return needsRead;
  return operation === 'UPDATE' && isWhole(write)
    ? 'A put writes every field. Use an update that names the fields to change, or give a new record their current defaults.'
    : undefined;
}

const ruledFieldsOf = memoize(({ fields, fieldRules = [] }: RecordShape) =>
  fields.filter(({ name }) => fieldRules.some(({ field }) => field === name)),
);

/** Edits of the whole record are under undefined. */
const editsByField = memoize(({ changes = [] }: IntendedWrite) =>
  Map.groupBy(changes, ({ path }) => namesIn(path)[0]),
);

const givenMembers = memoize(({ value }: IntendedWrite) => membersOf(value ?? '{}'));

function isWhole(write: IntendedWrite): boolean {
  return write.value !== undefined || editsByField(write).has(undefined);
}

interface FieldOwner extends Pick<Keyspace, 'model'> {
  readonly indexes?:
    | readonly { readonly unique?: unknown; readonly fields: readonly string[] }[]
    | undefined;
}

/** Returns the operations that the field's own rules must allow for a write. */
export function operationsOn(
  keyspace: FieldOwner,
  field: Field,
  write: IntendedWrite,
  isNew: boolean,
): readonly Operation[] {
  if (isNew && typeof write.value === 'string') return keepsDefault(field, write) ? [] : ['CREATE'];
  const edits = editsByField(write).get(field.name);
  if (!edits && !isWhole(write))
    return isNew && !write.record && !keepsDefault(field, write) ? ['CREATE'] : [];
  if (isNew) return ['CREATE'];
  return !isCompared(keyspace, field) && edits?.every(givesNewValue)
    ? ['UPDATE']
    : ['UPDATE', 'READ'];
}

/** Returns true if even a new value can be refused, or free another, depending on the one that the field has. */
function isCompared({ model, indexes = [] }: FieldOwner, field: Field): boolean {
  return (
    field.isImmutable === true ||
    model?.references?.some((reference) => reference.field === field.name) === true ||
    indexes.some(
      ({ unique, fields }) => unique && fields.some((path) => namesIn(path)[0] === field.name),
    )
  );
}

function keepsDefault(field: Field, write: IntendedWrite): boolean {
  // A member that a generic write leaves out reads as the field's first default, which a push may have replaced.
  const given = givenMembers(write).get(field.name) ?? field.defaultValue;
  return sameJson(given ?? 'null', creationDefault(field) ?? 'null');
}

/** Any other edit can fail because of the stored value, or may only repeat the null that stood for it. */
function givesNewValue({ kind, path, value }: Edit): boolean {
  return kind === 'set' && namesIn(path).length === 1 && value.trim() !== 'null';
}

/**
 * A push changes a keyspace before it publishes the schema. Until then, a typed mutation can name a field whose rules
 * have left the keyspace with it, or carry a former default. Throws CONTENDED for those, which clients retry.
 */
export function checkCurrentFields(keyspace: Keyspace, write: IntendedWrite): void {
  const { model } = keyspace;
  const { shape, action } = write.record ?? {};
  if (!shape?.fieldRules || !model || action === 'delete') return;
  const isNew = action === 'create';
  const isOutdated = ruledFieldsOf(shape).some((field) => {
    const current = model.fields.find(({ name }) => name === field.name);
    if (!current) return operationsOn(keyspace, field, write, isNew).length > 0;
    return isNew && keepsDefault(field, write) && !keepsDefault(current, write);
  });
  if (!isOutdated) return;
  const message = `A push is changing the fields of ${model.name}. Nothing was written. Retry later.`;
  throw new StoreError('CONTENDED', message, { keyspace: model.name, key: write.key });
}
