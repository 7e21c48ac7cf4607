import { GraphQLError, GraphQLScalarType, Kind, type ValueNode, type VariableNode } from 'graphql';
import { tooDeepError, maxNestingDepth } from '../../base/json/nesting-limit.ts';
import { RawJson, stringifyResult } from '../../base/json/raw.ts';
import { parseDateTime } from '../../base/runtime/date-time.ts';

type Variables = Readonly<Record<string, unknown>> | null | undefined;

/**
 * The JSON scalar, represented as text in both directions. Variables arrive as `RawJson` from `withRawJson`. Literals
 * are printed from the AST, with numbers exactly as written.
 */
export const JsonScalar = new GraphQLScalarType<RawJson, RawJson>({
  name: 'JSON',
  serialize(value) {
    if (value instanceof RawJson) return value;
    throw new TypeError('a JSON field must resolve to RawJson');
  },
  parseValue(value) {
    if (value instanceof RawJson) return value;
    throw new GraphQLError('JSON values must come from the request text.');
  },
  parseLiteral: (node, variables) => new RawJson(literalToJson(node, variables, 1)),
});

function literalToJson(node: ValueNode, variables: Variables, depth: number): string {
  const isContainer = node.kind === Kind.LIST || node.kind === Kind.OBJECT;
  if (isContainer && depth > maxNestingDepth) throw tooDeepError('value', depth);
  switch (node.kind) {
    case Kind.NULL:
      return 'null';
    case Kind.BOOLEAN:
      return String(node.value);
    case Kind.INT:
    case Kind.FLOAT:
      return node.value; // GraphQL and JSON have the same number syntax
    case Kind.STRING:
      return JSON.stringify(node.value);
    case Kind.LIST:
      return `[${node.values.map((item) => literalToJson(item, variables, depth + 1)).join(',')}]`;
    case Kind.OBJECT: {
      // Omit a member whose variable was not provided, as GraphQL input objects do.
      const fields = node.fields.filter(({ value }) => !isMissing(value, variables));
      const member = ({ name, value }: (typeof fields)[number]): string =>
        `${JSON.stringify(name.value)}:${literalToJson(value, variables, depth + 1)}`;
      return `{${fields.map(member).join(',')}}`;
    }
    case Kind.VARIABLE:
      return stringifyResult(variableValue(node, variables) ?? null);
    case Kind.ENUM:
      throw new GraphQLError(
        `JSON cannot represent the unquoted name ${node.value}. Write it as a string.`,
        {
          nodes: node,
        },
      );
  }
}

function isMissing(node: ValueNode, variables: Variables): boolean {
  // Variables are not available during validation.
  if (node.kind !== Kind.VARIABLE || variables === null || variables === undefined) return false;
  return variableValue(node, variables) === undefined;
}

/** Reads own properties only, since a variable may be named `constructor`. */
function variableValue({ name }: VariableNode, variables: Variables): unknown {
  return variables && Object.hasOwn(variables, name.value) ? variables[name.value] : undefined;
}

/** Creates a scalar for signed strings. The service layer verifies them, because it knows their scope. */
function opaqueScalar(name: string): GraphQLScalarType<string, string> {
  const accept = (value: unknown): string => {
    if (typeof value === 'string') return value;
    throw new GraphQLError(`${name} must be a string. Pass it back exactly as you received it.`);
  };
  return new GraphQLScalarType({ name, serialize: accept, parseValue: accept });
}

export const CausalContextScalar = opaqueScalar('CausalContext');
export const SessionTokenScalar = opaqueScalar('SessionToken');
export const CursorScalar = opaqueScalar('Cursor');

/** An ISO 8601 string. Input is normalized to UTC. */
export const DateTimeScalar = new GraphQLScalarType<string, string>({
  name: 'DateTime',
  serialize(value) {
    if (typeof value === 'string') return value;
    throw new TypeError('a DateTime field must resolve to an ISO 8601 string');
  },
  parseValue(value) {
    const timeMs = typeof value === 'string' ? parseDateTime(value) : undefined;
    if (timeMs !== undefined) return new Date(timeMs).toISOString();
    throw new GraphQLError(
      'DateTime must be a valid ISO 8601 date and time with Z or a UTC offset, such as "2026-01-31T12:00:00Z" or "2026-01-31T14:00:00+02:00".',
    );
  },
});
