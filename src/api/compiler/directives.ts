import {
  buildSchema,
  type DirectiveLocation,
  getNamedType,
  getNullableType,
  isEnumType,
  isListType,
  isRequiredArgument,
  Kind,
  print,
  valueFromAST,
  type ConstDirectiveNode,
  type ConstValueNode,
  type GraphQLArgument,
  type GraphQLDirective,
} from 'graphql';
import { directiveDefinitions } from './directive-definitions.ts';
import { suggest, type Problems } from './problems.ts';

/** One use of a known directive. Arguments that are invalid or null are left out. */
export interface Directive {
  readonly name: string;
  readonly node: ConstDirectiveNode;
  readonly args: ReadonlyMap<string, { readonly value: unknown; readonly node: ConstValueNode }>;
}

const definitions = new Map(
  buildSchema(directiveDefinitions)
    .getDirectives()
    .filter(({ name, astNode }) => astNode ?? name === 'deprecated')
    .map((definition) => [definition.name, definition]),
);

const placeNames: Partial<Record<DirectiveLocation, string>> = {
  SCHEMA: '"extend schema"',
  OBJECT: 'a type',
  FIELD_DEFINITION: 'a field',
  ENUM: 'an enum',
  ENUM_VALUE: 'an enum value',
};

/** Hints for the directives that similar products have. */
const foreignDirectives = new Map([
  ['auth', 'Use @allow(to: [READ], when: "...").'],
  ['key', 'Remove it. Every model is a Federation entity with the key "id".'],
  ['id', 'Remove it. The field "id: ID!" is always the key.'],
  ['primaryKey', 'Remove it. The field "id: ID!" is always the key.'],
  ['constraint', 'Use @check(min, max, minLength, maxLength, pattern, minItems, maxItems).'],
  ['length', 'Use @check(minLength, maxLength).'],
  ['range', 'Use @check(min, max).'],
  ['readonly', 'Use @immutable.'],
  ['mustExist', 'Add a relation with @belongsTo(field: "...", mustExist: true).'],
  ['hasOne', 'Store the ID of the other record, and use @belongsTo(field: "...").'],
  ['relation', 'Use @belongsTo(field: "...") or @hasMany(index: "...").'],
]);

export function findDirective(all: readonly Directive[], name: string): Directive | undefined {
  return all.find((directive) => directive.name === name);
}

export function stringArgument(
  directive: Directive | undefined,
  name: string,
): { readonly value: string; readonly node: ConstValueNode } | undefined {
  const { value, node } = directive?.args.get(name) ?? {};
  return typeof value === 'string' && node ? { value, node } : undefined;
}

/** Returns the elements of a list. As in GraphQL, a single value counts as a list of one. */
export function itemsOf(node: ConstValueNode): readonly ConstValueNode[] {
  return node.kind === Kind.LIST ? node.values : [node];
}

/** Checks the directives on one element of the file, and returns those that belong there. */
export function readDirectives(
  owner: { readonly directives?: readonly ConstDirectiveNode[] | undefined },
  location: DirectiveLocation,
  problems: Problems,
): readonly Directive[] {
  const found: Directive[] = [];
  for (const node of owner.directives ?? []) {
    const name = node.name.value;
    const definition = definitions.get(name);
    if (!definition) {
      const names = [...definitions.keys()].map((known) => `@${known}`);
      const hint = foreignDirectives.get(name) ?? suggest(`@${name}`, names);
      problems.add(node, `Unknown directive @${name}.`, hint);
    } else if (!definition.locations.includes(location)) {
      const places = definition.locations.flatMap((place) => placeNames[place] ?? []).join(' or ');
      const message = `@${name} cannot be used on ${placeNames[location] ?? 'this element'}.`;
      problems.add(node, message, `Move it to ${places}${example(name)}.`);
    } else if (!definition.isRepeatable && findDirective(found, name)) {
      problems.add(node, `@${name} appears twice.`, 'Keep only one.');
    } else found.push({ name, node, args: readArguments(node, definition, problems) });
  }
  return found;
}

function example(name: string): string {
  return name === 'index' ? ', as in: type Task @model @index(name: "byDue", fields: ["due"])' : '';
}

function readArguments(
  directive: ConstDirectiveNode,
  { name: directiveName, args: known }: GraphQLDirective,
  problems: Problems,
): Directive['args'] {
  const args = new Map<string, { value: unknown; node: ConstValueNode }>();
  const unused = new Set(known);
  let hasUnknown = false;
  for (const { name, value: node } of directive.arguments ?? []) {
    const argument = known.find((candidate) => candidate.name === name.value);
    if (!argument) {
      hasUnknown = true;
      const names = known.map((candidate) => candidate.name);
      const message = `@${directiveName} has no argument "${name.value}".`;
      problems.add(name, message, suggest(name.value, names));
    } else if (!unused.delete(argument)) {
      problems.add(name, `The argument "${name.value}" appears twice.`, 'Keep only one.');
    } else {
      const value: unknown = valueFromAST(node, argument.type);
      // A null condition must not become a rule that allows everyone.
      if (value === undefined || value === null) reportValue(argument, node, problems);
      else args.set(name.value, { value, node });
    }
  }
  // An unknown argument is probably the missing one, misspelled.
  for (const { name, type } of hasUnknown ? [] : [...unused].filter(isRequiredArgument)) {
    const message = `@${directiveName} needs the argument "${name}".`;
    problems.add(directive, message, `Add "${name}", of type ${String(type)}.`);
  }
  return args;
}

function reportValue(argument: GraphQLArgument, value: ConstValueNode, problems: Problems): void {
  const type = getNamedType(argument.type);
  const items = isListType(getNullableType(argument.type)) ? itemsOf(value) : [value];
  for (const node of items) {
    if (node.kind !== Kind.NULL && valueFromAST(node, type) !== undefined) continue;
    const message = `Invalid value for "${argument.name}": expected ${type.name}; got ${print(node)}.`;
    const values = isEnumType(type) ? type.getValues().map(({ name }) => name) : undefined;
    problems.add(node, message, valueHint(node, type.name, values));
  }
}

function valueHint(node: ConstValueNode, type: string, values?: readonly string[]): string {
  if (node.kind === Kind.NULL) return 'Give a value, or remove it.';
  const text = node.kind === Kind.STRING ? node.value : print(node);
  if (values)
    return values.includes(text) ? `Write ${text} without quotes.` : suggest(text, values);
  if (type === 'String') return 'Write a string in double quotes.';
  if (type === 'Float') return 'Write a number without quotes.';
  return type === 'Int' ? 'Write a 32-bit integer without quotes.' : 'Write true or false.';
}
