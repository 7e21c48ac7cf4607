import { authorizeKeyspace } from '../../../../security/tenancy/keyspace-patterns.ts';
import type { QueryResolvers } from '../../resolver-types.generated.ts';

export const schemaQueries: Pick<QueryResolvers, 'pushedSchema'> = {
  pushedSchema: async (_root, _args, { schemas, principal }) => {
    const pushed = await schemas.reload(principal.tenant);
    // The file holds the rules of every model.
    for (const { name } of pushed?.compiled.models ?? []) authorizeKeyspace(principal, name);
    return pushed && { ...pushed, ...(await schemas.planWrites(principal, pushed.compiled)) };
  },
};
