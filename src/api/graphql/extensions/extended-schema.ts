import {
  astFromValue,
  buildASTSchema,
  concatAST,
  extendSchema,
  isInputObjectType,
  isInterfaceType,
  isObjectType,
  isTypeDefinitionNode,
  Kind,
  print,
  validateSchema,
  type DocumentNode,
  type GraphQLInputField,
  type GraphQLNamedType,
  type GraphQLSchema,
} from 'graphql';
import { createSchema } from 'graphql-yoga';
import { rootTypeNames } from '../../compiler/built-in-names.ts';
import { ruleExtension, ruleOf, type FieldRule } from '../field-rules.ts';
import { readAccessRules, withoutAccessDirective } from './access-directive.ts';
import { adaptField, checkResolver } from './custom-resolvers.ts';
import { mapJsonInput } from './custom-values.ts';
import type { LoadedExtensions } from './extensions.ts';
import { findModelPart, hasField, modelPartKey, placeholdersFor } from './models/model-part.ts';
import { withoutModelPart, type ModelPart } from './models/model-part.ts';
import { readResolvers } from './resolver-map.ts';
import { readTypeDefs } from './type-definitions.ts';

interface Definitions {
  readonly typeDefs: DocumentNode;
  readonly resolvers: object;
}

type ResolverMaps = NonNullable<Parameters<typeof createSchema>[0]['resolvers']>;

/** Builds the built-in schema together with the extensions, without guards. Every error names their source. */
export function createExtendedSchema(
  base: Definitions,
  extensions: LoadedExtensions,
): GraphQLSchema {
  try {
    return build(base, extensions);
  } catch (error) {
    const source = extensions.source === undefined ? '' : ` in ${extensions.source}`;
    const problem = error instanceof Error ? error.message : String(error);
    throw new Error(`Invalid extensions${source}: ${problem}`, { cause: error });
  }
}

function build(base: Definitions, extensions: LoadedExtensions): GraphQLSchema {
  const builtIn = buildASTSchema(base.typeDefs);
  const document = readTypeDefs(extensions.typeDefs, builtIn);
  const placeholders = placeholdersFor(document, builtIn);
  const borrowed = new Set(
    placeholders.definitions.filter(isTypeDefinitionNode).map(({ name }) => name.value),
  );
  const complete = concatAST([placeholders, document]);
  const rules = readAccessRules(builtIn, complete);
  const extended = extendSchema(builtIn, withoutAccessDirective(complete));
  const problems = validateSchema(extended);
  if (problems.length > 0) throw new Error(problems.map(({ message }) => message).join(' '));
  checkDefaults(extended);
  const custom = readResolvers(extensions.resolvers, { builtIn, extended, borrowed });
  const triggers = Object.keys(extensions.triggers ?? {});
  const withResolvers = (typeDefs: GraphQLSchema, own: object) =>
    withRules(createSchema({ typeDefs, resolvers: [base.resolvers, own] as ResolverMaps }), rules);
  let schema = withResolvers(extended, custom);
  const part = findModelPart(schema, { borrowed, triggers });
  for (const { owner, field } of part.fields) checkResolver(owner, field);
  if (borrowed.size > 0) {
    const own = withoutAccessDirective(withoutModelPart(document, part));
    schema = withResolvers(extendSchema(builtIn, own), withoutResolversOf(part, custom));
  }
  if (borrowed.size + triggers.length > 0) schema.extensions = { [modelPartKey]: part };
  const roots = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  for (const type of Object.values(schema.getTypeMap()))
    if (isObjectType(type) && (roots.includes(type) || !builtIn.getType(type.name)))
      for (const field of Object.values(type.getFields()))
        if (!ruleOf(type.name, field.name)) adaptField(type.name, field);
  return schema;
}

function withRules(schema: GraphQLSchema, rules: ReadonlyMap<string, FieldRule>): GraphQLSchema {
  for (const type of Object.values(schema.getTypeMap()).filter(isObjectType))
    for (const field of Object.values(type.getFields())) {
      const rule = rules.get(`${type.name}.${field.name}`);
      if (rule) field.extensions = { ...field.extensions, [ruleExtension]: rule };
    }
  return schema;
}

function withoutResolversOf(part: ModelPart, resolvers: Record<string, object>): object {
  const kept = Object.entries(resolvers).flatMap(([type, members]) => {
    if (part.borrowed.has(type) || part.types.has(type)) return [];
    if (!rootTypeNames.includes(type)) return [[type, members] as const];
    const own = Object.entries(members).filter(([name]) => !hasField(part, type, name));
    return [[type, Object.fromEntries(own)] as const];
  });
  return Object.fromEntries(kept);
}

/** graphql ignores a default of the wrong type, and fails all introspection if it cannot print one. */
function checkDefaults(schema: GraphQLSchema): void {
  const inputs = [
    ...Object.values(schema.getTypeMap()).flatMap(inputsOfType),
    ...schema.getDirectives().flatMap(({ name, args }) => labeled(`@${name}`, args)),
  ];
  for (const [label, { astNode, defaultValue, type }] of inputs) {
    const literal = astNode?.defaultValue;
    if (!literal || (literal.kind === Kind.NULL && defaultValue === null)) continue;
    const problem = `The default value ${print(literal)} of ${label}`;
    if (defaultValue === undefined) throw new Error(`${problem} is not a valid ${String(type)}.`);
    try {
      mapJsonInput(type, defaultValue, () => {
        throw new Error('JSON values have no text outside a request');
      });
      astFromValue(defaultValue, type);
    } catch (error) {
      throw new Error(
        `${problem} is not supported, because it contains JSON or a structured scalar. Apply the default in the resolver.`,
        { cause: error },
      );
    }
  }
}

type Labeled = readonly [string, GraphQLInputField];

function inputsOfType(type: GraphQLNamedType): readonly Labeled[] {
  if (isInputObjectType(type)) return labeled(type.name, Object.values(type.getFields()));
  if (!isObjectType(type) && !isInterfaceType(type)) return [];
  const fields = Object.values(type.getFields());
  return fields.flatMap(({ name, args }) => labeled(`${type.name}.${name}`, args));
}

function labeled(owner: string, inputs: readonly GraphQLInputField[]): readonly Labeled[] {
  return inputs.map((input) => [`"${input.name}" in ${owner}`, input]);
}
