/** Gives the extensions' fields in a tenant's schema their resolvers and guards. */
import {
  assertObjectType,
  isAbstractType,
  isInputObjectType,
  isObjectType,
  valueFromAST,
  type GraphQLInputField,
  type GraphQLNamedType,
  type GraphQLObjectType,
  type GraphQLSchema,
} from 'graphql';
import { memoize } from '../../../../base/runtime/memoize.ts';
import type { Model } from '../../../../data/models/model.ts';
import { typeNameOf } from '../../../../data/models/names.ts';
import type { ModelRecord } from '../../../query-runner/record.ts';
import { customExtension, ruleExtension, type Field } from '../../field-rules.ts';
import { guardField } from '../../guard.ts';
import type { RequestContext } from '../../request-context.ts';
import { adaptField } from '../custom-resolvers.ts';
import { toPlainRecord } from '../store/plain-records.ts';
import { plainView } from '../store/scope.ts';
import type { Fit } from './fit.ts';
import { isReturnedRecord, recordLoader } from './returned-records.ts';

export function attachModelPart(schema: GraphQLSchema, fit: Fit, all: readonly Model[]): void {
  const models = new Map(all.map((model) => [typeNameOf(model), model]));
  const loaderFor = recordLoader(models);
  const attach = (owner: GraphQLObjectType, original: Field): void => {
    const field = owner.getFields()[original.name] as Field;
    const { resolve, subscribe, extensions } = original;
    Object.assign(field, { resolve, subscribe });
    field.extensions = { [ruleExtension]: null, ...extensions, [customExtension]: true };
    copyDefaults(original.args, field.args);
    const model = models.get(owner.name);
    adaptField(owner.name, field, { loaderFor, toParent: model && parentConverter(model) });
    guardField(schema, owner, field);
  };
  for (const { owners, field } of fit.fields)
    for (const owner of owners) attach(assertObjectType(schema.getType(owner)), field);
  for (const original of fit.types) {
    const type = schema.getType(original.name);
    copyTypeMembers(original, type);
    if (isObjectType(original) && isObjectType(type))
      for (const field of Object.values(original.getFields())) attach(type, field as Field);
  }
}

function copyTypeMembers(original: GraphQLNamedType, type: GraphQLNamedType | null | undefined) {
  if (isObjectType(original) && isObjectType(type)) type.isTypeOf = original.isTypeOf;
  if (isInputObjectType(original) && isInputObjectType(type))
    copyDefaults(Object.values(original.getFields()), Object.values(type.getFields()));
  const resolveType = isAbstractType(original) && original.resolveType;
  if (resolveType && isAbstractType(type))
    type.resolveType = (value: unknown, ...rest) =>
      isReturnedRecord(value) ? value.__typename : resolveType(value, ...rest);
}

/** The tenant's enums and scalars get their values after the schema is built. */
function copyDefaults(from: readonly GraphQLInputField[], to: readonly GraphQLInputField[]): void {
  for (const [at, input] of to.entries())
    input.defaultValue = valueFromAST(from[at]?.astNode?.defaultValue, input.type);
}

/** The fields of one record share its plain form. */
const plainOf = memoize((_record: ModelRecord): { plain?: unknown } => ({}));

function parentConverter(model: Model) {
  return (parent: unknown, request: RequestContext): unknown => {
    const record = parent as ModelRecord;
    const view = plainView(request, request.principal);
    return (plainOf(record).plain ??= toPlainRecord(model, record.entry, { view }));
  };
}
