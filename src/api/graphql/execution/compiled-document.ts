import {
  defaultFieldResolver,
  GraphQLSkipDirective,
  GraphQLIncludeDirective,
  isLeafType,
  isListType,
  isNonNullType,
  isObjectType,
  Kind,
  OperationTypeNode,
  type DocumentNode,
  type FieldNode,
  type FragmentDefinitionNode,
  type GraphQLField,
  type GraphQLObjectType,
  type GraphQLOutputType,
  type GraphQLSchema,
  type OperationDefinitionNode,
  type SelectionSetNode,
} from 'graphql';
import { hasBatches } from './batches.ts';
import { planArguments } from './compiled-arguments.ts';
import { planVariables, type LeafVariable } from './compiled-variables.ts';
import { hasJsonVariables } from './json-variables.ts';
import type { FieldPlan, ObjectPlan, ValuePlan } from './plan.ts';
import { printerOf } from './printer.ts';
import { batchResolverOf, inputsOf } from './resolver-inputs.ts';

/** An execution plan: everything about an operation that does not depend on variables or data. */
export interface CompiledOperation {
  readonly schema: GraphQLSchema;
  readonly operation: OperationDefinitionNode;
  readonly fragments: Readonly<Record<string, FragmentDefinitionNode>>;
  readonly variables: readonly LeafVariable[] | undefined;
  /** Whether any variable can contain JSON, which must be extracted from the request text. */
  readonly usesJson: boolean;
  readonly root: ObjectPlan;
}

/** Thrown during compilation to fall back to graphql-js. */
class UnsupportedDocument extends Error {}

/**
 * Compiles an operation of a validated document. Returns undefined for features that are left to graphql-js:
 * subscriptions, introspection, `@skip`, `@include`, interfaces and unions.
 *
 * graphql-jit is not used because it drops error `locations` and has different coercion rules. Code generation would
 * save little compared with the total cost of a request.
 */
export function compile(
  schema: GraphQLSchema,
  document: DocumentNode,
  operation: OperationDefinitionNode,
): CompiledOperation | undefined {
  if (operation.operation === OperationTypeNode.SUBSCRIPTION) return undefined;
  const type = schema.getRootType(operation.operation);
  if (!type) return undefined;
  const fragments = fragmentsOf(document);
  try {
    const root = new Compiler(fragments).object(type, [operation.selectionSet]);
    const variables = planVariables(schema, operation);
    const usesJson = hasJsonVariables(schema, operation);
    return { schema, operation, fragments, variables, usesJson, root };
  } catch (error) {
    if (error instanceof UnsupportedDocument) return undefined;
    throw error;
  }
}

export function fragmentsOf({ definitions }: DocumentNode): Record<string, FragmentDefinitionNode> {
  const fragments = Object.create(null) as Record<string, FragmentDefinitionNode>;
  for (const definition of definitions)
    if (definition.kind === Kind.FRAGMENT_DEFINITION) fragments[definition.name.value] = definition;
  return fragments;
}

/** Maximum number of selections after expanding fragments. Larger documents fall back to graphql-js. */
const maxFields = 2_000;

class Compiler {
  readonly #fragments: Readonly<Record<string, FragmentDefinitionNode>>;
  #fieldCount = 0;

  constructor(fragments: Readonly<Record<string, FragmentDefinitionNode>>) {
    this.#fragments = fragments;
  }

