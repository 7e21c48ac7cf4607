import type { Field, FieldType } from './model.ts';

export type NamedFieldType = Exclude<FieldType, { readonly kind: 'list' }>;

/** Returns the type inside any lists. */
export function namedTypeOf(type: FieldType): NamedFieldType {
  return type.kind === 'list' ? namedTypeOf(type.item) : type;
}

/** Replaces the type inside any lists. */
export function withNamedType(type: FieldType, named: NamedFieldType): FieldType {
  return type.kind === 'list' ? { ...type, item: withNamedType(type.item, named) } : named;
}

/** Prints a type as GraphQL does. `nameOf` can substitute the name of an input type. */
export function printFieldType(
  { type, isRequired }: Pick<Field, 'type' | 'isRequired'>,
  nameOf = (named: NamedFieldType): string => named.name,
): string {
  const text =
    type.kind === 'list'
      ? `[${printFieldType({ type: type.item, isRequired: type.isItemRequired }, nameOf)}]`
      : nameOf(type);
  return isRequired ? `${text}!` : text;
}
