import {
  getNamedType,
  isInputObjectType,
  isObjectType,
  isSpecifiedScalarType,
  isTypeDefinitionNode,
  isUnionType,
  Kind,
  parse,
  print,
  printType,
  visit,
  type ConstDirectiveNode,
  type DefinitionNode,
  type DocumentNode,
  type GraphQLNamedType,
  type GraphQLSchema,
  type GraphQLType,
} from 'graphql';
import { scalarNames, type CompiledSchema } from '../../../../data/models/model.ts';
import { typeNameOf } from '../../../../data/models/names.ts';
import { typedApi } from '../typed-api.ts';
import { ownNamesOf } from '../../../compiler/prefixes.ts';

const link =
  'extend schema @link(url: "https://specs.apollo.dev/federation/v2.3", import: ["@key", "@shareable"])';

export const subgraphPrefix = 'Quorate';

/** The composition library adds these itself. */
const federationNames = new Set(['_Any', '_Entity', '_Service', '_entities', '_service']);

const directive = (name: string): ConstDirectiveNode => ({
  kind: Kind.DIRECTIVE,
  name: { kind: Kind.NAME, value: name },
});

const shareable = directive('shareable');
const key: ConstDirectiveNode = {
  ...directive('key'),
  arguments: [
    {
      kind: Kind.ARGUMENT,
      name: { kind: Kind.NAME, value: 'fields' },
      value: { kind: Kind.STRING, value: 'id' },
    },
  ],
};

/**
 * Prints the typed API as a Federation 2 subgraph, with the built-in types that it uses. It leaves out the generic
 * fields, which would put administration into the supergraph, and `@transaction`, which a router does not keep atomic.
 */
export function printSubgraph(
  base: GraphQLSchema,
  compiled: CompiledSchema,
  isPrefixed: boolean,
): string {
  const modelNames = new Set(compiled.models.map(typeNameOf));
  const builtIn = new Set<GraphQLNamedType>();
  const drop = ({ name }: { name: { value: string } }) =>
    federationNames.has(name.value) ? null : undefined;
  const own = visit(typedApi(compiled, base).document, {
    DirectiveDefinition: () => null,
    ScalarTypeDefinition: drop,
    UnionTypeDefinition: drop,
    FieldDefinition: drop,
    NamedType: ({ name }) => addReachable(builtIn, base.getType(name.value)),
    ObjectTypeDefinition: {
      enter: drop,
      leave(node) {
        if (node.name.value.startsWith('_RecordError')) return share(node);
        return modelNames.has(node.name.value) ? { ...node, directives: [key] } : node;
      },
    },
    ObjectTypeExtension: {
      leave: (node) =>
        node.fields?.length ? { ...node, kind: Kind.OBJECT_TYPE_DEFINITION } : null,
    },
  });
  const shared = [...builtIn].flatMap((type) => parse(printType(type)).definitions.map(share));
  const document = { ...own, definitions: [...own.definitions, ...shared] };
  const declared = ownNamesOf(compiled);
  const isShared = (name: string) =>
    base.getType(name) !== undefined || (sharedInput.test(name) && !declared.has(name));
  return `${link}\n\n${print(isPrefixed ? withPrefix(document, isShared) : document)}\n`;
}

const sharedInput = new RegExp(
  `^((${scalarNames.join('|')}|Null)(Filter|ListFilter|Range|CounterInput|SetInput)|SortDirection)_*$`,
);

/** Composition keeps only the input fields and enum values that all subgraphs have under one type's name. */
function withPrefix(document: DocumentNode, isShared: (name: string) => boolean): DocumentNode {
  const kinds = new Map(
    document.definitions.filter(isTypeDefinitionNode).map(({ name, kind }) => [name.value, kind]),
  );
  return visit(document, {
    leave(node) {
      if (node.kind !== Kind.NAMED_TYPE && !isTypeDefinitionNode(node)) return undefined;
      const { name } = node;
      const [kind, value] = [kinds.get(name.value), subgraphPrefix + name.value];
      const isInput =
        kind === Kind.INPUT_OBJECT_TYPE_DEFINITION || kind === Kind.ENUM_TYPE_DEFINITION;
      return isInput && isShared(name.value) && !kinds.has(value)
        ? { ...node, name: { ...name, value } }
        : undefined;
    },
  });
}

/** Other subgraphs commonly have a `PageInfo` too. */
function share(node: DefinitionNode): DefinitionNode {
  return node.kind === Kind.OBJECT_TYPE_DEFINITION ? { ...node, directives: [shareable] } : node;
}

function addReachable(found: Set<GraphQLNamedType>, reference: GraphQLType | undefined): void {
  const type = getNamedType(reference);
  if (!type || found.has(type) || isSpecifiedScalarType(type)) return;
  found.add(type);
  for (const next of referencesOf(type)) addReachable(found, next);
}

function referencesOf(type: GraphQLNamedType): readonly GraphQLType[] {
  if (isUnionType(type)) return type.getTypes();
  if (isInputObjectType(type)) return Object.values(type.getFields()).map((field) => field.type);
  if (!isObjectType(type)) return [];
  const fields = Object.values(type.getFields());
  return fields.flatMap((field) => [field, ...field.args].map((member) => member.type));
}
