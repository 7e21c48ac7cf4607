import {
  getNullableType,
  getVariableValues,
  isLeafType,
  isListType,
  isNonNullType,
  typeFromAST,
  type GraphQLError,
  type GraphQLSchema,
  type GraphQLType,
  type OperationDefinitionNode,
} from 'graphql';

type Values = Readonly<Record<string, unknown>>;

/** A variable of a scalar or enum type, or a list of those. */
export interface LeafVariable {
  readonly name: string;
  /** Coerces a value. Returns undefined or throws if the value is invalid. */
  readonly parse: (value: unknown) => unknown;
  readonly isRequired: boolean;
}

/** Returns undefined if any variable is an input object or has a default; graphql-js coerces those. */
export function planVariables(
  schema: GraphQLSchema,
  { variableDefinitions = [] }: OperationDefinitionNode,
): readonly LeafVariable[] | undefined {
  const plan = variableDefinitions.flatMap((definition): LeafVariable[] => {
    const { name } = definition.variable;
    const type = typeFromAST(schema, definition.type);
    const parse = parserOf(getNullableType(type));
    if (definition.defaultValue || !parse || name.value === '__proto__') return [];
    return [{ name: name.value, parse, isRequired: isNonNullType(type) }];
  });
  return plan.length === variableDefinitions.length ? plan : undefined;
}

function parserOf(type: GraphQLType | undefined): LeafVariable['parse'] | undefined {
  if (isLeafType(type)) return (value): unknown => type.parseValue(value);
  const parse = isListType(type) ? parserOf(getNullableType(type.ofType)) : undefined;
  if (!parse) return undefined;
  return (value) => {
    if (!Array.isArray(value) || value.includes(null)) return undefined;
    const items = value.map(parse);
    return items.includes(undefined) ? undefined : items;
  };
}

const maxCoercionErrors = 50;

/**
 * Implements `CoerceVariableValues` from the GraphQL specification. If the fast path fails, graphql-js repeats the
 * coercion and produces the errors.
 */
export function coerceVariables(
  compiled: {
    readonly schema: GraphQLSchema;
    readonly operation: OperationDefinitionNode;
    readonly variables: readonly LeafVariable[] | undefined;
  },
  inputs: Values,
): { coerced: Record<string, unknown> } | { errors: readonly GraphQLError[] } {
  const coerced = compiled.variables && coerceLeaves(compiled.variables, inputs);
  if (coerced) return { coerced };
  const { schema, operation } = compiled;
  const result = getVariableValues(schema, operation.variableDefinitions ?? [], inputs, {
    maxErrors: maxCoercionErrors,
  });
  return result.errors ? { errors: result.errors } : { coerced: result.coerced };
}

/** Returns undefined if any variable is invalid. */
function coerceLeaves(
  plan: readonly LeafVariable[],
  inputs: Values,
): Record<string, unknown> | undefined {
  const coerced: Record<string, unknown> = {};
  for (const { name, parse, isRequired } of plan) {
    const value = Object.hasOwn(inputs, name) ? inputs[name] : undefined;
    if (value === undefined || value === null) {
      if (isRequired) return undefined;
      if (value === null) coerced[name] = null;
      continue;
    }
    try {
      const parsed = parse(value);
      if (parsed === undefined) return undefined;
      coerced[name] = parsed;
    } catch {
      return undefined;
    }
  }
  return coerced;
}
