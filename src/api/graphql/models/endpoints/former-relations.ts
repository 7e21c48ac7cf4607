import { Kind, parse, print, visit } from 'graphql';
import { withAliases } from '../../../../data/models/aliases.ts';
import type { CompiledSchema } from '../../../../data/models/model.ts';
import { typeNameOf, typesOf } from '../../../../data/models/names.ts';

/**
 * Returns a schema whose relations lead to the previous names of renamed models, or undefined if none leads to such a
 * model. A relation has only one type, so an operation with an old fragment or filter below one needs this variant.
 */
export function withFormerRelations(schema: CompiledSchema): CompiledSchema | undefined {
  const { models, typeDefs } = withAliases(schema);
  const targets = new Set(models.flatMap(({ relations }) => relations.map(({ model }) => model)));
  const types = new Map<string, string>();
  for (const model of models) {
    const alias = models.find(({ name, aliasOf }) => aliasOf && name === model.name);
    if (!alias || model.aliasOf || !targets.has(model.name)) continue;
    types.set(typeNameOf(model), typeNameOf(alias));
    types.set(typesOf(model).connection, typesOf(alias).connection);
  }
  if (types.size === 0) return undefined;
  const records = new Set(models.map(typeNameOf));
  const document = visit(parse(typeDefs, { noLocation: true }), {
    enter(node) {
      if (node.kind === Kind.OBJECT_TYPE_DEFINITION && records.has(node.name.value))
        return undefined;
      if (node.kind !== Kind.NAMED_TYPE)
        return /Type(Definition|Extension)$/.test(node.kind) ? false : undefined;
      const value = types.get(node.name.value);
      return value === undefined ? undefined : { ...node, name: { ...node.name, value } };
    },
  });
  return { ...schema, models: models.toReversed(), typeDefs: print(document) };
}
