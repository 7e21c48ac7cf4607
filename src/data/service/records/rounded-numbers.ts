/**
 * Rounds the indexed numbers of a generic write to doubles, as a typed write has them. Claims, and indexes without
 * `decodings`, compare exact digits, and would distinguish two numbers that every typed read shows as equal.
 */
import { membersOf } from '../../../base/json/equal.ts';
import { namesIn } from '../../../base/json/pointer.ts';
import { objectText } from '../../../base/json/tree.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import { mayLosePrecision } from '../../../replication/indexing/encoding.ts';
import type { Edit } from '../../../replication/merging/edit.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { declaredTypeAt } from '../../models/declared-members.ts';
import type { Field, RecordShape } from '../../models/model.ts';
import type { IndexInput } from '../../../replication/indexing/definition.ts';

/** Returns the indexed fields that have one of these scalar types, or a list of it. */
export function indexedFields(
  model: RecordShape | undefined,
  indexes: readonly IndexInput[],
  scalars: readonly string[],
): readonly Field[] {
  if (!model) return [];
  const names = indexes.flatMap(({ fields }) => fields.map((path) => namesIn(path)[0]));
  return model.fields.filter(({ name }) => {
    const type = declaredTypeAt(model, [name, '*']);
    return names.includes(name) && type?.kind === 'scalar' && scalars.includes(type.name);
  });
}

const indexedNumbersOf = memoize(({ model, indexes = [] }: Keyspace): readonly string[] =>
  indexedFields(model, indexes, ['Int', 'Float']).map(({ name }) => name),
);

/** `record` must fit the model. It is returned as it is unless a number has too many digits. */
export function roundRecord(keyspace: Keyspace, record: string): string {
  const names = indexedNumbersOf(keyspace);
  if (names.length === 0 || !mayLosePrecision(record)) return record;
  const members = membersOf(record);
  const long = [...members].filter(
    ([name, text]) => names.includes(name) && mayLosePrecision(text),
  );
  for (const [name, text] of long) members.set(name, round(text));
  return long.length > 0 ? objectText(members) : record;
}

/** `edit` must fit the model. A removal covers both spellings, because either can be stored. */
export function roundEdit(keyspace: Keyspace, edit: Edit): readonly Edit[] {
  const { kind, path, value } = edit;
  if (path === '') return [{ ...edit, value: roundRecord(keyspace, value) }];
  const isIndexed = indexedNumbersOf(keyspace).includes(path.slice(1));
  if (!isIndexed || kind === 'increment' || !mayLosePrecision(value)) return [edit];
  return [...(kind === 'remove' ? [edit] : []), { ...edit, value: round(value) }];
}

/** Only a removal can name a number beyond the range of a double, which JSON would turn into null. */
function round(json: string): string {
  const value: unknown = JSON.parse(json);
  return value === Infinity || value === -Infinity ? json : JSON.stringify(value);
}
