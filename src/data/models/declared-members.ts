/** A push rewrites no record, so stored records can have members that their model does not declare. */
import { elementTexts, memberTexts } from '../../base/json/source.ts';
import { objectText } from '../../base/json/tree.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import { namedTypeOf } from './field-types.ts';
import type { Field, FieldType, RecordShape } from './model.ts';

/** Returns a record without its undeclared members, at any depth. One that has none is returned as it is. */
export function declaredRecord(shape: RecordShape, json: string): string {
  const { declared, undeclaredMember } = flatPatternsOf(shape);
  if (json.length <= maxFlatChars && declared.test(json)) return json;
  if (!isFlat(json)) return declaredObject(shape, shape.fields, json);
  const rest = json.replace(undeclaredMember, '');
  return rest.endsWith(',}') ? `${rest.slice(0, -2)}}` : rest;
}

/** Bounds the stack of the regular expressions. */
const maxFlatChars = 4_096;

const flatMember = (names: string): string => String.raw`"(?:${names})":(?:"[^"\\]*"|[\w.+-]+)`;
const flatRecord = (names: string): RegExp =>
  new RegExp(String.raw`^\{(?:${flatMember(names)}[,}])*$`);
const anyFlatRecord = flatRecord(String.raw`\w+`);

/** Returns true for a short record of one or more scalars, without whitespace or escapes. It allocates nothing. */
export function isFlat(json: string): boolean {
  return json.length <= maxFlatChars && anyFlatRecord.test(json);
}

/** GraphQL names need no escaping. */
const flatPatternsOf = memoize(({ fields }: RecordShape) => {
  const names = fields.map(({ name }) => name).join('|') || '(?!)';
  const undeclared = flatMember(String.raw`(?!(?:${names})")\w+`);
  return { declared: flatRecord(names), undeclaredMember: new RegExp(`${undeclared},?`, 'g') };
});

/** Like `declaredRecord`, for a value inside a record. */
export function declaredValue(shape: RecordShape, type: FieldType, json: string): string {
  if (namedTypeOf(type).kind !== 'object') return json;
  if (type.kind !== 'list') return declaredObject(shape, shape.objects[type.name] ?? [], json);
  const items = elementTexts(json);
  const declared = items.map((item) => declaredValue(shape, type.item, item));
  return declared.every((item, at) => item === items[at]) ? json : `[${declared.join(',')}]`;
}

function declaredObject(shape: RecordShape, fields: readonly Field[], json: string): string {
  const stored = memberTexts(json);
  const declared: [name: string, text: string][] = [];
  let isSame = true;
  for (const [name, text] of stored) {
    const type = fields.find((field) => field.name === name)?.type;
    const kept = type && declaredValue(shape, type, text);
    if (kept !== undefined) declared.push([name, kept]);
    isSame &&= kept === text;
  }
  return isSame ? json : objectText(declared);
}

/**
 * Returns the type at a path of member names and list positions, or undefined if the path passes an undeclared member.
 * A path into a scalar has the scalar's type.
 */
export function declaredTypeAt(
  shape: RecordShape,
  names: readonly string[],
): FieldType | undefined {
  let type: FieldType | undefined = { kind: 'object', name: shape.name };
  for (const name of names) {
    if (type?.kind === 'list') type = type.item;
    else if (type?.kind === 'object') {
      const fields: readonly Field[] = shape.objects[type.name] ?? shape.fields;
      type = fields.find((field) => field.name === name)?.type;
    }
  }
  return type;
}
