import { readFileSync } from 'node:fs';
import {
  buildSchema,
  getNamedType,
  isAbstractType,
  isLeafType,
  isNonNullType,
  type GraphQLField,
  type GraphQLNamedType,
  type GraphQLSchema,
} from 'graphql';
import { canSelect, ruleOf } from '../../../src/api/graphql/field-rules.ts';
import type { Call } from './transports.ts';

export const schemaText = readFileSync('schema.graphql', 'utf8');
const schema = buildSchema(schemaText);

/** Values to try, by argument name. The first value of a required argument is its default. */
export type Samples = Readonly<Record<string, readonly unknown[]>>;

/** Returns the paths of all root fields, such as `Query.get`. */
export function rootFields(of: GraphQLSchema = schema): readonly string[] {
  return [of.getQueryType(), of.getMutationType(), of.getSubscriptionType()].flatMap((root) =>
    Object.keys(root.getFields()).map((name) => `${root.name}.${name}`),
  );
}

function fieldAt(path: string): GraphQLField<unknown, unknown> {
  const [type, name] = path.split('.');
  return schema.getType(type).getFields()[name];
}

/** The required arguments of fields below the root. */
const nestedArguments = {
  writesSince: '(time: "2026-01-01T00:00:00Z")',
  pastEntries: '(keys: [{ key: "docs/mia/known", rows: [] }])',
};

/** Selects every field that is reachable from a type. A guarded field fails its parent, so it can be left out. */
function selectionOf(type: GraphQLNamedType, withGuarded: boolean): string {
  if (isLeafType(type)) return '';
  const select = (inner) => selectionOf(getNamedType(inner), withGuarded);
  const isOpen = ({ name }) => {
    const rule = ruleOf(type.name, name);
    return withGuarded || rule === undefined || canSelect('USER', rule);
  };
  const parts = isAbstractType(type)
    ? schema.getPossibleTypes(type).map((member) => `... on ${member.name}${select(member)}`)
    : Object.values(type.getFields())
        .filter(isOpen)
        .map((field) => field.name + (nestedArguments[field.name] ?? '') + select(field.type));
  return ` { __typename ${parts.join(' ')} }`;
}

/** Calls a root field with the given arguments, and selects every response field. */
export function callOf(path: string, variables: Call['variables'], withGuarded = false): Call {
  const field = fieldAt(path);
  const args = field.args.filter(({ name }) => name in variables);
  const list = (format) => (args.length === 0 ? '' : `(${args.map(format).join(', ')})`);
  const declared = list(({ name, type }) => `$${name}: ${String(type)}`);
  const passed = list(({ name }) => `${name}: $${name}`);
  const selection = selectionOf(getNamedType(field.type), withGuarded);
  const operation = path.split('.')[0].toLowerCase();
  return { query: `${operation}${declared} { ${field.name}${passed}${selection} }`, variables };
}

function samplesFor(path: string, name: string, samples: Samples): readonly unknown[] {
  const values = samples[`${path}.${name}`] ?? samples[name];
  if (!values) throw new Error(`Add samples for argument "${name}" of ${path}.`);
  return values;
}

/** Counts non-null arguments with a default too, such as the `path` of `increment`. */
const isRequiredArgument = ({ type }) => isNonNullType(type);

/** Calls a field with only its required arguments. */
export function defaultCall(path: string, samples: Samples): Call {
  const required = fieldAt(path).args.filter(isRequiredArgument);
  const entries = required.map(({ name }) => [name, samplesFor(path, name, samples)[0]]);
  return callOf(path, Object.fromEntries(entries));
}

/** Returns the calls that differ from the default in one argument, or in selecting the guarded response fields. */
export function variantCalls(path: string, samples: Samples): readonly Call[] {
  const { variables } = defaultCall(path, samples);
  const variants = fieldAt(path).args.flatMap((arg) =>
    samplesFor(path, arg.name, samples)
      .slice(isRequiredArgument(arg) ? 1 : 0)
      .map((value) => ({ ...variables, [arg.name]: value })),
  );
  const guarded = [variables, ...variants]
    .map((one) => callOf(path, one, true))
    .filter((call) => call.query !== callOf(path, call.variables).query);
  return [...variants.map((one) => callOf(path, one)), ...guarded];
}
