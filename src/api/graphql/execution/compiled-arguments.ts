import {
  getArgumentValues,
  getNullableType,
  isInputObjectType,
  isNonNullType,
  Kind,
  valueFromAST,
  visit,
  type FieldNode,
  type GraphQLField,
  type GraphQLInputType,
  type ValueNode,
} from 'graphql';

type Values = Readonly<Record<string, unknown>>;

/** A field's arguments, with literals and defaults already coerced. */
export interface ArgumentsPlan {
  readonly constants: Values;
  readonly variables: readonly VariableArgument[];
  /** The arguments that have a variable within a literal, as most filters do. */
  readonly nested: readonly { readonly name: string; readonly coerce: Coerce }[];
}

/** Returns undefined if the value is invalid. */
type Coerce = (variableValues: Values) => unknown;

/** An argument whose entire value is a variable. */
interface VariableArgument {
  readonly name: string;
  readonly variable: string;
  readonly isRequired: boolean;
  /** Used if the variable is not provided; undefined if the argument has no default. */
  readonly defaultValue: unknown;
}

const emptyPlan: ArgumentsPlan = { constants: Object.freeze({}), variables: [], nested: [] };

/**
 * Returns undefined if an argument is invalid. graphql-js then coerces the arguments on each execution
 * and reports any error.
 */
export function planArguments(
  field: GraphQLField<unknown, unknown>,
  node: FieldNode,
): ArgumentsPlan | undefined {
  if (field.args.length === 0) return emptyPlan;
  const constants: Record<string, unknown> = {};
  const variables: VariableArgument[] = [];
  const nested: ArgumentsPlan['nested'][number][] = [];
  for (const definition of field.args) {
    const { name, type, defaultValue } = definition;
    const valueNode = node.arguments?.find((argument) => argument.name.value === name)?.value;
    if (valueNode?.kind === Kind.VARIABLE) {
      const variable = valueNode.name.value;
      variables.push({ name, variable, isRequired: isNonNullType(type), defaultValue });
      continue;
    }
    if (valueNode && hasVariable(valueNode)) {
      const quick = planValue(valueNode, type);
      nested.push({
        name,
        coerce: (values) => quick(values) ?? valueFromAST(valueNode, type, values),
      });
      continue;
    }
    const value = valueNode ? valueFromAST(valueNode, type) : defaultValue;
    if (value === undefined && (valueNode || isNonNullType(type))) return undefined;
    if (value !== undefined) constants[name] = value;
  }
  return { constants, variables, nested };
}

/** Unlike `valueFromAST`, skips the fields that an object leaves out. It gives up if a variable is not supplied. */
function planValue(node: ValueNode, declared: GraphQLInputType): Coerce {
  const type = getNullableType(declared);
  if (node.kind !== Kind.OBJECT || !isInputObjectType(type) || type.isOneOf)
    return (variableValues) => valueFromAST(node, declared, variableValues);
  const given = new Map(node.fields.map(({ name, value }) => [name.value, value]));
  const members = Object.values(type.getFields()).flatMap(({ name, type: own, defaultValue }) => {
    const value = given.get(name);
    if (value) return { name, coerce: planValue(value, own) };
    return defaultValue !== undefined || isNonNullType(own)
      ? { name, coerce: () => defaultValue }
      : [];
  });
  return (variableValues) => {
    const object = Object.create(null) as Record<string, unknown>;
    for (const { name, coerce } of members)
      if ((object[name] = coerce(variableValues)) === undefined) return undefined;
    return object;
  };
}

function hasVariable(valueNode: ValueNode): boolean {
  const found = { variable: false };
  visit(valueNode, { Variable: () => void (found.variable = true) });
  return found.variable;
}

/** Implements `CoerceArgumentValues` from the GraphQL specification. Throws graphql-js errors. */
export function coerceArguments(
  {
    field,
    node,
    plan,
  }: {
    readonly field: GraphQLField<unknown, unknown>;
    readonly node: FieldNode;
    readonly plan: ArgumentsPlan | undefined;
  },
  variableValues: Values,
): Values {
  if (!plan) return getArgumentValues(field, node, variableValues);
  if (plan.variables.length + plan.nested.length === 0) return plan.constants;
  const values: Record<string, unknown> = { ...plan.constants };
  for (const { name, variable, isRequired, defaultValue } of plan.variables) {
    const isProvided = Object.hasOwn(variableValues, variable);
    const value = isProvided ? variableValues[variable] : defaultValue;
    const isInvalid = value === undefined ? isProvided || isRequired : value === null && isRequired;
    if (isInvalid) return getArgumentValues(field, node, variableValues);
    if (value !== undefined) values[name] = value;
  }
  for (const { name, coerce } of plan.nested) {
    const value = coerce(variableValues);
    if (value === undefined) return getArgumentValues(field, node, variableValues);
    values[name] = value;
  }
  return values;
}
