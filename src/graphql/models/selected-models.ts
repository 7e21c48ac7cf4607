import { getNamedType, TypeInfo, visit, visitWithTypeInfo, type ExecutionArgs } from 'graphql';
import type { Model } from '../../models/model.ts';
import { typeNames } from '../../models/names.ts';

/** Returns the names of the models whose records or lists a document selects, also through relations. */
export function selectedModels(
  { schema, document }: Pick<ExecutionArgs, 'schema' | 'document'>,
  models: readonly Model[],
): readonly string[] {
  const info = new TypeInfo(schema);
  const types = new Set<string | undefined>();
  const SelectionSet = (): void => void types.add(getNamedType(info.getType())?.name);
  visit(document, visitWithTypeInfo(info, { SelectionSet }));
  return models
    .map(({ name }) => name)
    .filter((name) => types.has(name) || types.has(typeNames(name).connection));
}