  object(type: GraphQLObjectType, selections: readonly SelectionSetNode[]): ObjectPlan {
    if (type.isTypeOf) throw new UnsupportedDocument();
    const grouped = new Map<string, FieldNode[]>();
    const visited = new Set<string>();
    for (const selection of selections) this.#collect(type, selection, { grouped, visited });
    // Results are plain objects, in which this alias would set the prototype.
    if (grouped.has('__proto__')) throw new UnsupportedDocument();
    return { type, fields: [...grouped].map(([key, nodes]) => this.#field(type, key, nodes)) };
  }

  /** Implements `CollectFields` from the GraphQL specification for a statically known type. */
  #collect(
    type: GraphQLObjectType,
    { selections }: SelectionSetNode,
    state: { grouped: Map<string, FieldNode[]>; visited: Set<string> },
  ): void {
    for (const selection of selections) {
      const isConditional = selection.directives?.some(({ name }) =>
        [GraphQLSkipDirective.name, GraphQLIncludeDirective.name].includes(name.value),
      );
      if (isConditional || ++this.#fieldCount > maxFields) throw new UnsupportedDocument();
      if (selection.kind === Kind.FIELD) {
        const key = (selection.alias ?? selection.name).value;
        const nodes = state.grouped.get(key);
        if (nodes) nodes.push(selection);
        else state.grouped.set(key, [selection]);
        continue;
      }
      if (selection.kind === Kind.INLINE_FRAGMENT) {
        this.#checkTypeCondition(type, selection.typeCondition?.name.value);
        this.#collect(type, selection.selectionSet, state);
        continue;
      }
      const name = selection.name.value;
      if (state.visited.has(name)) continue;
      state.visited.add(name);
      const fragment = this.#fragments[name];
      if (!fragment) throw new UnsupportedDocument();
      this.#checkTypeCondition(type, fragment.typeCondition.name.value);
      this.#collect(type, fragment.selectionSet, state);
    }
  }

  #checkTypeCondition(type: GraphQLObjectType, condition: string | undefined): void {
    if (condition !== undefined && condition !== type.name) throw new UnsupportedDocument();
  }

  #field(parent: GraphQLObjectType, key: string, nodes: readonly FieldNode[]): FieldPlan {
    const [node] = nodes;
    const name = node?.name.value ?? '';
    if (name === '__typename') return typeNameField(parent, key, nodes);
    const field = parent.getFields()[name] as GraphQLField<unknown, unknown> | undefined;
    if (!field || !node) throw new UnsupportedDocument();
    const resolve = field.resolve === defaultFieldResolver ? undefined : field.resolve;
    const inner = nodes.flatMap(({ selectionSet }) => selectionSet ?? []);
    const value = this.#value(field.type, inner);
    const args = planArguments(field, node);
    const isSourceOnly = resolve && inputsOf(resolve) === 'source' && field.args.length === 0;
    const read = isSourceOnly ? (resolve as FieldPlan['read']) : undefined;
    return {
      key,
      label: labelOf(key),
      nodes,
      field,
      parent,
      resolve,
      read,
      resolveAll: resolve && batchResolverOf(resolve),
      hasBatches: hasBatches(value),
      args,
      value,
    };
  }

  #value(type: GraphQLOutputType, inner: readonly SelectionSetNode[]): ValuePlan {
    if (isNonNullType(type)) return { kind: 'nonNull', of: this.#value(type.ofType, inner) };
    if (isListType(type)) return { kind: 'list', of: this.#value(type.ofType, inner) };
    if (isLeafType(type)) return { kind: 'leaf', type };
    if (!isObjectType(type)) throw new UnsupportedDocument();
    const plan = this.object(type, inner);
    return { kind: 'object', plan, print: printerOf(plan) };
  }
}

function typeNameField(
  parent: GraphQLObjectType,
  key: string,
  nodes: readonly FieldNode[],
): FieldPlan {
  const [field] = Object.values<GraphQLField<unknown, unknown>>(parent.getFields());
  if (!field) throw new UnsupportedDocument();
  const value = { kind: 'typeName', name: parent.name } as const;
  const noResolver = { resolve: undefined, hasBatches: false, args: undefined };
  return { key, label: labelOf(key), nodes, field, parent, ...noResolver, value };
}

function labelOf(key: string): string {
  return `${JSON.stringify(key)}:`;
}

/** Caches compiled operations for as long as their document is in memory. */
export class CompiledDocuments {
  readonly #schema: GraphQLSchema;
  readonly #cache = new WeakMap<OperationDefinitionNode, CompiledOperation | 'unsupported'>();

  constructor(schema: GraphQLSchema) {
    this.#schema = schema;
  }

  get(
    document: DocumentNode,
    operation: OperationDefinitionNode,
    schema: GraphQLSchema,
  ): CompiledOperation | undefined {
    if (schema !== this.#schema) return undefined; // a role-filtered schema
    const cached = this.#cache.get(operation);
    if (cached) return cached === 'unsupported' ? undefined : cached;
    const compiled = compile(schema, document, operation);
    this.#cache.set(operation, compiled ?? 'unsupported');
    return compiled;
  }
}
