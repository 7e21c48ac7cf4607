import type { GraphQLSchema } from 'graphql';
import type { CompiledSchema, Model } from '../../data/models/model.ts';
import { typeNameOf, changedFields, payloadFields, rootFields } from '../../data/models/names.ts';
import { prefixesOf } from './prefixes.ts';
import type { PrintedApi } from './api/print-api.ts';
import { hasName } from './collisions.ts';
import type { Declarations } from './declarations.ts';
import { schemaLimits } from './limits.ts';
import type { Problems } from './problems.ts';

/** Records the generated and built-in names that the file has taken. A schema that takes none gains no member. */
export function withTakenNames(
  declared: readonly Model[],
  { typeDefs, yielded }: PrintedApi,
): CompiledSchema {
  const hasYielded = Object.keys(yielded).length > 0;
  const models = hasYielded
    ? declared.map((model) => ({ ...model, names: { ...model.names, yielded } }))
    : declared;
  const takesReservedNames =
    hasYielded ||
    prefixesOf({ models }).byType.size > 0 ||
    models.some(({ names }) => [...payloadFields, ...changedFields].includes(names.one));
  return { models, typeDefs, ...(takesReservedNames && { takesReservedNames }) };
}

interface Deps {
  readonly baseSchema: GraphQLSchema;
  readonly declarations: Declarations;
  readonly previous: CompiledSchema | undefined;
  readonly problems: Problems;
  readonly warnings: Problems;
}

/** Warns of each name that newly differs from the usual one, and refuses a prefixed name that the operator has taken. */
export function reportTakenNames(compiled: CompiledSchema, deps: Deps): void {
  const { baseSchema, declarations, previous, problems, warnings } = deps;
  if (!compiled.takesReservedNames) return;
  const known = new Set([
    ...(previous ? prefixesOf(previous).byType.keys() : []),
    ...Object.keys(previous?.models[0]?.names.yielded ?? {}),
  ]);
  const warn = (type: string, message: string, hint: string): void => {
    const declared = declarations.objects.get(type) ?? declarations.enums.get(type);
    if (!known.has(type) && warnings.count < schemaLimits.problems)
      warnings.add(declared?.node.name ?? 0, message, hint);
  };
  const { byType, names } = prefixesOf(compiled);
  for (const name of names.values()) {
    if (!hasName(baseSchema, name)) continue;
    const message = `/graphql needs the name ${name} for one of these types, but an extension of this server has taken it.`;
    problems.add(0, message, 'Rename the type, or ask the operator to rename it in the extension.');
  }
  for (const [type, prefix] of byType) {
    const model = compiled.models.find((one) => typeNameOf(one) === type);
    const fields = model && rootFields(model);
    const prefixed = (path: string) => names.get(path)?.split('.')[1];
    const examples = fields
      ? `, with fields such as ${prefixed(`Query.${fields.get}`)} and ${prefixed(`Mutation.${fields.create}`)}`
      : '';
    const message = `${type} is named ${prefix}${type} at /graphql${examples}, because the built-in API needs one of its names.`;
    warn(type, message, `Use /app/graphql, where it is ${type}.`);
  }
  for (const [name, other] of Object.entries(compiled.models[0]?.names.yielded ?? {})) {
    const message = `${name} takes the name of a type of the generated API, which is named ${other} instead.`;
    warn(name, message, `Write ${other} where an operation names that type.`);
  }
}
