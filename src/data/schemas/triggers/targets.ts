import { withAliasModels } from '../../models/aliases.ts';
import type { CompiledSchema } from '../../models/model.ts';
import { typeNameOf } from '../../models/names.ts';
import type { Target } from './trigger-api.ts';

/** Returns the models that have one of these triggers, by keyspace. A model's current name wins over its earlier ones. */
export function targetsOf(
  schema: Pick<CompiledSchema, 'models'> | undefined,
  triggers: readonly string[],
): ReadonlyMap<string, Target> {
  const named = withAliasModels(schema?.models ?? []).filter((model) =>
    triggers.includes(typeNameOf(model)),
  );
  return new Map(named.map((model) => [model.name, { trigger: typeNameOf(model), model }]));
}
