import { elementTexts, memberTexts } from '../../../../base/json/source.ts';
import { objectText } from '../../../../base/json/tree.ts';
import { memberName } from '../../../../data/models/aliases.ts';
import type { Field, FieldType, RecordShape } from '../../../../data/models/model.ts';
import { memberPath } from '../../../../data/models/validation/misfit.ts';

/** A member that no field is stored under, with the fields and the members of its object. */
export interface StrayMember {
  readonly name: string;
  readonly path: string;
  readonly fields: readonly Field[];
  readonly members: ReadonlyMap<string, string>;
}

/**
 * Returns a record without the members that belong to no field, such as the values of a removed one, which the gateway
 * refuses in a write. A record that has none keeps its exact text.
 */
export function withoutStrayMembers(
  shape: RecordShape,
  record: string,
  keeps: (stray: StrayMember) => boolean = () => false,
): string {
  const pruneObject = (fields: readonly Field[], json: string, parent: string): string => {
    if (!json.startsWith('{')) return json;
    const members = memberTexts(json);
    const pruned = new Map<string, string>();
    for (const [name, text] of members) {
      const field = fields.find((one) => memberName(one) === name);
      const path = memberPath(parent, name);
      if (field) pruned.set(name, pruneValue(field.type, text, path));
      else if (keeps({ name, path, fields, members })) pruned.set(name, text);
    }
    const isSame = [...members].every(([name, text]) => pruned.get(name) === text);
    return isSame ? json : objectText(pruned);
  };
  const pruneValue = (type: FieldType, json: string, path: string): string => {
    if (type.kind === 'object') return pruneObject(shape.objects[type.name] ?? [], json, path);
    if (type.kind !== 'list' || !json.startsWith('[')) return json;
    const items = elementTexts(json);
    const pruned = items.map((item) => pruneValue(type.item, item, path));
    return pruned.every((item, index) => item === items[index]) ? json : `[${pruned.join(',')}]`;
  };
  return pruneObject(shape.fields, record, '');
}
