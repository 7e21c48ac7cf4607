import {
  getOperationAST,
  Kind,
  visit,
  type ASTNode,
  type DocumentNode,
  type FieldNode,
  type GraphQLSchema,
  type OperationDefinitionNode,
} from 'graphql';
import { rootFieldsOf } from '../documents/selected-fields.ts';
import { modelPartOf } from './models/model-part.ts';
import { ruleOf, ruleOfField } from '../field-rules.ts';

const rootNames = { query: 'Query', mutation: 'Mutation', subscription: 'Subscription' } as const;
const cache = new WeakMap<GraphQLSchema, WeakMap<DocumentNode, boolean>>();

/**
 * Returns true if any operation of the document selects a custom root field, even one that `@skip` may exclude. So does
 * any field with the name of one that the extensions add to tenants' schemas.
 */
export function usesCustomFields(schema: GraphQLSchema, document: DocumentNode): boolean {
  const cached = cache.get(schema)?.get(document);
  if (cached !== undefined) return cached;
  let result = document.definitions.some((definition) => {
    if (definition.kind !== Kind.OPERATION_DEFINITION) return false;
    const fields = schema.getRootType(definition.operation)?.getFields() ?? {};
    return customRootFields(document, definition).some(({ name }) => name.value in fields);
  });
  if (!result && modelPartOf(schema)?.fields.length)
    visit(document, { Field: (node) => void (result ||= isAddedField(schema, node)) });
  cache.set(schema, (cache.get(schema) ?? new WeakMap()).set(document, result));
  return result;
}

/** Judges by the name alone. */
export function isAddedField(base: GraphQLSchema | undefined, node: ASTNode | undefined): boolean {
  const fields = (base && modelPartOf(base)?.fields) ?? [];
  return node?.kind === Kind.FIELD && fields.some(({ field }) => field.name === node.name.value);
}

/** Returns true if a response path starts at a custom root field. Other fields that `base` lacks are a tenant's. */
export function isUnderCustomField(
  {
    document,
    operationName,
    base,
  }: {
    document: DocumentNode;
    operationName: string | undefined;
    base?: GraphQLSchema | undefined;
  },
  path: readonly (string | number)[] | undefined,
): boolean {
  const operation = getOperationAST(document, operationName);
  if (!operation || !path) return false;
  const known = base?.getRootType(operation.operation)?.getFields();
  const fields = customRootFields(document, operation).filter(
    (node) => !known || node.name.value in known || isAddedField(base, node),
  );
  return fields.some(({ alias, name }) => (alias ?? name).value === path[0]);
}

/** Throws if a root field has no rule. Only a plugin can add such a field, and nothing would authorize its callers. */
export function checkRootFields(schema: GraphQLSchema): void {
  const roots = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  for (const root of roots) {
    if (!root) continue;
    const field = Object.values(root.getFields()).find((each) => !ruleOfField(root.name, each));
    if (field)
      throw new Error(
        `A plugin added the field ${root.name}.${field.name}, which has no access rule. Declare the field in typeDefs with @access instead.`,
      );
  }
}

function customRootFields(document: DocumentNode, operation: OperationDefinitionNode): FieldNode[] {
  const root = rootNames[operation.operation];
  return rootFieldsOf(document, operation).filter(
    ({ name }) => !name.value.startsWith('__') && !ruleOf(root, name.value),
  );
}
