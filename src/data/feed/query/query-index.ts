import { isDeepStrictEqual } from 'node:util';
import { badInput, type StoreError } from '../../../base/errors.ts';
import type { IndexDefinition } from '../../../replication/indexing/definition.ts';
import { failedIndexError, findIndex, requireIndex } from '../../service/indexes/index-lookup.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';

/**
 * Returns the error that ends a live query if `latest` no longer has its index. `known` is a record of the same
 * generation that has it. A lagging replica can report an earlier record, which says nothing.
 */
export function droppedIndexError(
  { id, name, fields }: IndexDefinition,
  { known, latest }: { known: Keyspace; latest: Keyspace },
): StoreError | undefined {
  if ((latest.indexVersion ?? 0) <= (known.indexVersion ?? 0)) return undefined;
  const current = findIndex(latest, name);
  // The query's arguments keep their meaning if a push has changed only how the index reads its fields.
  const isSuccessor =
    latest.modelIndexes?.includes(name) && isDeepStrictEqual(current?.fields, fields);
  if (current && (current.id === id || isSuccessor))
    return current.failure && failedIndexError(name);
  const event = current ? 'was dropped and created again. Subscribe again' : 'was dropped';
  const message = `Index "${name}" of keyspace "${latest.name}" ${event}.`;
  return badInput(message, 'index', { value: name });
}

/** Returns true if a conversion has started or ended since `known`, or a successor has taken over. Neither is logged. */
export function isConvertedSince(
  { name }: IndexDefinition,
  { known, latest }: { known: Keyspace; latest: Keyspace },
): boolean {
  const [before, current] = [findIndex(known, name), findIndex(latest, name)];
  if (!before || !current || (latest.indexVersion ?? 0) < (known.indexVersion ?? 0)) return false;
  if (before.id !== current.id || (before.isConverting && !current.isConverting)) return true;
  if (before.listsExpiring !== current.listsExpiring) return true;
  return before.decodings?.join() !== current.decodings?.join();
}

/** Returns the keyspace as it is before, during and after the conversion of an index, for recognizing cursors. */
export function conversionStages(keyspace: Keyspace, name: string): readonly Keyspace[] {
  const { isConverting: _, ...index } = requireIndex(keyspace, name);
  const decodings = index.decodings ?? index.fields.map(() => 'scalar' as const);
  const stages = [
    { decodings: undefined },
    { decodings, isConverting: true },
    { decodings },
  ] as const;
  return stages.map((stage) => ({ ...keyspace, indexes: [{ ...index, ...stage }] }));
}
