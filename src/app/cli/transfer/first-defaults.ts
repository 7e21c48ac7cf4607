/**
 * A record that lacks a field reads as that field's first default. Another tenant knows only the current one, so an
 * export includes the first one.
 */
import { elementTexts, memberTexts } from '../../../base/json/source.ts';
import { objectText } from '../../../base/json/tree.ts';
import { memberName } from '../../../data/models/aliases.ts';
import { namedTypeOf } from '../../../data/models/field-types.ts';
import type { FieldType, RecordShape } from '../../../data/models/model.ts';
import { allFieldsOf } from '../../../data/models/stored-forms.ts';
import { memoize } from '../../../base/runtime/memoize.ts';

export const hasChangedDefaults = memoize((shape: RecordShape) =>
  allFieldsOf(shape).some(({ newDefault }) => newDefault !== undefined),
);

/** Adds the value that each field with a changed default reads as, at any depth. */
export function withFirstDefaults(
  shape: RecordShape,
  json: string,
  type: FieldType = { kind: 'object', name: shape.name },
): string {
  if (!hasChangedDefaults(shape) || namedTypeOf(type).kind !== 'object') return json;
  const text = json.trim();
  if (type.kind === 'list') {
    const complete = (item: string) => withFirstDefaults(shape, item, type.item);
    return text.startsWith('[') ? `[${elementTexts(text).map(complete).join(',')}]` : json;
  }
  if (!text.startsWith('{')) return json;
  const members = new Map(memberTexts(text));
  for (const field of shape.objects[type.name] ?? shape.fields) {
    const { newDefault, defaultValue = 'null', isRequired } = field;
    const stored = members.get(memberName(field));
    const isMissing = stored === undefined || (stored === 'null' && isRequired);
    const member = isMissing && newDefault !== undefined ? defaultValue : stored;
    if (member !== undefined)
      members.set(memberName(field), withFirstDefaults(shape, member, field.type));
  }
  return objectText(members);
}
