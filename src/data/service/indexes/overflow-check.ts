/** Keeps users from creating overflow entries, which every query of an index has to read. */
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import { cannot, marked, phrase, StoreError } from '../../../base/errors.ts';
import {
  indexLimits,
  wildcard,
  type IndexCatalog,
  type IndexDefinition,
  type IndexInput,
} from '../../../replication/indexing/definition.ts';
import { parseValue } from '../../../replication/indexing/encoding.ts';
import { overflows, termPartsOf } from '../../../replication/indexing/terms.ts';
import { namesIn } from '../../../base/json/pointer.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Credentials } from '../records/protected-write.ts';
import { KnownCatalog } from '../unique/known-catalog.ts';
import { listOf } from '../../metadata/indexes/user-lists.ts';

/** Takes the JSON text of a key before and after a write, and throws BAD_USER_INPUT to refuse the write. */
export type ListCheck = (before: string | null, after: string) => void;

/** Every query reads a key with an overflow entry in full, so a USER cannot enlarge its value beyond this. */
const smallValueChars = 16_384;

/**
 * Returns the check of a USER's write, and the version of the catalog that it starts with. Each call uses the newest
 * one that is known by then. A list that is too long already can only shrink.
 */
export function listCheckOf(
  { keyspace, caller }: { readonly keyspace: Keyspace; readonly caller: Credentials },
  key: PlacedKey,
): { readonly checkLists?: ListCheck; readonly listsCheckedFor?: number } {
  if (caller.role !== 'USER') return {};
  const catalog = new KnownCatalog(keyspace, key);
  const checkLists: ListCheck = (before, after) => {
    const indexes = listIndexesOf(catalog.refresh());
    if (indexes.length === 0) return;
    const value = parseValue(after);
    const isGrowing = after.length > Math.max(before?.length ?? 0, smallValueChars);
    for (const index of indexes)
      if (overflows(index, value) && (isGrowing || !isShrinking(index, before, value)))
        throw tooLongError(keyspace, key.ref.key, index);
  };
  return { checkLists, listsCheckedFor: catalog.refresh().version };
}

const listIndexesOf = memoize(({ indexes }: IndexCatalog) => indexes.filter(listOf));

function isShrinking(index: IndexDefinition, before: string | null, value: unknown): boolean {
  const previous = parseValue(before ?? 'null');
  if (!overflows(index, previous)) return false;
  const known = new Set(termPartsOf(index, previous).elements);
  return termPartsOf(index, value).elements.every((element) => known.has(element));
}

export const listLimits = `limit ${indexLimits.listEntries} distinct items, with ${indexLimits.listChars} characters of indexed values in all`;

/** It gives no count, because the writer may be unable to read the key. */
function tooLongError({ name, model }: Keyspace, key: string, index: IndexInput): StoreError {
  const pointer = index.fields.find((field) => namesIn(field).includes(wildcard)) ?? '';
  const path = model ? (listOf(index) ?? []).join('.') : pointer.replace(/\/\*(\/.*)?$/, '');
  return new StoreError(
    'BAD_USER_INPUT',
    cannot(
      'write to',
      name,
      phrase`the list in field "${marked('field', path)}" would be too long for index "${index.name}" (${listLimits}). Shorten it, or store one record per item.`,
    ),
    { field: path, fields: [{ path, message: 'Has too many items.' }], keyspace: name, key },
  );
}

/** Returns the check that the stored values must pass for a new index, if `usersCanWriteList`. */
export function storedListCheckOf(input: IndexInput) {
  const index = { ...input, id: '' };
  const problem = {
    message: `a list is too long for index "${index.name}" (${listLimits}), so every query of the index would read it.`,
    hint: 'Shorten these lists or delete their records first.',
  };
  return (json: string) => (overflows(index, parseValue(json)) ? problem : undefined);
}
