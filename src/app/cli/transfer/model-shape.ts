import { editDistance } from '../../../base/config/suggest.ts';
import { toLabeledShape } from '../../../data/models/current-names.ts';
import type { RecordShape, Relation } from '../../../data/models/model.ts';
import { newField } from '../client/graphql-client.ts';
import type { DataClient } from '../data/data-client.ts';
import { looseName } from './columns.ts';

export interface ListedModel {
  readonly shape: RecordShape;
  readonly relations: readonly Relation[];
  /** The name in the schema file, if it is not the keyspace's. */
  readonly declaredAs?: string;
}

/**
 * Returns the stored shape of the model with this name, or else with this keyspace. The shape's name is the keyspace.
 * Returns undefined for a keyspace without a model, and on a gateway that has no models.
 */
export async function fetchShape(
  client: DataClient,
  name: string,
): Promise<RecordShape | undefined> {
  const model = await fetchModel(client, name);
  return model && toLabeledShape(model.shape);
}

export async function fetchModel(
  client: DataClient,
  name: string,
): Promise<ListedModel | undefined> {
  const models = await fetchModels(client);
  return (
    models.find(({ declaredAs }) => declaredAs === name) ??
    models.find(({ shape }) => shape.name === name)
  );
}

/** Returns a question that names the model that `name` is probably a misspelling of. */
export async function suggestModel(client: DataClient, name: string): Promise<string | undefined> {
  const names = (await fetchModels(client)).map(
    ({ declaredAs, shape }) => declaredAs ?? shape.name,
  );
  const distance = (other: string): number => editDistance(looseName(name), looseName(other));
  const [closest] = names
    .filter((other) => distance(other) <= Math.min(3, Math.ceil(other.length / 3)))
    .sort((a, b) => distance(a) - distance(b));
  if (closest) return `Did you mean the model "${closest}"?`;
  if (names.length === 0) return undefined;
  const shown = names.slice(0, 10).join(', ') + (names.length > 10 ? ' and others' : '');
  return `The schema has no such model either, only ${shown}. To add one, declare it in the schema file and run "quorate push".`;
}

/** Returns the stored shapes of all models that the credential can access. */
export async function fetchShapes(client: DataClient): Promise<readonly RecordShape[]> {
  // The former names of a model come before its current one.
  const shapes = new Map((await fetchModels(client)).map(({ shape }) => [shape.name, shape]));
  return [...shapes.values()].map(toLabeledShape);
}

export async function fetchModels(client: DataClient): Promise<readonly ListedModel[]> {
  const { models: catalog } = await client.request<{
    models?: { models: readonly ListedModel[] };
  }>(`{ __typename ${newField('models', 'models')} }`, {});
  return catalog?.models ?? [];
}

/** Returns whether a shape from the `models` query has a field with a READ rule. */
export function hasPrivateFields(shape: RecordShape | undefined): boolean {
  return shape?.fields.some((field) => 'isPrivate' in field) ?? false;
}
