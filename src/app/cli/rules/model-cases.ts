/** Gives a case of `rules test` the meaning that it has in a model's typed API. */
import { inputOf } from '../../../api/graphql/extensions/store/plain-inputs.ts';
import { StoreError } from '../../../base/errors.ts';
import { stringifyResult } from '../../../base/json/raw.ts';
import { apiShapeOf, memberName } from '../../../data/models/aliases.ts';
import { toLabeledShape, withStoredMembers } from '../../../data/models/current-names.ts';
import { rulesOfField } from '../../../data/models/field-rules.ts';
import { keyspaceFor } from '../../../data/models/model-keyspace.ts';
import type { Field, Model } from '../../../data/models/model.ts';
import { typeNameOf } from '../../../data/models/names.ts';
import { creationDefault } from '../../../data/models/stored-forms.ts';
import { findRecordMisfit } from '../../../data/models/validation/check-record.ts';
import { isMembers, type Members } from '../../../data/models/validation/misfit.ts';
import { compileRules } from '../../../data/rules/compile.ts';
import { decide, type Access } from '../../../data/rules/decide.ts';
import type { Operation } from '../../../data/rules/rule.ts';
import type { Requester } from '../../../data/rules/scope.ts';
import { withStoredScalars } from '../../../data/service/records/stored-scalars.ts';
import { operationsOn } from '../../../security/access/store/written-fields.ts';
import type { Case } from './case-file.ts';

/** Returns the stored form of a record, or why it does not fit. It may leave out the fields that no rule reads. */
export function toStoredRecord(model: Model, record: unknown): Members | string {
  if (!isMembers(record)) return 'must be a map of fields';
  const { id: _id, ...members } = record;
  const { queriedDefaults: _queried, ...shape } = model.shape;
  const input = coerce(model, members);
  if (typeof input === 'string') return input;
  const renamed = withStoredMembers(toLabeledShape(apiShapeOf(model)), input);
  const text = withStoredScalars(shape, JSON.stringify(renamed));
  const fields = shape.fields.map((field) => ({ ...field, isRequired: false }));
  const misfit = findRecordMisfit({ ...shape, fields }, text);
  return misfit ? `"${misfit.path}" ${misfit.problem}` : (JSON.parse(text) as Members);
}

function coerce(model: Model, members: Members): Members | string {
  try {
    const input = inputOf(model, 'create')(members, typeNameOf(model));
    return JSON.parse(stringifyResult(input)) as Members;
  } catch (error) {
    if (error instanceof StoreError) return error.message;
    throw error;
  }
}

/** Returns the record after a write that names the `given` fields. */
export function recordAfter(
  { shape }: Model,
  { stored, given }: { readonly stored: Members | undefined; readonly given: Members },
  { claims, nowMs }: Pick<Requester, 'claims' | 'nowMs'>,
): Members {
  const now = new Date(nowMs).toISOString();
  const stamps = { createdBy: claims['sub'], createdAt: now, updatedAt: now };
  const initial = (field: Field): unknown =>
    field.setTo ? stamps[field.setTo] : JSON.parse(creationDefault(field) ?? 'null');
  const automatic = shape.fields
    .filter(({ setTo }) => !stored || setTo === 'updatedAt')
    .map((field) => [field.name, initial(field)] as const)
    .filter(([, value]) => value !== null);
  return { ...stored, ...Object.fromEntries(automatic), ...given };
}

/** Returns why the directives or the rules of a field refuse a request, if they do. */
export function findFieldDenial(
  model: Model,
  { operation, field: readField }: Case,
  given: Members,
  request: Requester & Access,
): string | undefined {
  const allows = ({ name }: Field, needed: Operation): boolean => {
    const rules = compileRules(rulesOfField(model.shape, name, needed), { isLww: false });
    return (
      rules.length === 0 || decide(rules, request, { ...request, operation: needed }) === 'ALLOW'
    );
  };
  for (const shown of apiShapeOf(model).fields.filter(({ aliasOf }) => aliasOf === undefined)) {
    const field = { ...shown, name: memberName(shown) };
    const isGiven = Object.hasOwn(given, field.name);
    const refusal = findRefusal(field, isGiven, request);
    if (refusal) return `"${shown.name}" ${refusal}.`;
    const needed = isGiven ? operationsFor(model, field, given, operation) : [];
    const denied = [...needed, ...(shown.name === readField ? [operation] : [])].find(
      (one) => !allows(field, one),
    );
    if (denied) return `The rules of the field "${shown.name}" do not allow ${denied}.`;
  }
  return undefined;
}

function findRefusal(field: Field, isGiven: boolean, { operation, claims }: Requester & Access) {
  const { setTo, isImmutable, isRequired } = field;
  if (isGiven && setTo) return `is set by the gateway (@${setTo}), so newValue cannot have it`;
  if (isGiven && isImmutable && operation === 'UPDATE')
    return 'is @immutable, so the newValue of an UPDATE cannot have it';
  const needsAuthor = setTo === 'createdBy' && isRequired && operation === 'CREATE';
  return needsAuthor && claims['sub'] === undefined ? 'needs a signed-in user' : undefined;
}

function operationsFor(model: Model, field: Field, given: Members, operation: Operation) {
  const owner = { model: model.shape, indexes: keyspaceFor(model).indexes };
  if (operation === 'CREATE')
    return operationsOn(owner, field, { key: '', value: JSON.stringify(given) }, true);
  const kind = field.merge ? 'add' : 'set';
  const changes = [
    { kind, path: `/${field.name}`, value: JSON.stringify(given[field.name]) },
  ] as const;
  return operationsOn(owner, field, { key: '', value: undefined, changes }, false);
}
