import { exactScalarOf } from './exact-scalars.ts';
import { namedTypeOf, type NamedFieldType } from './field-types.ts';
import type { Model, ModelIndex } from './model.ts';
import { apiShapeOf, memberName } from './aliases.ts';

/** An argument of an index's query, subscription or relation. */
export interface IndexArgument {
  readonly name: string;
  /** The field's names from `@renamed`, which are arguments too. */
  readonly aliases: readonly string[];
  /** The type of the field, or of its elements if it is a list. */
  readonly type: NamedFieldType;
  /** True if the argument is a `<Scalar>Range` instead of a value. */
  readonly isRange: boolean;
}

export const rangeScalars: readonly string[] = ['String', 'Int', 'Float', 'DateTime'];

/** Returns one argument for each field of the index, in order. */
export function indexArguments(
  model: Pick<Model, 'shape' | 'apiShape'>,
  { fields }: ModelIndex,
): readonly IndexArgument[] {
  const shape = apiShapeOf(model);
  return fields.map((name, position) => {
    const [field, ...others] = shape.fields.filter((one) => memberName(one) === name);
    if (!field) throw new Error(`Model ${shape.name} has no field "${name}" to index.`);
    const type = namedTypeOf(field.type);
    const isLast = position > 0 && position === fields.length - 1;
    const isOrdered = rangeScalars.includes(type.name) || exactScalarOf(type) !== undefined;
    const aliases = others.map((alias) => alias.name);
    return { name: field.name, aliases, type, isRange: isLast && isOrdered };
  });
}

/** Reports whether an indexed field takes the argument name `maxStalenessMs`. Only `@consistency` can then set a bound. */
export function hasStalenessField(model: Model, index: ModelIndex): boolean {
  return indexArguments(model, index).some(({ name }) => name === 'maxStalenessMs');
}
