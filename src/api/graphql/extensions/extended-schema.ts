import {
  astFromValue,
  buildASTSchema,
  extendSchema,
  isInputObjectType,
  isInterfaceType,
  isObjectType,
  Kind,
  print,
  validateSchema,
  type DocumentNode,
  type GraphQLInputField,
  type GraphQLNamedType,
  type GraphQLObjectType,
  type GraphQLSchema,
} from 'graphql';
import { createSchema } from 'graphql-yoga';
import { ruleExtension, ruleOf, type FieldRule } from '../field-rules.ts';
import { readAccessRules, withoutAccessDirective } from './access-directive.ts';
import { adaptField } from './custom-resolvers.ts';
import { mapJsonInput } from './custom-values.ts';
import type { LoadedExtensions } from './extensions.ts';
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
  const rules = readAccessRules(builtIn, document);
  const extended = extendSchema(builtIn, withoutAccessDirective(document));
  const problems = validateSchema(extended);
  if (problems.length > 0) throw new Error(problems.map(({ message }) => message).join(' '));
  checkDefaults(extended);
  const custom = readResolvers(extensions.resolvers, { builtIn, extended });
  const schema = createSchema({
    typeDefs: extended,
    resolvers: [base.resolvers, custom] as ResolverMaps,
  });
  const roots = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  for (const type of Object.values(schema.getTypeMap()))
    if (isObjectType(type) && (roots.includes(type) || !builtIn.getType(type.name)))
      adaptCustomFields(type, rules);
  return schema;
}

function adaptCustomFields(type: GraphQLObjectType, rules: ReadonlyMap<string, FieldRule>): void {
  for (const field of Object.values(type.getFields())) {
    if (ruleOf(type.name, field.name)) continue;
    const rule = rules.get(`${type.name}.${field.name}`);
    if (rule) field.extensions = { ...field.extensions, [ruleExtension]: rule };
    adaptField(type.name, field);
  }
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
