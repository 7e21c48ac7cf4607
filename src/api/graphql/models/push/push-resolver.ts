import type { GraphQLSchema } from 'graphql';
import { StoreError } from '../../../../base/errors.ts';
import type { CompiledSchema } from '../../../../data/models/model.ts';
import { typeNameOf } from '../../../../data/models/names.ts';
import { finishInSlices } from '../../../../base/runtime/time-slices.ts';
import { isSameJson } from '../../../../data/schemas/pushes/model-state.ts';
import { schemaRefused } from '../../../../data/schemas/pushes/push-errors.ts';
import { authorizeKeyspace } from '../../../../security/tenancy/keyspace-patterns.ts';
import type { MutationResolvers } from '../../resolver-types.generated.ts';
import { orUndefined } from '../../resolvers/arguments.ts';
import { compileInSteps } from '../../../compiler/compile-schema.ts';
import { locateModel } from '../../../compiler/locate-model.ts';
import { noModels } from '../../../../data/models/empty-schema.ts';
import { describeUnfit, findBroken } from '../../extensions/models/misfits.ts';
import { readEarlierSchemas } from './earlier-schemas.ts';
import { reviewSchema } from './review.ts';
import { allFieldsOf, hasHistory } from '../../../../data/models/stored-forms.ts';

/** Budget bytes for each character of a schema file. The generated API is some twenty times as long. */
const bytesPerChar = 20;

function dependsOnHistory(schema: CompiledSchema | undefined): boolean {
  const { storedNames, removedFields, models = [] } = schema ?? {};
  return (
    (storedNames ?? removedFields) !== undefined ||
    models.some(({ shape }) => allFieldsOf(shape).some(hasHistory))
  );
}

/** Not even `force` can take a field or a trigger away from a tenant. */
function checkExtensions(
  base: GraphQLSchema,
  before: CompiledSchema | undefined,
  after: { readonly compiled: CompiledSchema; readonly sdl: string },
) {
  const problems = findBroken(base, before ?? noModels, after.compiled).map((one) => ({
    message: describeUnfit(one),
    hint: "Change the server's code first, and push once it runs. To rename a model, use @renamed.",
    ...locateModel(after.sdl, one.owner),
  }));
  if (problems.length > 0) throw schemaRefused(problems);
}

/** `baseSchema` returns the API without any tenant's models, which `info.schema` may have. */
export function pushMutations(
  baseSchema: () => GraphQLSchema,
): Pick<MutationResolvers, 'pushSchema'> {
  return {
    pushSchema: async (_root, args, context) => {
      const { sdl, expectedVersion, dryRun, force } = args;
      const { schemas, principal, marker } = context;
      const published = await schemas.reload(principal.tenant);
      // A problem can name the models and fields of the published schema.
      for (const { name } of published?.compiled.models ?? []) authorizeKeyspace(principal, name);
      const fromVersion = orUndefined(args.fromVersion);
      const earlier = await readEarlierSchemas(context, published, { sdl, fromVersion });
      // It is held until the request ends, because the push keeps the compiled schema.
      context.reservation.growWithin(
        Math.min(context.admission.budget.maxWorkBytes, bytesPerChar * sdl.length),
      );
      const steps = compileInSteps(sdl, baseSchema(), { allowsEmpty: force, ...earlier });
      const result = await finishInSlices(context.clock, steps);
      if ('problems' in result) throw schemaRefused(result.problems);
      checkExtensions(baseSchema(), published?.compiled, { compiled: result.compiled, sdl });
      const { warnings } = result;
      // The clients of an existing supergraph may name the types without their prefix.
      const prefixesSubgraph = !published || published.compiled.prefixesSubgraph;
      const compiled = { ...result.compiled, ...(prefixesSubgraph && { prefixesSubgraph }) };
      if (force && !dryRun) await marker?.before(principal, 'a forced push');
      const pushed = await schemas.push(principal, {
        sdl,
        compiled,
        expectedVersion: orUndefined(expectedVersion),
        dryRun,
        force,
        review(previous) {
          const isDependent = [previous, compiled].some(dependsOnHistory);
          const isSame = isSameJson(previous, published?.compiled);
          if (isDependent && !isSame)
            throw new StoreError(
              'CONFLICT',
              'Another push changed the schema meanwhile. Push again.',
            );
          return reviewSchema(isSame ? earlier.previous : previous, compiled);
        },
        authorize: (keyspace) => authorizeKeyspace(principal, keyspace),
        locate(keyspace) {
          const model = compiled.models.find(({ name }) => name === keyspace);
          return model ? locateModel(sdl, typeNameOf(model)) : { line: 1, column: 1 };
        },
      });
      return { ...pushed, warnings };
    },
  };
}
