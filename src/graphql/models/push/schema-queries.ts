import { canAccessKeyspace } from '../../../tenancy/keyspace-patterns.ts';
import { RawJson } from '../../../json/raw.ts';
import { authorizeKeyspace } from '../../guard.ts';
import type { QueryResolvers } from '../../resolver-types.generated.ts';
import { queryNamesOf } from '../queries/query-names.ts';

export const schemaQueries: Pick<QueryResolvers, 'pushedSchema' | 'models'> = {
  pushedSchema: async (_root, _args, { schemas, principal }) => {
    const pushed = await schemas.reload(principal.tenant);
    // The file holds the rules of every model.
    for (const { name } of pushed?.compiled.models ?? []) authorizeKeyspace(principal, name);
    return pushed && { ...pushed, ...(await schemas.planWrites(principal, pushed.compiled)) };
  },
  models: async (_root, _args, { schemas, principal }, { schema }) => {
    const pushed = await schemas.find(principal.tenant);
    const names = pushed && queryNamesOf(pushed.compiled, schema);
    const models = (pushed?.compiled.models ?? [])
      .filter(({ name }) => canAccessKeyspace(principal, name))
      .map((model) => ({ ...model, rules: undefined, queryNames: names?.get(model.name) }));
    return { version: pushed?.version ?? 0, models: new RawJson(JSON.stringify(models)) };
  },
};
