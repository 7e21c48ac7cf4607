import { withAliasModels } from '../../models/aliases.ts';
import type { CompiledSchema } from '../../models/model.ts';
import { typeNameOf } from '../../models/names.ts';
import type { Target } from './trigger-api.ts';

export interface NamedTarget extends Target {
  /** The model's current and earlier names. */
  readonly names: readonly string[];
}

/** Returns the models that have one of these triggers, by keyspace. A model's current name wins over its earlier ones. */
export function targetsOf(
  schema: Pick<CompiledSchema, 'models'> | undefined,
  triggers: readonly string[],
): ReadonlyMap<string, NamedTarget> {
  const targets = new Map<string, NamedTarget>();
  for (const current of schema?.models ?? []) {
    const aliases = withAliasModels([current]);
    const model = aliases.findLast((alias) => triggers.includes(typeNameOf(alias)));
    const names = aliases.map(typeNameOf);
    if (model) targets.set(model.name, { trigger: typeNameOf(model), model, names });
  }
  return targets;
}
