import { hash } from 'node:crypto';
import type { GraphQLSchema } from 'graphql';
import { RawJson } from '../../../../base/json/raw.ts';
import { noModels } from '../../../../data/models/empty-schema.ts';
import type { CompiledSchema, Model } from '../../../../data/models/model.ts';
import { withTimeout } from '../../../../base/runtime/deadline.ts';
import { finishInSlices } from '../../../../base/runtime/time-slices.ts';
import { canAccessKeyspace } from '../../../../security/tenancy/keyspace-patterns.ts';
import { computedFieldsOf } from '../../extensions/models/computed-fields.ts';
import { canSelect, ruleOfField } from '../../field-rules.ts';
import type { RequestContext } from '../../request-context.ts';
import type { TenantSchema } from '../../tenant-schemas/tenant-schema.ts';
import { memoize } from '../../../../base/runtime/memoize.ts';
import type { QueryResolvers } from '../../resolver-types.generated.ts';
import { queryNamesOf } from '../queries/query-names.ts';
import { writeNamesOf } from '../writes/write-names.ts';
import { appCatalogField } from './app-base.ts';
import { examplesOf } from './examples.ts';
import { servedApi, type Api } from './served-api.ts';
import {
  withAliasModels,
  apiShapeOf,
  indexApiName,
  memberName,
  withoutAliases,
} from '../../../../data/models/aliases.ts';
import { typeNameOf } from '../../../../data/models/names.ts';
import { privateFieldsOf } from '../../../../data/models/field-rules.ts';

/** Clients see an alias as one more model, field or index, so those of earlier releases keep it up to date too. */
function withApiNames(model: Model, models: readonly Model[]): Model {
  const shape = apiShapeOf(model);
  const fieldName = (member: string): string =>
    shape.fields.find((field) => memberName(field) === member)?.name ?? member;
  const indexes = model.indexes.map((index) => ({
    ...index,
    name: indexApiName(index),
    fields: index.fields.map(fieldName),
  }));
  const relations = model.relations.map((relation) => {
    if (relation.kind === 'belongsTo') return { ...relation, field: fieldName(relation.field) };
    const target = models.find(({ name }) => name === relation.model);
    const index = target?.indexes.find(({ name }) => name === relation.index);
    return { ...relation, index: index ? indexApiName(index) : relation.index };
  });
  return { ...model, shape, indexes, relations };
}

/** A client learns only which fields are private, because those can change without a write. */
function withoutRules(shape: Model['shape']) {
  const fields = shape.fields.map((field) =>
    privateFieldsOf(shape).includes(memberName(field)) ? { ...field, isPrivate: true } : field,
  );
  return { ...shape, fields, fieldRules: undefined };
}

/** Describes the models with the names that they have at an endpoint. */
function describe(
  api: Api,
  gatewayBase: GraphQLSchema,
  stored: CompiledSchema,
  isShown: (keyspace: string) => boolean,
) {
  const { base, compiled } = servedApi(api, gatewayBase, stored);
  const names = queryNamesOf(compiled, base);
  const writes = writeNamesOf(compiled, base);
  const declared = withAliasModels(stored.models);
  const models = compiled.models
    .map((model, at) => ({
      ...model,
      declaredAs: declared[at]?.names.type,
      writeNames: writes.get(model),
    }))
    .filter(({ name }) => isShown(name))
    .map((model) => withApiNames(model, compiled.models));
  const described = models.map((model) => ({
    ...model,
    shape: withoutRules(model.shape),
    rules: undefined,
    apiShape: undefined,
    queryNames: names.get(typeNameOf(model)),
    computedFields: computedFieldsOf(base)(compiled).get(typeNameOf(model)),
  }));
  return { models, text: JSON.stringify(described) };
}

/** After this long, a request that bypasses caches gets the cached schema too. */
const reloadWaitMs = 500;

export function catalogQuery(baseSchema: () => GraphQLSchema): Pick<QueryResolvers, 'models'> {
  return {
    models: async (_root, _args, { schemas, principal, clock, preferences }, { fieldName }) => {
      // The client may have learned of a push from another gateway.
      if (preferences.isNoCache)
        await withTimeout(
          clock,
          schemas.reload(principal.tenant).catch(() => undefined),
          reloadWaitMs,
        );
      const pushed = await schemas.find(principal.tenant);
      const api = fieldName === appCatalogField ? 'app' : 'main';
      const { models, text } = describe(api, baseSchema(), pushed?.compiled ?? noModels, (name) =>
        canAccessKeyspace(principal, name),
      );
      return {
        version: pushed?.version ?? 0,
        models: new RawJson(text),
        examples: () =>
          finishInSlices(clock, examplesOf(withoutAliases(models), principal.role === 'USER')),
      };
    },
  };
}

/** Returns the custom mutations whose names a client could take for those of a model that it does not know yet. */
function lookalikesOf({ schema }: TenantSchema) {
  return Object.values(schema.getMutationType()?.getFields() ?? {}).flatMap((field) => {
    const rule = ruleOfField('Mutation', field);
    return rule?.custom && /^(create|update|upsert|delete)[A-Z]/.test(field.name)
      ? { name: field.name, rule }
      : [];
  });
}

/** A version is not enough: an upgrade can change the description, and a new database starts again at 1. */
export const digestOf = memoize((schema: TenantSchema) => {
  const { api, base, pushed } = schema;
  const { text } = describe(api, base, pushed.compiled, () => true);
  return hash('sha256', JSON.stringify([pushed.version, lookalikesOf(schema)]) + text).slice(0, 16);
});

/** Adds the description of the models to the reply, if the client has asked for it and has another. */
export function addCatalog(context: RequestContext, schema: TenantSchema): void {
  const { preferences, principal, reply, reservation } = context;
  const known = preferences.quorate?.catalog;
  if (!reply || !known || known.digest === digestOf(schema)) return;
  const { api, base, pushed } = schema;
  const { text } = describe(api, base, pushed.compiled, (name) =>
    canAccessKeyspace(principal, name),
  );
  // The operation has run, so it is too late to refuse it.
  reservation.force(text.length);
  const custom = lookalikesOf(schema).filter(({ rule }) => canSelect(principal.role, rule));
  reply['catalog'] = {
    version: pushed.version,
    digest: digestOf(schema),
    models: new RawJson(text),
    customMutations: custom.map(({ name }) => name),
  };
}
