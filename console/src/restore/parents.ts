import type { Cascade, RecordShape } from '../../../src/data/models/model.ts';
import { memberTexts } from '../../../src/base/json/source.ts';
import { request } from '../api/client.ts';
import { OneKeyspaceDocument, ParentsDocument } from '../api/operations.generated.ts';
import { readLevelOf } from '../grid/source.ts';

export interface MissingParent {
  readonly keyspace: string;
  readonly key: string;
  /** What `onDelete` would do to the record. Undefined if only `mustExist` forbids the reference. */
  readonly action: Cascade['action'] | undefined;
}

interface Restoration {
  readonly key: string;
  readonly json: string;
  /** The versions that the record has now. */
  readonly stored: readonly string[];
}

/**
 * Finds a parent whose absence forbids restoring a record. The gateway would accept a reference to a deleted parent,
 * and the cascade would then undo the write.
 */
export async function findMissingParent(
  shape: RecordShape,
  { key: ownKey, json, stored }: Restoration,
): Promise<MissingParent | undefined> {
  const { cascades = [], references = [] } = shape;
  const links = [...cascades, ...references.map((link) => ({ ...link, action: undefined }))];
  for (const { field, parent: keyspace, action } of links) {
    // `mustExist` accepts a reference that the record already has.
    const kept = action ? [] : stored.flatMap((one) => referencedIds(shape, field, one));
    const ids = referencedIds(shape, field, json).filter(
      (id) => !kept.includes(id) && (keyspace !== shape.name || id !== ownKey) && isValidKey(id),
    );
    for await (const { key, current } of readParents(keyspace, [...new Set(ids)]))
      if (!current.exists && (!action || current.updatedAt !== null))
        return { keyspace, key, action };
  }
  return undefined;
}

function referencedIds({ fields }: RecordShape, field: string, json: string): readonly string[] {
  const text =
    memberTexts(json).get(field) ?? fields.find(({ name }) => name === field)?.defaultValue;
  return [JSON.parse(text ?? 'null') as unknown].flat().filter((id) => typeof id === 'string');
}

const keysPerRead = 500;

async function* readParents(name: string, ids: readonly string[]) {
  const keyspace = ids.length > 0 && (await request(OneKeyspaceDocument, { name })).keyspace;
  if (!keyspace) return;
  for (let start = 0; start < ids.length; start += keysPerRead) {
    const keys = ids.slice(start, start + keysPerRead);
    const variables = { keyspace: name, keys, consistency: readLevelOf(keyspace) };
    yield* (await request(ParentsDocument, variables)).getMany.entries;
  }
}

/** An ID that is not a valid key has no record, and would make the read fail. */
function isValidKey(id: string): boolean {
  return id !== '' && id.isWellFormed() && !id.includes('\0') && new Blob([id]).size <= 1_024;
}
