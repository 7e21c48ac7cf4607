/** Coerces an extension's input for a record, as GraphQL does for a client. The store checks the rest. */
import { RawJson } from '../../../../base/json/raw.ts';
import { apiShapeOf } from '../../../../data/models/aliases.ts';
import type { Field, FieldType, Model } from '../../../../data/models/model.ts';
import type { Members } from '../../../../data/models/validation/misfit.ts';
import type { RecordWrite } from '../../../../data/service/records/record-write.ts';
import { toOperand } from '../../models/queries/arguments.ts';
import { json, listOf, number, objectOf, optional, string, type Check } from './checks.ts';

/** A member that is undefined counts as left out. Throws BAD_USER_INPUT. */
export function inputOf(model: Model, action: RecordWrite['action']): Check<Members> {
  const { fields } = apiShapeOf(model);
  if (action === 'create')
    return membersOf(fields, (one) => valueOf(model, one.type), { id: string });
  return membersOf(fields, ({ merge, type }) => {
    if (merge === 'counter') return objectOf({ increment: number });
    const value = valueOf(model, type);
    return merge ? objectOf({ add: optional(value), remove: optional(value) }) : value;
  });
}

function membersOf(
  fields: readonly Field[],
  checkOf: (field: Field) => Check<unknown>,
  others: Readonly<Record<string, Check<unknown>>> = {},
): Check<Members> {
  const checks = [
    ...Object.entries(others),
    ...fields.map((field) => [field.name, checkOf(field)] as const),
  ];
  const checkAll = objectOf(
    Object.fromEntries(checks.map(([name, check]) => [name, nullable(check)])),
  );
  return (value, at) =>
    Object.fromEntries(Object.entries(checkAll(value, at)).filter(([, one]) => one !== undefined));
}

function nullable(check: Check<unknown>): Check<unknown> {
  return (value, at) => (value === undefined || value === null ? value : check(value, at));
}

function valueOf(model: Model, type: FieldType): Check<unknown> {
  return (value, at) => {
    if (type.kind === 'list') {
      const checkItem = nullable(valueOf(model, type.item));
      return listOf((item, itemAt) => checkItem(item ?? null, itemAt))(value, at);
    }
    if (type.kind === 'object') {
      const fields = apiShapeOf(model).objects[type.name] ?? [];
      return membersOf(fields, (field) => valueOf(model, field.type))(value, at);
    }
    const isJson = type.kind === 'scalar' && type.name === 'JSON';
    return isJson ? new RawJson(json(value, at)) : toOperand(model, { type }, value, at);
  };
}
