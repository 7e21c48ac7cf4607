import type { RecordShape } from '../../models/model.ts';
import { newField } from '../client/graphql-client.ts';
import type { DataClient } from '../data/data-client.ts';

/** Returns undefined for a keyspace without a model, and on a gateway that has no models. */
export async function fetchShape(
  client: DataClient,
  keyspace: string,
): Promise<RecordShape | undefined> {
  const { models: catalog } = await client.request<{
    models?: { models: readonly { shape: RecordShape }[] };
  }>(`{ __typename ${newField('models', 'models')} }`, {});
  return catalog?.models.find(({ shape }) => shape.name === keyspace)?.shape;
}
