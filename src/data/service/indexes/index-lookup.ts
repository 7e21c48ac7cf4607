import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import { badInput, type StoreError } from '../../../base/errors.ts';
import {
  toIndexInput,
  type IndexCatalog,
  type IndexDefinition,
} from '../../../replication/indexing/definition.ts';
import { positionIn, type Selection } from '../../../replication/indexing/selection.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';
import { checkBound } from '../../metadata/keyspaces/key-checks.ts';
import { prefixOfEqual } from '../../models/partition.ts';
import type { IndexConditions } from './index-api.ts';
import type { Entry } from '../store.ts';
import type { Index } from '../../metadata/indexes/index-record.ts';

export function findIndex({ indexes }: Keyspace, name: string): Index | undefined {
  return indexes?.find((index) => index.name === name);
}

/** Throws BAD_USER_INPUT if the keyspace has no such index. */
export function requireIndex(keyspace: Keyspace, name: string): Index {
  const index = findIndex(keyspace, name);
  if (index) return index;
  const names = (keyspace.indexes ?? []).map((other) => `"${other.name}"`).join(', ');
  const advice = names ? `Its indexes are ${names}.` : 'Create one with createIndex.';
  const value = name.slice(0, 64);
  const message = `Keyspace "${keyspace.name}" has no index ${JSON.stringify(value)}. ${advice}`;
  throw badInput(message, 'index', { value });
}

/** Throws BAD_USER_INPUT if the index's build has failed. */
export function checkUsable(index: Index): Index {
  if (index.failure) throw failedIndexError(index.name);
  return index;
}

export function failedIndexError(name: string): StoreError {
  const message = `Index "${name}" cannot be queried, because its build failed. Fix the keys that its "failure" lists, then drop it and create it again.`;
  return badInput(message, 'index', { value: name });
}

/**
 * Returns the prefix that every key of a query has: the given one, or that of a model's partition if the query fixes its
 * field. Throws BAD_USER_INPUT.
 */
export function keyPrefixOf(
  { model }: Keyspace,
  { fields }: IndexDefinition,
  { equal, keyPrefix = '' }: IndexConditions,
): string {
  checkBound(keyPrefix, 'keyPrefix');
  if (model?.partitionBy === undefined) return keyPrefix;
  const implied = prefixOfEqual(fields.indexOf(`/${model.partitionBy}`), equal);
  return implied?.startsWith(keyPrefix) ? implied : keyPrefix;
}

/** Returns the catalog that the replicas get. It leaves out failed indexes. */
export function catalogOf({ indexes = [], indexVersion = 0, conflicts }: Keyspace): IndexCatalog {
  return {
    version: indexVersion,
    merges: policies[conflicts].merges,
    indexes: indexes
      .filter(({ failure }) => !failure)
      .map((index) => ({
        id: index.id,
        ...toIndexInput(index),
        ...(index.decodings && { decodings: index.decodings }),
        ...(index.listsExpiring && { listsExpiring: true }),
      })),
  };
}

/**
 * Returns whether an index would depend on `agreeOnDocument`. Consensus alone orders all writes, so it needs none. A
 * request that stores nothing meets no catalog fence, so it must agree even if it knows of no index.
 */
export function mayNeedAgreement(keyspace: Keyspace, key: PlacedKey): boolean {
  return policies[keyspace.conflicts].merges && !key.isConsensusOnly;
}

/**
 * Returns the indexes whose queries depend on `agreeOnDocument`, for a request that has just stored the key.
 * The replicas' catalogs are included, because this gateway's copy of the directory may be out of date.
 */
export function indexesNeedingAgreement(
  keyspace: Keyspace,
  key: PlacedKey,
): readonly IndexDefinition[] {
  if (!mayNeedAgreement(keyspace, key)) return [];
  const indexes: IndexDefinition[] = [...(keyspace.indexes ?? [])];
  for (const { replica } of [...key.targets, ...key.fallbacks]) {
    const catalog = replica.catalogOf(key.ref);
    if (catalog.version > (keyspace.indexVersion ?? 0)) indexes.push(...catalog.indexes);
  }
  return indexes;
}

/**
 * Returns the entry's position in a selection, or undefined if it does not match. A key in conflict matches if any of
 * its siblings does. In a MERGE keyspace, only the merged document counts.
 */
export function entryPosition(selection: Selection, entry: Entry): string | undefined {
  return positionIn(selection, entry.key, indexedValues(entry));
}

export function indexedValues({ keyspace, live }: Entry): readonly string[] {
  const versions = policies[keyspace.conflicts].merges ? live.slice(0, 1) : live;
  return versions.map(({ value }) => value).filter((value) => value !== null);
}
