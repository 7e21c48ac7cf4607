/** Answers questions about a schema file without a gateway. */
import { printSchema, type GraphQLSchema } from 'graphql';
import type { CompiledSchema, SchemaProblem } from '../../../data/models/model.ts';
import { targetsFor } from '../../../data/schemas/pushes/model-state.ts';
import { planWrites, type WritePlans } from '../../../data/schemas/pushes/write-plan.ts';
import { compileSchema } from '../../compiler/compile-schema.ts';
import type { LoadedExtensions } from '../extensions/extensions.ts';
import { describeUnfit, findUnfit } from '../extensions/models/misfits.ts';
import { servedApi } from '../models/endpoints/served-api.ts';
import { createModelSchema } from '../models/model-schema.ts';
import { createExecutableSchema } from '../schema.ts';

export interface CheckedFile {
  /** The gateway's schema without models. */
  readonly base: GraphQLSchema;
  readonly compiled: CompiledSchema;
  readonly warnings: readonly SchemaProblem[];
  /** A sentence for each field and trigger of the extensions that does not fit the file. */
  readonly unfit: readonly string[];
}

/** Compiles a file as a tenant's first schema. Throws if the extensions are invalid on their own. */
export function checkSchemaFile(
  sdl: string,
  extensions?: LoadedExtensions,
): CheckedFile | { readonly problems: readonly SchemaProblem[] } {
  const base = createExecutableSchema({ extensions });
  const result = compileSchema(sdl, base);
  if ('problems' in result) return result;
  return { ...result, base, unfit: findUnfit(base, result.compiled).map(describeUnfit) };
}

/** Plans the writes for a cluster of three replicas in one region. */
export function planNewWrites({ models }: CompiledSchema): WritePlans {
  const targets = targetsFor(models, [], {
    defaultFactor: 3,
    defaultRegions: [],
    givesHomes: true,
  });
  return planWrites(models, new Map(targets.map(({ name, settings }) => [name, settings])));
}

/** Prints the schema of `/app/graphql`. */
export function printAppApi(file: CheckedFile): string {
  const { base, compiled } = servedApi('app', file.base, file.compiled);
  return `${printSchema(createModelSchema(base, compiled))}\n`;
}
