/** Removes the repeated elements of a `@set` from a generic write, as a typed mutation does. */
import { membersOf } from '../../base/json/equal.ts';
import { canonicalText, elementsOf, equalityKey, objectText } from '../../base/json/tree.ts';
import type { Edit } from '../../replication/merging/edit.ts';
import type { RecordShape } from './model.ts';

/** `record` must fit the shape. It is returned as it is unless a set repeats an element. */
export function withDistinctSets({ fields }: RecordShape, record: string): string {
  const sets = fields.filter(({ merge }) => merge === 'set');
  if (sets.length === 0) return record;
  const members = membersOf(record);
  let hasChanged = false;
  for (const { name } of sets) {
    const list = members.get(name);
    const distinct = list && withoutRepeats(list);
    if (!distinct || distinct === list) continue;
    members.set(name, distinct);
    hasChanged = true;
  }
  return hasChanged ? objectText(members) : record;
}

/** `edit` must fit the shape. */
export function withDistinctSet(shape: RecordShape, edit: Edit): Edit {
  if (edit.kind !== 'set') return edit;
  if (edit.path === '') return { ...edit, value: withDistinctSets(shape, edit.value) };
  const isSet = shape.fields.some(({ name, merge }) => merge === 'set' && edit.path === `/${name}`);
  return isSet ? { ...edit, value: withoutRepeats(edit.value) } : edit;
}

function withoutRepeats(list: string): string {
  const elements = elementsOf(canonicalText(list));
  const distinct = new Map(elements.map((text) => [equalityKey(text), text]));
  return distinct.size === elements.length ? list : `[${[...distinct.values()].join(',')}]`;
}
