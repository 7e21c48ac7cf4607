/** Lets a tool that reads stored records show and send the names of renamed fields. */
import { elementTexts, memberTexts } from '../../base/json/source.ts';
import { objectText } from '../../base/json/tree.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import { mapFields, memberName } from './aliases.ts';
import type { Field, FieldType, RecordShape } from './model.ts';
import { namedTypeOf } from './field-types.ts';
import { toStoredLeaf } from './stored-forms.ts';

/** A field of a stored record. `apiNames` are its current name and its aliases, if it was renamed. */
export interface LabeledField extends Field {
  readonly apiNames?: readonly string[];
}

/** Converts a shape from the `models` query to one with stored names, whose fields are labeled. */
export function toLabeledShape(shape: RecordShape): RecordShape {
  return mapFields(shape, (fields) =>
    [...Map.groupBy(fields, memberName)].flatMap(([name, all]): LabeledField[] => {
      const [field] = all;
      if (!field || all.every(({ storedAs }) => storedAs === undefined)) return all;
      return [{ ...field, name, apiNames: all.map((one) => one.name) }];
    }),
  );
}

/** Returns the name that a field has in the schema file. */
export const currentName = ({ apiNames, name }: LabeledField): string => apiNames?.[0] ?? name;

/** Converts a path of stored names, such as `address.lines[2]`, to current names. */
export function pathWithCurrentNames(shape: RecordShape, path: string): string {
  let fields: readonly Field[] | undefined = shape.fields;
  return path.replace(/[A-Z_]\w*/gi, (member) => {
    const field = fields?.find(({ name }) => name === member);
    const type = field && namedTypeOf(field.type);
    fields = type?.kind === 'object' ? shape.objects[type.name] : undefined;
    return field ? currentName(field) : member;
  });
}

const renamesEmbedded = memoize(({ objects }: RecordShape) =>
  Object.values(objects).some((fields) => fields.some((one) => currentName(one) !== one.name)),
);

/** Gives the members of a stored value their current names. */
export function valueWithCurrentNames(shape: RecordShape, type: FieldType, json: string): string {
  if (!renamesEmbedded(shape)) return json;
  const text = json.trim();
  if (type.kind === 'list' && text.startsWith('['))
    return `[${elementTexts(text)
      .map((item) => valueWithCurrentNames(shape, type.item, item))
      .join(',')}]`;
  if (type.kind !== 'object' || !text.startsWith('{')) return json;
  return objectWithCurrentNames(shape, shape.objects[type.name] ?? [], text);
}

/** A member that belongs to no field keeps its name, unless it would then replace the value of a field. */
export function objectWithCurrentNames(
  shape: RecordShape,
  fields: readonly Field[],
  json: string,
): string {
  const members = memberTexts(json);
  const taken = new Set(fields.filter(({ name }) => members.has(name)).map(currentName));
  return objectText(
    [...members].flatMap(([name, text]): (readonly [string, string])[] => {
      const field = fields.find((one) => one.name === name);
      if (field) return [[currentName(field), valueWithCurrentNames(shape, field.type, text)]];
      return taken.has(name) ? [] : [[name, text]];
    }),
  );
}

/** Converts a parsed record whose members may have current names or aliases to its stored form. */
export function withStoredMembers(
  shape: RecordShape,
  value: unknown,
  fields: readonly LabeledField[] = shape.fields,
): unknown {
  if (Array.isArray(value)) return value.map((item) => withStoredMembers(shape, item, fields));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, member]: [string, unknown]) => {
      const field = fields.find((one) => (one.apiNames ?? [one.name]).includes(name));
      const type = field && namedTypeOf(field.type);
      const inner = type?.kind === 'object' ? shape.objects[type.name] : undefined;
      return [
        field?.name ?? name,
        inner ? withStoredMembers(shape, member, inner) : withStoredLeaves(type, member),
      ];
    }),
  );
}

function withStoredLeaves(type: FieldType | undefined, value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => withStoredLeaves(type, item));
  return type ? toStoredLeaf(type, value) : value;
}
