/** Adapts an import to a keyspace that stores a model. */
import { StoreError } from '../../../errors.ts';
import { sameJson } from '../../../json/equal.ts';
import { memberTexts } from '../../../json/source.ts';
import { objectText } from '../../../json/tree.ts';
import type { RecordShape } from '../../../models/model.ts';
import { checkRecord } from '../../../models/validation/check-record.ts';
import { fullMessageOf } from '../../../models/validation/field-errors.ts';
import { completeRecord } from '../../../service/records/protected-write.ts';
import { newField } from '../../client/graphql-client.ts';
import type { DataClient } from '../../data/data-client.ts';
import { FileError } from '../decode.ts';
import type { Row } from '../row.ts';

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

/** Removes an `id` that repeats the key, as it does with `--key id`. A record does not store its ID. */
export function withoutId(json: string, key: string): string {
  if (!json.startsWith('{')) return json;
  const members = new Map(memberTexts(json));
  const id = members.get('id');
  if (id === undefined || (id !== key && JSON.parse(id) !== key)) return json;
  members.delete('id');
  return objectText(members);
}

/** Returns whether `json` differs from the stored record only in what the gateway would keep or set itself. */
export function leavesUnchanged(shape: RecordShape, json: string, stored: string): boolean {
  const completed = completeRecord(shape, json, { before: stored, sub: undefined, nowMs: 0 });
  return sameJson(completed, stored);
}

/** Returns the error that the gateway would give for a row, whatever its key holds. */
export function findMisfit(shape: RecordShape, { line }: Row, json: string): FileError | undefined {
  try {
    checkRecord(shape, completeRecord(shape, json, { before: undefined, sub: 'any', nowMs: 0 }));
    return undefined;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return new FileError(line, `${fullMessageOf(error)} (${error.code})`);
  }
}
