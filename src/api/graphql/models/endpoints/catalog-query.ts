import type { GraphQLSchema } from 'graphql';
import { RawJson } from '../../../../base/json/raw.ts';
import { noModels } from '../../../../data/models/empty-schema.ts';
import type { Model } from '../../../../data/models/model.ts';
import { finishInSlices } from '../../../../base/runtime/time-slices.ts';
import { canAccessKeyspace } from '../../../../security/tenancy/keyspace-patterns.ts';
import type { QueryResolvers } from '../../resolver-types.generated.ts';
import { queryNamesOf } from '../queries/query-names.ts';
import { appCatalogField } from './app-base.ts';
import { examplesOf } from './examples.ts';
import { servedApi } from './served-api.ts';
import {
  withAliasModels,
  apiShapeOf,
  indexApiName,
  memberName,
  withoutAliases,
} from '../../../../data/models/aliases.ts';
import { typeNameOf } from '../../../../data/models/names.ts';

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

/** Describes the models with the names that they have at the request's endpoint. */
export function catalogQuery(baseSchema: () => GraphQLSchema): Pick<QueryResolvers, 'models'> {
  return {
    models: async (_root, _args, { schemas, principal, clock }, { fieldName }) => {
      const pushed = await schemas.find(principal.tenant);
      const api = fieldName === appCatalogField ? 'app' : 'main';
      const { base, compiled } = servedApi(api, baseSchema(), pushed?.compiled ?? noModels);
      const names = queryNamesOf(compiled, base);
      const declared = withAliasModels(pushed?.compiled.models ?? []);
      const models = compiled.models
        .map((model, at) => ({ ...model, declaredAs: declared[at]?.names.type }))
        .filter(({ name }) => canAccessKeyspace(principal, name))
        .map((model) => withApiNames(model, compiled.models));
      const described = models.map((model) => ({
        ...model,
        rules: undefined,
        apiShape: undefined,
        queryNames: names.get(typeNameOf(model)),
      }));
      return {
        version: pushed?.version ?? 0,
        models: new RawJson(JSON.stringify(described)),
        examples: () =>
          finishInSlices(clock, examplesOf(withoutAliases(models), principal.role === 'USER')),
      };
    },
  };
}
