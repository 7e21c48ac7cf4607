import {
  getOperationAST,
  Kind,
  type DocumentNode,
  type FieldNode,
  type GraphQLSchema,
  type OperationDefinitionNode,
} from 'graphql';
import { rootFieldsOf } from '../documents/selected-fields.ts';
import { ruleOf, ruleOfField } from '../field-rules.ts';

const rootNames = { query: 'Query', mutation: 'Mutation', subscription: 'Subscription' } as const;
const cache = new WeakMap<GraphQLSchema, WeakMap<DocumentNode, boolean>>();

/** Returns true if any operation of the document selects a custom root field, even one that `@skip` may exclude. */
export function usesCustomFields(schema: GraphQLSchema, document: DocumentNode): boolean {
  const cached = cache.get(schema)?.get(document);
  if (cached !== undefined) return cached;
  const result = document.definitions.some((definition) => {
    if (definition.kind !== Kind.OPERATION_DEFINITION) return false;
    const fields = schema.getRootType(definition.operation)?.getFields() ?? {};
    return customRootFields(document, definition).some(({ name }) => name.value in fields);
  });
  cache.set(schema, (cache.get(schema) ?? new WeakMap()).set(document, result));
  return result;
}

/** Returns true if a response path starts at a custom root field. Fields that `base` lacks are a tenant's. */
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
    ({ name }) => !known || name.value in known,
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
