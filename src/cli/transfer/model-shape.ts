import { toLabeledShape } from '../../models/current-names.ts';
import type { RecordShape } from '../../models/model.ts';
import { newField } from '../client/graphql-client.ts';
import type { DataClient } from '../data/data-client.ts';

interface ListedModel {
  readonly shape: RecordShape;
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
  const { models: catalog } = await client.request<{
    models?: { models: readonly ListedModel[] };
  }>(`{ __typename ${newField('models', 'models')} }`, {});
  const model =
    catalog?.models.find(({ declaredAs }) => declaredAs === name) ??
    catalog?.models.find(({ shape }) => shape.name === name);
  return model && toLabeledShape(model.shape);
}
