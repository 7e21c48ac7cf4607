/** Translates between the names in a mutation's input and the members of a stored record. */
import { badInput, replaceMarked, StoreError } from '../../../../base/errors.ts';
import { memberName } from '../../../../data/models/aliases.ts';
import { namedTypeOf } from '../../../../data/models/field-types.ts';
import type { Field, Model, RecordShape } from '../../../../data/models/model.ts';
import type { FieldError } from '../../../../data/models/validation/field-errors.ts';
import { isMembers, memberOf, type Members } from '../../../../data/models/validation/misfit.ts';

/** Throws BAD_USER_INPUT if the input gives a field by two names. */
export function toStoredInput({ apiShape }: Model, input: Members): Members {
  return apiShape ? convert(apiShape, apiShape.fields, input, '') : input;
}

function convert(
  shape: RecordShape,
  fields: readonly Field[],
  input: Members,
  at: string,
): Members {
  const stored: Record<string, unknown> = {};
  for (const field of fields) {
    const { name, aliasOf } = field;
    const value = memberOf(input, name);
    if (value === undefined) continue;
    if (Object.hasOwn(stored, memberName(field))) {
      const message = `Field "${at}${name}" is an earlier name of "${aliasOf ?? name}". Give only one of them.`;
      throw badInput(message, at + name);
    }
    const inner = innerFields(shape, field);
    const toStored = (one: unknown, path: string): unknown => {
      if (Array.isArray(one)) return one.map((item, index) => toStored(item, `${path}.${index}`));
      return inner && isMembers(one) ? convert(shape, inner, one, `${path}.`) : one;
    };
    stored[memberName(field)] = inner ? toStored(value, at + name) : value;
  }
  return stored;
}

function innerFields({ objects }: RecordShape, { type }: Field): readonly Field[] | undefined {
  const { kind, name } = namedTypeOf(type);
  return kind === 'object' ? objects[name] : undefined;
}

/** Names the fields of a store's error as the input does, or else by their current names. A form finds them that way. */
export function withInputNames<Thrown>(
  error: Thrown,
  { apiShape }: Model,
  input: unknown,
): Thrown | StoreError {
  if (!apiShape || !(error instanceof StoreError) || error.outcome === 'UNKNOWN') return error;
  const { code, details } = error;
  const { field, fields } = details;
  if (field === undefined && fields === undefined) return error;
  const rename = (path: string): string => inputPath(apiShape, path, input);
  const renamed = {
    // A violation of a unique index lists all of its fields.
    ...(typeof field === 'string' && { field: field.split(', ').map(rename).join(', ') }),
    ...(Array.isArray(fields) && {
      fields: fields.map((one: FieldError | string) =>
        typeof one === 'string' ? rename(one) : { ...one, path: rename(one.path) },
      ),
    }),
  };
  const message = replaceMarked(error.phrase, 'field', rename);
  return new StoreError(code, message, { ...details, ...renamed });
}

function inputPath(shape: RecordShape, path: string, input: unknown): string {
  let fields: readonly Field[] | undefined = shape.fields;
  let value = input;
  const step = (name: string): unknown => (value as Members | null | undefined)?.[name];
  return path.replace(/\w+/g, (member) => {
    const names = fields?.filter((one) => memberName(one) === member) ?? [];
    const field = names.find(({ name }) => step(name) !== undefined) ?? names[0];
    value = step(field?.name ?? member);
    if (field) fields = innerFields(shape, field);
    return field?.name ?? member;
  });
}
