import {
  getNamedType,
  TypeInfo,
  visit,
  visitWithTypeInfo,
  type ArgumentNode,
  type ExecutionArgs,
} from 'graphql';
import type { Model } from '../../../data/models/model.ts';
import { nameBeside, typeNameOf, typesOf } from '../../../data/models/names.ts';
import { filteredFields } from './typed-api.ts';

/** Returns the keyspaces of the models whose records or lists a document selects, or that its filters may read. */
export function selectedModels(
  { schema, document }: Pick<ExecutionArgs, 'schema' | 'document'>,
  models: readonly Model[],
): readonly string[] {
  const info = new TypeInfo(schema);
  const types = new Set<string | undefined>();
  const SelectionSet = (): void => void types.add(getNamedType(info.getType())?.name);
  const fields = filteredFields(models);
  // A filter can be a variable, so it may follow any chain of relations.
  const reached = new Set<string>();
  const Argument = ({ name }: ArgumentNode): void => {
    const list = fields.get(`${info.getParentType()?.name}.${info.getFieldDef()?.name}`);
    if (list && name.value === nameBeside(list.indexed, 'where')) reached.add(list.model.name);
  };
  visit(document, visitWithTypeInfo(info, { SelectionSet, Argument }));
  for (const name of reached)
    for (const { model } of models.find((one) => one.name === name)?.relations ?? [])
      reached.add(model);
  const isSelected = (model: Model): boolean =>
    reached.has(model.name) || types.has(typeNameOf(model)) || types.has(typesOf(model).connection);
  return models.filter(isSelected).map(({ name }) => name);
}
