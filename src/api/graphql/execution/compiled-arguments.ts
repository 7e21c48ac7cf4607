import {
  getArgumentValues,
  isNonNullType,
  Kind,
  valueFromAST,
  visit,
  type FieldNode,
  type GraphQLArgument,
  type GraphQLField,
  type ValueNode,
} from 'graphql';

type Values = Readonly<Record<string, unknown>>;

/** A field's arguments, with literals and defaults already coerced. */
export interface ArgumentsPlan {
  readonly constants: Values;
  readonly variables: readonly VariableArgument[];
  /** The arguments that have a variable within a literal, as most filters do. */
  readonly nested: readonly {
    readonly definition: GraphQLArgument;
    readonly valueNode: ValueNode;
  }[];
}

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
      nested.push({ definition, valueNode });
      continue;
    }
    const value = valueNode ? valueFromAST(valueNode, type) : defaultValue;
    if (value === undefined && (valueNode || isNonNullType(type))) return undefined;
    if (value !== undefined) constants[name] = value;
  }
  return { constants, variables, nested };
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
  for (const { definition, valueNode } of plan.nested) {
    const value = valueFromAST(valueNode, definition.type, variableValues);
    if (value === undefined) return getArgumentValues(field, node, variableValues);
    values[definition.name] = value;
  }
  return values;
}
