/** A user can neither see nor name the members of removed fields, so they must not decide what a write does. */
import { badInput } from '../../../base/errors.ts';
import { namesIn } from '../../../base/json/pointer.ts';
import { elementTexts, memberTexts } from '../../../base/json/source.ts';
import { canonicalText, equalityKey } from '../../../base/json/tree.ts';
import type { Edit } from '../../../replication/merging/edit.ts';
import { declaredRecord, declaredTypeAt, declaredValue } from '../../models/declared-members.ts';
import { namedTypeOf } from '../../models/field-types.ts';
import type { RecordShape } from '../../models/model.ts';

/**
 * Returns the text that counts toward the record's size limit. Throws BAD_USER_INPUT if the other members more than
 * double the limit, because each push could otherwise let a record grow further.
 */
export function countedText(shape: RecordShape, json: string, limit: number): string {
  const bytes = Buffer.byteLength(json);
  if (bytes <= limit) return json;
  const declared = declaredRecord(shape, json);
  if (bytes <= 2 * limit || Buffer.byteLength(declared) > limit) return declared;
  const message = `With the values of its removed fields, the ${shape.name} would be too large (limit ${2 * limit} bytes). Put the whole record, which drops them.`;
  throw badInput(message, 'value', { limit: 2 * limit, givesDocumentSize: true });
}

/** Makes `add` and `remove` apply to the stored elements that equal their value except for removed members. */
export function withStoredElements(
  shape: RecordShape,
  before: string | null,
  edits: readonly Edit[],
): readonly Edit[] {
  if (before === null || Object.keys(shape.objects).length === 0) return edits;
  const lists = new Map<string, ReadonlyMap<string, readonly string[]>>();
  const replaced: string[] = [];
  return edits.flatMap((edit) => {
    const { kind, path, value } = edit;
    if (kind === 'set' || kind === 'unset') replaced.push(`${path}/`);
    if (kind !== 'add' && kind !== 'remove') return edit;
    if (replaced.some((parent) => `${path}/`.startsWith(parent))) return edit;
    const list = lists.get(path) ?? elementsWithRemoved(shape, before, namesIn(path));
    lists.set(path, list);
    const stored = list.size > 0 ? (list.get(keyOf(value)) ?? []) : [];
    const matching = stored.map((element) => ({ ...edit, value: element }));
    return kind === 'remove' ? [edit, ...matching] : (matching[0] ?? edit);
  });
}

const keyOf = (json: string): string => equalityKey(canonicalText(json));

/** Groups the elements that have removed members by the `keyOf` their other members. */
function elementsWithRemoved(
  shape: RecordShape,
  record: string,
  names: readonly string[],
): ReadonlyMap<string, readonly string[]> {
  const type = declaredTypeAt(shape, names);
  if (type?.kind !== 'list' || namedTypeOf(type).kind !== 'object') return new Map();
  const list = names.reduce((json, name) => memberTexts(json).get(name) ?? 'null', record);
  const declared = (element: string): string => declaredValue(shape, type.item, element);
  const elements = elementTexts(list).filter((element) => declared(element) !== element);
  return Map.groupBy(elements, (element) => keyOf(declared(element)));
}
