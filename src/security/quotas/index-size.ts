import { termsOfCell } from '../../replication/indexing/cell-terms.ts';
import { parseValue } from '../../replication/indexing/encoding.ts';
import { termsOf } from '../../replication/indexing/terms.ts';
import { catalogOf } from '../../data/service/indexes/index-lookup.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import type { Entry } from '../../data/service/store.ts';

/**
 * Returns the size of the index entries of a value (JSON text). It can be a thousand times that of the value, because
 * each element of a list repeats the key and the other indexed fields.
 */
export function indexBytesOfValue({ indexes = [] }: Keyspace, key: string, value: string): number {
  if (indexes.length === 0) return 0;
  let parsed: unknown;
  try {
    parsed = parseValue(value);
  } catch {
    // The store reports invalid JSON.
    return 0;
  }
  return bytesOf(key, [...new Set(indexes.flatMap((index) => termsOf(index, parsed)))]);
}

export function indexBytesOfEntry(keyspace: Keyspace, { key, cell, live }: Entry): number {
  if (!keyspace.indexes?.length) return 0;
  const catalog = catalogOf(keyspace);
  // The entry has the merged document already, and a second merge could be long.
  const isMerged = catalog.merges && live[0] !== cell.siblings[0];
  return bytesOf(
    key,
    termsOfCell(catalog, isMerged ? { ...cell, siblings: live.slice(0, 1) } : cell),
  );
}

function bytesOf(key: string, terms: readonly string[]): number {
  const keyBytes = Buffer.byteLength(key);
  return terms.reduce((sum, term) => sum + Buffer.byteLength(term) + keyBytes, 0);
}

export function countIndexes(keyspaces: readonly Keyspace[]): number {
  return keyspaces.reduce((sum, { indexes = [] }) => sum + indexes.length, 0);
}
