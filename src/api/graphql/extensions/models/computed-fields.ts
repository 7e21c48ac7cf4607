/** Describes the fields that extensions add to models, for `quorate-client`. */
import { getNullableType, isListType, isNonNullType, type GraphQLSchema } from 'graphql';
import { memoize } from '../../../../base/runtime/memoize.ts';
import type { CompiledSchema } from '../../../../data/models/model.ts';
import { rootTypeNames } from '../../../compiler/built-in-names.ts';
import type { Field } from '../../field-rules.ts';
import { typedApi } from '../../models/typed-api.ts';
import { fitModelPart } from './fit.ts';
import { modelPartOf } from './model-part.ts';

interface ComputedField {
  readonly name: string;
  readonly isRequired?: true;
  /** Stands in for a required value until a gateway has computed it, if its type has such a value. */
  readonly empty?: unknown;
}

const emptyScalars = new Map<string, unknown>(
  Object.entries({ String: '', ID: '', Int: 0, Float: 0, Boolean: false }),
);

/** Returns the fields by the name of their type. The arguments are the two halves of a `ServedApi`. */
export const computedFieldsOf = memoize((base: GraphQLSchema) =>
  memoize((compiled: CompiledSchema): ReadonlyMap<string, readonly ComputedField[]> => {
    const byType = new Map<string, readonly ComputedField[]>();
    const part = modelPartOf(base);
    const extendsModels = part?.fields.some(({ owner }) => !rootTypeNames.includes(owner));
    if (!part || !extendsModels || compiled.models.length === 0) return byType;
    const { document } = typedApi(compiled, base);
    for (const { owners, field } of fitModelPart(part, { base, compiled, document }).fields)
      for (const type of owners) byType.set(type, [...(byType.get(type) ?? []), describe(field)]);
    return byType;
  }),
);

function describe({ name, type }: Field): ComputedField {
  if (!isNonNullType(type)) return { name };
  const inner = getNullableType(type);
  return { name, isRequired: true, empty: isListType(inner) ? [] : emptyScalars.get(inner.name) };
}
