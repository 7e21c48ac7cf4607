import type { GraphQLSchema } from 'graphql';
import { RawJson } from '../../../json/raw.ts';
import { noModels } from '../../../models/empty-schema.ts';
import { canAccessKeyspace } from '../../../tenancy/keyspace-patterns.ts';
import type { QueryResolvers } from '../../resolver-types.generated.ts';
import { queryNamesOf } from '../queries/query-names.ts';
import { appCatalogField } from './app-base.ts';
import { examplesOf } from './examples.ts';
import { servedApi } from './served-api.ts';

/** Describes the models with the names that they have at the request's endpoint. */
export function catalogQuery(baseSchema: () => GraphQLSchema): Pick<QueryResolvers, 'models'> {
  return {
    models: async (_root, _args, { schemas, principal }, { fieldName }) => {
      const pushed = await schemas.find(principal.tenant);
      const api = fieldName === appCatalogField ? 'app' : 'main';
      const { base, compiled } = servedApi(api, baseSchema(), pushed?.compiled ?? noModels);
      const names = queryNamesOf(compiled, base);
      const models = compiled.models.filter(({ name }) => canAccessKeyspace(principal, name));
      const described = models.map((model) => ({
        ...model,
        rules: undefined,
        queryNames: names.get(model.name),
      }));
      return {
        version: pushed?.version ?? 0,
        models: new RawJson(JSON.stringify(described)),
        examples: () => examplesOf(models, principal.role === 'USER'),
      };
    },
  };
}
