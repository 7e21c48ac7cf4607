import type { ApolloLink } from '@apollo/client';
import type {
  DocumentNode,
  FieldNode,
  FragmentDefinitionNode,
  OperationDefinitionNode,
  SelectionNode,
} from 'graphql';
import {
  builtInMutations,
  builtInSubscriptions,
  keyedMutations,
  readOnlyMutations,
} from './built-in-fields.ts';
import { extensionOf } from './extension.ts';

/** Returns the operation type as a string, which avoids importing the enum from graphql-js. A followed query is a subscription. */
export function operationTypeOf(operation: ApolloLink.Operation): string {
  return extensionOf(operation)?.['follow'] ? 'subscription' : operation.operationType;
}

/** Returns whether Apollo's cache receives the operation's results. Hooks update the cache themselves. */
export function usesCache(operation: ApolloLink.Operation): boolean {
  const { quorateBypassesCache } = operation.getContext() as { quorateBypassesCache?: boolean };
  // Links can also be executed without a client.
  const client = operation.client as Partial<ApolloLink.Operation['client']> | undefined;
  return quorateBypassesCache !== true && client?.cache !== undefined;
}

/**
 * Returns whether an operation is safe to resend after an unknown outcome. Queries always are, and mutations are if
 * every write has an idempotency key.
 *
 * Only a built-in field's `idempotencyKey` argument counts. An unused variable with that name has no effect, and the
 * gateway does not deduplicate a custom mutation, whatever its arguments are called.
 */
export function isRepeatable(operation: ApolloLink.Operation): boolean {
  if (operationTypeOf(operation) === 'query') return true;
  // The outbox has given every field of a typed mutation a key.
  if ((operation.getContext() as { quorateIsRepeatable?: boolean }).quorateIsRepeatable)
    return true;
  return rootFields(operation).every(
    (field) =>
      isField(field) &&
      (readOnlyMutations.includes(field.name.value) || hasIdempotencyKey(field, operation)),
  );
}

/** Returns whether the operation has exactly one root field, so that the field's outcome is the whole operation's. */
export function hasSingleRootField(operation: ApolloLink.Operation): boolean {
  const fields = rootFields(operation);
  return fields.length === 1 && fields.every(isField);
}

/** Returns whether a mutation selects a custom root field. */
export function isCustomMutation(operation: ApolloLink.Operation): boolean {
  if (operationTypeOf(operation) !== 'mutation') return false;
  return rootFieldNames(operation).some((name) => !builtInMutations.includes(name));
}

/** Returns whether a subscription selects only custom root fields. */
export function isCustomSubscription(operation: ApolloLink.Operation): boolean {
  if (operationTypeOf(operation) !== 'subscription') return false;
  return rootFieldNames(operation).every((name) => !builtInSubscriptions.includes(name));
}

/** Lists the root fields, including those in fragments. */
export function rootFieldNodes(operation: ApolloLink.Operation): FieldNode[] {
  return fieldsOf(operation.query, rootFields(operation));
}

function rootFieldNames(operation: ApolloLink.Operation): string[] {
  return rootFieldNodes(operation).map(({ name }) => name.value);
}

/** Lists the fields among `selections`, including those in fragments. It expands each fragment once, so cycles end. */
export function fieldsOf(
  document: DocumentNode,
  selections: readonly SelectionNode[],
  expanded = new Set<string>(),
): FieldNode[] {
  return selections.flatMap((node) => {
    if (isField(node)) return [node];
    if ('selectionSet' in node) return fieldsOf(document, node.selectionSet.selections, expanded);
    if (expanded.has(node.name.value)) return [];
    expanded.add(node.name.value);
    const fragment = document.definitions.find(
      (definition): definition is FragmentDefinitionNode =>
        'typeCondition' in definition && definition.name.value === node.name.value,
    );
    return fieldsOf(document, fragment?.selectionSet.selections ?? [], expanded);
  });
}

function rootFields({ query, operationName }: ApolloLink.Operation): readonly SelectionNode[] {
  const operations = query.definitions.filter(
    (node): node is OperationDefinitionNode => (node.kind as string) === 'OperationDefinition',
  );
  const named = operations.find(({ name }) => name?.value === operationName);
  return (named ?? operations[0])?.selectionSet.selections ?? [];
}

/** Returns false for fragments. A root fragment is treated as a write without an idempotency key. */
function isField(node: SelectionNode): node is FieldNode {
  return (node.kind as string) === 'Field';
}

function hasIdempotencyKey(
  { name: field, arguments: args }: FieldNode,
  { variables }: ApolloLink.Operation,
): boolean {
  const value = args?.find(({ name }) => name.value === 'idempotencyKey')?.value;
  if (value === undefined || !keyedMutations.includes(field.value)) return false;
  const key: unknown =
    'name' in value ? variables[value.name.value] : 'value' in value ? value.value : undefined;
  return typeof key === 'string' && key !== '';
}
