import type { GraphQLSchema } from 'graphql';
import { isEmptySchema } from '../../../models/empty-schema.ts';
import { schemaRefused } from '../../../service/schemas/push-errors.ts';
import { authorizeKeyspace } from '../../guard.ts';
import type { MutationResolvers } from '../../resolver-types.generated.ts';
import { orUndefined } from '../../resolvers/arguments.ts';
import { compileSchema } from '../compile/compile-schema.ts';
import { locateModel } from '../compile/locate-model.ts';
import { reviewSchema } from './review.ts';

/** `baseSchema` returns the API without any tenant's models, which `info.schema` may have. */
export function pushMutations(
  baseSchema: () => GraphQLSchema,
): Pick<MutationResolvers, 'pushSchema'> {
  return {
    pushSchema: async (_root, { sdl, expectedVersion, dryRun, force }, { schemas, principal }) => {
      const result = compileSchema(sdl, baseSchema(), { allowsEmpty: force });
      if ('problems' in result) throw schemaRefused(result.problems);
      const { compiled, warnings } = result;
      const pushed = await schemas.push(principal, {
        sdl,
        compiled,
        expectedVersion: orUndefined(expectedVersion),
        dryRun,
        force,
        review: (previous) => reviewSchema(previous, compiled),
        authorize: (keyspace) => authorizeKeyspace(principal, keyspace),
        locate: (model) => (isEmptySchema(sdl) ? { line: 1, column: 1 } : locateModel(sdl, model)),
      });
      return { ...pushed, warnings };
    },
  };
}
