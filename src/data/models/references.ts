/** Finds the IDs that a write stores in the fields that have `@belongsTo(mustExist: true)`. */
import { namesIn } from '../../base/json/pointer.ts';
import type { Edit } from '../../replication/merging/edit.ts';
import type { RecordShape, Reference } from './model.ts';
import { isMembers, memberOf } from './validation/misfit.ts';

export interface RecordContent {
  readonly shape: RecordShape;
  /** The whole record, or null for a deletion or a partial update. */
  readonly value: string | null;
  readonly edits: readonly Edit[] | undefined;
}

export interface WrittenReference extends Reference {
  readonly id: string;
  /** True if the write does not name the field, which gets this ID only if the record is new. */
  readonly isInitial: boolean;
}

/** Returns the IDs in a record's field, or in its default. Throws SyntaxError. */
export function referencedIds(shape: RecordShape, field: string, json: string): readonly string[] {
  const record: unknown = JSON.parse(json);
  const stored = isMembers(record) ? memberOf(record, field) : null;
  if (stored !== undefined) return idsIn(stored);
  const declared = shape.fields.find(({ name, storedAs = name }) => storedAs === field);
  return idsIn(JSON.parse(declared?.defaultValue ?? 'null'));
}

function idsIn(value: unknown): readonly string[] {
  return [value].flat().filter((id) => typeof id === 'string');
}

/** The options say what a new record gets in the fields that the write does not name. */
export function writtenReferences(
  content: RecordContent,
  { author, storesDefaults }: { author: string | undefined; storesDefaults: boolean },
): readonly WrittenReference[] {
  const { shape, value } = content;
  const edits: readonly Edit[] | undefined =
    value === null ? content.edits : [{ kind: 'set', path: '', value }];
  if (!edits) return [];
  return (shape.references ?? []).flatMap((reference) => {
    const { field } = reference;
    const { setTo, newDefault } = shape.fields.find(({ name }) => name === field) ?? {};
    const isAuthor = setTo === 'createdBy';
    const defaults = referencedIds(shape, field, '{}');
    let initial = isAuthor ? idsIn(author) : defaults;
    if (storesDefaults && newDefault) initial = idsIn(JSON.parse(newDefault));
    let named: (readonly string[])[] = [];
    for (const { kind, path, value: text } of edits) {
      const [name = field, inner] = namesIn(path);
      if (name !== field || kind === 'remove') continue;
      if (kind !== 'add' && inner === undefined) [named, initial] = [[], isAuthor ? initial : []];
      if (kind === 'unset') named.push(defaults);
      else named.push(path === '' ? referencedIds(shape, field, text) : idsIn(JSON.parse(text)));
    }
    const ids = new Set(named.flat());
    return [...new Set([...ids, ...initial])].map((id) => ({
      ...reference,
      id,
      isInitial: !ids.has(id),
    }));
  });
}
